package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.BlobDirectory;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.RecordCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * Writes the blob files that a {@link BlobFileEncoder} sends, and verifies the value of every pointer, whether it has
 * just arrived or is in a file from an interrupted transfer. Its methods throw {@link CorruptSnapshotException}.
 * Blocking I/O; not thread-safe.
 */
final class BlobFileRestorer {
    private static final int READ_BYTES = 64 << 10;

    /** It leaves the store enough numbers for its own files. */
    private static final long MAX_FILE_NUMBER = Long.MAX_VALUE / 2;

    private final BlobDirectory files;
    private final long lastNumber;
    private final Map<Long, Long> sizes;
    private final ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);

    /** The pointers into the next part. */
    private final List<BlobPointer> unverified = new ArrayList<>();

    /** Takes the key and the value of the record that announces the files, and deletes the files that it omits. */
    BlobFileRestorer(BlobDirectory files, byte[] key, ByteBuffer value) {
        this.files = files;
        this.lastNumber = number(key, 0, MAX_FILE_NUMBER);
        var retained = new HashSet<Long>();
        while (value.remaining() >= Long.BYTES) retained.add(value.getLong());
        files.retain(retained, lastNumber);
        this.sizes = new HashMap<>(files.sizes());
    }

    private static long number(byte[] key, long min, long max) {
        long number = key.length == Long.BYTES ? RecordCodec.uint64(key) : -1;
        if (number < min || number > max) throw new CorruptSnapshotException("invalid number of a blob file");
        return number;
    }

    /** Decodes a pointer. Its value is verified at once if the file has it, and otherwise with the next part. */
    BlobPointer addPointer(ByteBuffer encoded) {
        var pointer = BlobPointer.decode(RecordCodec.copyOf(encoded));
        if (pointer == null || pointer.offset() < 0 || pointer.length() <= 0) {
            throw new CorruptSnapshotException("malformed pointer to a blob file");
        }
        if (unverified.size() == BlobFileEncoder.MAX_PART_RECORDS) requireVerified();
        if (pointer.end() > sizes.getOrDefault(pointer.file(), 0L)) unverified.add(pointer);
        else verifyOnDisk(pointer);
        return pointer;
    }

    /** Appends a part to the file whose number is the key. */
    void addPart(byte[] key, ByteBuffer part) {
        long file = number(key, 1, lastNumber);
        long offset = sizes.getOrDefault(file, 0L);
        files.append(file, part);
        sizes.put(file, offset + part.remaining());
        for (var pointer : unverified) {
            // An interrupted transfer may have left the first bytes of a value.
            if (pointer.file() != file || !pointer.isIntactIn(part, offset)) verifyOnDisk(pointer);
        }
        unverified.clear();
    }

    private void verifyOnDisk(BlobPointer pointer) {
        var crc = new CRC32C();
        for (long at = pointer.offset(); at < pointer.end(); at += READ_BYTES) {
            buffer.clear().limit((int) Math.min(READ_BYTES, pointer.end() - at));
            if (!files.read(pointer.file(), at, buffer)) throw corrupt(pointer, "is missing");
            crc.update(buffer);
        }
        if ((int) crc.getValue() != pointer.crc()) throw corrupt(pointer, "has a wrong checksum");
    }

    /** Fails if a pointer still waits for its part. */
    void requireVerified() {
        if (!unverified.isEmpty()) throw corrupt(unverified.getFirst(), "is missing");
    }

    private static CorruptSnapshotException corrupt(BlobPointer pointer, String fault) {
        return new CorruptSnapshotException(
                "the value at byte %d of blob file %x %s".formatted(pointer.offset(), pointer.file(), fault));
    }
}
