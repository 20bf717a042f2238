package io.actd.simulation.cluster;

import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An append-only file of records, stored in checksummed blocks of one sector. After a power loss each block is either
 * written or zero, because it was empty before. So a record with a zero or missing block was never synced, and a block
 * with a wrong checksum has a flipped bit.
 */
final class BlockFile {
    private static final int BLOCK_BYTES = 512;
    private static final int CRC_BYTES = 4;
    private static final int LENGTH_BYTES = 4;
    private static final int PAYLOAD_BYTES = BLOCK_BYTES - CRC_BYTES;

    private final DiskFile file;
    private long endBytes;

    BlockFile(DiskFile file) {
        this.file = file;
    }

    /** The position of the next record. */
    long endBytes() {
        return endBytes;
    }

    /**
     * Reads the next record; null if there is none, or if it is incomplete.
     *
     * @throws CorruptStoreException if the record is corrupt
     */
    byte @Nullable [] next() throws IOException {
        var first = block(endBytes);
        if (first == null) return null;
        int length = first.getInt();
        if (length < 0) throw corrupt(endBytes, "length " + length);
        var record = new byte[length];
        int copied = Math.min(length, first.remaining());
        first.get(record, 0, copied);
        long at = endBytes + BLOCK_BYTES;
        for (; copied < length; at += BLOCK_BYTES) {
            var block = block(at);
            if (block == null) return null;
            int part = Math.min(length - copied, PAYLOAD_BYTES);
            block.get(record, copied, part);
            copied += part;
        }
        endBytes = at;
        return record;
    }

    /** Reads a block; null if it is missing or zero, so that it was never written. */
    private @Nullable ByteBuffer block(long position) throws IOException {
        var bytes = new byte[BLOCK_BYTES];
        var into = ByteBuffer.wrap(bytes);
        while (into.hasRemaining() && file.read(into, position + into.position()) > 0) {}
        if (into.hasRemaining() || Arrays.equals(bytes, new byte[BLOCK_BYTES])) return null;
        var block = into.flip();
        if (block.getInt() != crc(bytes)) throw corrupt(position, "checksum mismatch");
        return block;
    }

    private static CorruptStoreException corrupt(long position, String reason) {
        return new CorruptStoreException("corrupt at byte " + position + ": " + reason);
    }

    /** Appends a record. It is durable only after {@link #sync}. */
    void append(byte[] record) throws IOException {
        int blocks = (LENGTH_BYTES + record.length + PAYLOAD_BYTES - 1) / PAYLOAD_BYTES;
        var to = ByteBuffer.allocate(blocks * BLOCK_BYTES);
        var from = ByteBuffer.allocate(blocks * PAYLOAD_BYTES)
                .putInt(record.length)
                .put(record)
                .rewind();
        var block = new byte[BLOCK_BYTES];
        while (from.hasRemaining()) {
            from.get(block, CRC_BYTES, PAYLOAD_BYTES);
            to.putInt(crc(block)).put(block, CRC_BYTES, PAYLOAD_BYTES);
        }
        file.write(to.flip(), endBytes);
        endBytes += to.limit();
    }

    private static int crc(byte[] block) {
        var crc = new CRC32C();
        crc.update(block, CRC_BYTES, PAYLOAD_BYTES);
        return (int) crc.getValue();
    }

    void sync() throws IOException {
        file.sync();
    }

    void close() throws IOException {
        file.close();
    }
}
