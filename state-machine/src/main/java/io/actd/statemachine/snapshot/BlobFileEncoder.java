package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BlobDirectory;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.peer.PeerProto.BlobFileRequest;
import io.actd.protocol.peer.PeerProto.KeptBlobFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the revisions of a snapshot as pointers and parts of blob files. It visits the revisions in order, and copies
 * each file from its start as far as they point into it. Each part follows the pointers to its values, so that both
 * members verify them while the part is in memory.
 *
 * <p>A value is sent as an ordinary record instead if its file is damaged there, or if the receiver has no room for the
 * garbage before it. Blocking I/O; not thread-safe.
 */
final class BlobFileEncoder {
    /** The most revisions that precede one part. */
    static final int MAX_PART_RECORDS = 4096;

    /** The checksum of the end of a file only tells files apart. The receiver verifies each value that it reuses. */
    private static final int MAX_TAIL_BYTES = 4096;

    /** Has either a pointer or a value. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Revision(byte[] key, @Nullable BlobPointer pointer, byte @Nullable [] value) {}

    private final Backend.View view;
    private final BlobDirectory files;
    private final SnapshotDecoder.Sink sink;
    private final ByteBuffer buffer;

    /** The size of each file at the receiver, once all that is encoded has arrived. */
    private final Map<Long, Long> sizes = new TreeMap<>();

    private final Set<Long> unreadable = new HashSet<>();
    private long allowedGarbageBytes;

    /** Encodes the record that announces the files. The values that the sink gets are valid until the next step. */
    BlobFileEncoder(
            Backend.View view, BlobDirectory files, BlobFileRequest request, int partBytes, SnapshotDecoder.Sink sink) {
        this.view = view;
        this.files = files;
        this.sink = sink;
        this.buffer = ByteBuffer.allocateDirect(partBytes);
        this.allowedGarbageBytes = request.getMaxGarbageBytes();
        for (var kept : request.getKeptList()) {
            if (kept.equals(describe(files, kept.getNumber(), kept.getSizeBytes()))) {
                sizes.put(kept.getNumber(), kept.getSizeBytes());
            }
        }
        var retained = ByteBuffer.allocate(sizes.size() * Long.BYTES);
        sizes.keySet().forEach(retained::putLong);
        sink.accept(SnapshotEncoder.FILES, RecordCodec.uint64(files.lastNumber()), retained.flip());
    }

    /** Describes the first bytes of a file, or returns null if there are none or they cannot be read. */
    static @Nullable KeptBlobFile describe(BlobDirectory files, long number, long sizeBytes) {
        var tail = ByteBuffer.allocate(Math.clamp(sizeBytes / 8, 1, MAX_TAIL_BYTES));
        if (sizeBytes <= 0 || !files.read(number, sizeBytes - tail.remaining(), tail)) return null;
        return KeptBlobFile.newBuilder()
                .setNumber(number)
                .setSizeBytes(sizeBytes)
                .setTailCrc(Checksum.of(tail))
                .build();
    }

    /**
     * Encodes at most one part, and advances the cursor past the revisions that are encoded.
     *
     * @param revisions positioned at the first revision that is not encoded yet
     * @return false if the cursor has reached its end
     */
    boolean step(Backend.Cursor revisions) {
        var first = revisions.pointer();
        long size = first == null ? 0 : sizes.getOrDefault(first.file(), 0L);
        if (first == null || unreadable.contains(first.file()) || first.offset() - size > allowedGarbageBytes) {
            sink.accept(Bucket.KEY.number(), revisions.key(), ByteBuffer.wrap(revisions.value()));
            return revisions.next();
        }
        if (first.offset() <= size) return encodeValues(revisions, first, size);
        long end = Math.min(first.offset(), size + buffer.capacity());
        allowedGarbageBytes -= end - size;
        encodePart(first.file(), size, end, List.of());
        return true;
    }

    /** Encodes the revisions whose values follow each other in one part, and the small ones between them. */
    private boolean encodeValues(Backend.Cursor cursor, BlobPointer first, long size) {
        var revisions = new ArrayList<>(List.of(new Revision(cursor.key(), first, null)));
        long end = first.end();
        long maxEnd = (long) first.offset() + buffer.capacity();
        boolean more = cursor.next();
        for (; more && end < maxEnd && revisions.size() < MAX_PART_RECORDS; more = cursor.next()) {
            var pointer = cursor.pointer();
            if (pointer == null) {
                maxEnd -= cursor.value().length;
            } else {
                long garbageBytes = Math.max(0, pointer.offset() - Math.max(end, size));
                boolean follows = pointer.file() == first.file() && pointer.offset() >= end && pointer.end() <= maxEnd;
                if (!follows || garbageBytes > allowedGarbageBytes) break;
                allowedGarbageBytes -= garbageBytes;
                end = pointer.end();
            }
            revisions.add(new Revision(cursor.key(), pointer, pointer == null ? cursor.value() : null));
        }
        encodePart(first.file(), first.offset(), end, revisions);
        return more;
    }

    private void encodePart(long file, long start, long end, List<Revision> revisions) {
        int length = (int) (end - start);
        var part = length <= buffer.capacity() ? buffer.slice(0, length) : ByteBuffer.allocate(length);
        boolean readable = files.read(file, start, part);
        for (var revision : revisions) {
            if (readable && revision.pointer != null && revision.pointer.isIntactIn(part, start)) {
                sink.accept(SnapshotEncoder.POINTER, revision.key, ByteBuffer.wrap(revision.pointer.encode()));
            } else {
                // The read of a damaged value reports it, and waits for its repair.
                var value = revision.value != null ? revision.value : view.get(Bucket.KEY, revision.key);
                sink.accept(Bucket.KEY.number(), revision.key, ByteBuffer.wrap(Objects.requireNonNull(value)));
            }
        }
        long size = sizes.getOrDefault(file, 0L);
        if (!readable) {
            unreadable.add(file);
        } else if (end > size) {
            sizes.put(file, end);
            sink.accept(SnapshotEncoder.FILE_PART, RecordCodec.uint64(file), part.position((int) (size - start)));
        }
    }
}
