package io.actd.persistence.backend;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rows written between two cuts of the buffer: the newest value of each row, or its deletion. One writer, any readers.
 *
 * <p>Rows that arrive in ascending order, as revisions do, are appended to an array. After the first row out of order, the rows
 * of its bucket go to a sorted map, which overrides the array.
 */
final class WriteBuffer {
    /** Stands for a deleted row; recognised by identity. */
    static final byte[] DELETED = new byte[0];

    private static final int RECORD_OVERHEAD_BYTES = 8;
    private static final int RECORD_HEAP_BYTES = 80;
    private final Map<Bucket, BucketBuffer> buckets = new EnumMap<>(Bucket.class);
    private final AtomicLong recordCount = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean empty = true;

    private static final class BucketBuffer {
        private final AppendOnlyRecords appended = new AppendOnlyRecords();
        private final ConcurrentSkipListMap<byte[], byte[]> outOfOrder =
                new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

        /** Returns the replaced value if that was in the map. */
        byte @Nullable [] put(byte[] key, byte[] value) {
            if (value != DELETED && outOfOrder.isEmpty() && appended.append(key, value)) return null;
            return outOfOrder.put(key, value);
        }

        byte @Nullable [] get(byte[] key) {
            var value = outOfOrder.isEmpty() ? null : outOfOrder.get(key);
            return value != null ? value : appended.get(key);
        }

        void addTo(WriteBatch batch, Bucket bucket) {
            appended.addTo(batch, bucket);
            outOfOrder.forEach((key, value) -> {
                if (value == DELETED) {
                    batch.delete(bucket, key);
                } else {
                    batch.put(bucket, key, value);
                }
            });
        }
    }

    WriteBuffer() {
        for (var bucket : Bucket.values()) buckets.put(bucket, new BucketBuffer());
    }

    private BucketBuffer bufferOf(Bucket bucket) {
        return Objects.requireNonNull(buckets.get(bucket));
    }

    /** {@link #DELETED} deletes. Writer only. */
    void put(Bucket bucket, byte[] key, byte[] value) {
        if (empty) empty = false;
        long added = size(key, value);
        var replaced = bufferOf(bucket).put(key, value);
        if (replaced != null) added -= size(key, replaced);
        else recordCount.setRelease(recordCount.getPlain() + 1);
        bytes.setRelease(bytes.getPlain() + added);
    }

    private static long size(byte[] key, byte[] value) {
        return (long) key.length + value.length + RECORD_OVERHEAD_BYTES;
    }

    /** Null: nothing known here; {@link #DELETED}: surely absent. */
    byte @Nullable [] get(Bucket bucket, byte[] key) {
        return bufferOf(bucket).get(key);
    }

    /** Adds the cursors that are not empty, the overriding one first. */
    void addCursors(List<Backend.Cursor> cursors, Bucket bucket, byte[] from, byte @Nullable [] to) {
        var bufferOf = bufferOf(bucket);
        if (!bufferOf.outOfOrder.isEmpty())
            cursors.add(new MapCursor<>(bufferOf.outOfOrder, from, to, Function.identity(), () -> {}));
        if (bufferOf.appended.size() > 0) cursors.add(bufferOf.appended.cursor(from, to));
    }

    WriteBatch toBatch() {
        var batch = new WriteBatch();
        buckets.forEach((bucket, bufferOf) -> bufferOf.addTo(batch, bucket));
        return batch;
    }

    boolean isEmpty() {
        return empty;
    }

    /** The heap that the rows take, including their {@link WriteBatch} during a flush. */
    long heapBytes() {
        return bytes() + RECORD_HEAP_BYTES * recordCount.getAcquire();
    }

    long bytes() {
        return bytes.getAcquire();
    }
}
