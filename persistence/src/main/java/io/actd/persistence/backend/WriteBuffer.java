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
 * The records written between two flushes: the latest value of each key, or its deletion. One writer, any number of
 * readers.
 *
 * <p>Records that arrive in ascending order, as revisions do, are appended to an array. From the first out-of-order
 * record on, the records of that bucket go to a sorted map, which shadows the array.
 */
final class WriteBuffer {
    /** The sentinel for a deleted record, compared by identity. */
    static final byte[] DELETED = new byte[0];

    private static final int RECORD_OVERHEAD_BYTES = 8;
    private static final int RECORD_HEAP_BYTES = 80;
    private final Map<Bucket, BucketBuffer> buckets = new EnumMap<>(Bucket.class);
    private final AtomicLong recordCount = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();

    private static final class BucketBuffer {
        private final AppendOnlyRecords appended = new AppendOnlyRecords();
        private final ConcurrentSkipListMap<byte[], byte[]> outOfOrder =
                new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

        /** Returns the replaced value if it was in the map. */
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

    /** Buffers a value, or a deletion if it is {@link #DELETED}. Writer only. */
    void put(Bucket bucket, byte[] key, byte[] value) {

        long added = size(key, value);
        var replaced = bufferOf(bucket).put(key, value);
        if (replaced != null) added -= size(key, replaced);
        else recordCount.setRelease(recordCount.getPlain() + 1);
        bytes.setRelease(bytes.getPlain() + added);
    }

    private static long size(byte[] key, byte[] value) {
        return (long) key.length + value.length + RECORD_OVERHEAD_BYTES;
    }

    /** Returns the buffered value, {@link #DELETED} for a deletion, or null if the key is not in this buffer. */
    byte @Nullable [] get(Bucket bucket, byte[] key) {
        return bufferOf(bucket).get(key);
    }

    /** Adds a cursor for each non-empty structure, the shadowing one first. */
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
        return recordCount.getAcquire() == 0;
    }

    /** Returns the heap used by the records, including their {@link WriteBatch} during a flush. */
    long heapBytes() {
        return bytes() + RECORD_HEAP_BYTES * recordCount.getAcquire();
    }

    long bytes() {
        return bytes.getAcquire();
    }
}
