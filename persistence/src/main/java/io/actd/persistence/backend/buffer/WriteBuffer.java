package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The records written between two flushes: the latest value of each key, or its deletion. One writer, any number of
 * readers.
 *
 * <p>Records that arrive in ascending order, as revisions do, are appended to an array. From the first out-of-order
 * record on, the records of that bucket go to a sorted map, which shadows the array. {@link LazyRecords} are kept
 * beside both.
 */
final class WriteBuffer {
    /** The sentinel for a deleted record, compared by identity. */
    static final byte[] DELETED = new byte[0];

    private static final int RECORD_OVERHEAD_BYTES = 8;
    private static final int RECORD_HEAP_BYTES = 80;
    /** The heap for one batch of {@link #forEachRevisionBatch}. */
    private static final int BATCH_HEAP_BYTES = 2 << 20;

    private final Map<Bucket, BucketBuffer> buckets = new EnumMap<>(Bucket.class);
    private final AtomicLong recordCount = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    /** In ascending order. Neither {@link #recordCount} nor {@link #bytes} includes them. */
    private final List<LazyRecords> lazy = new CopyOnWriteArrayList<>();

    private final AtomicLong lazyBytes = new AtomicLong();
    private final AtomicLong lazyHeapBytes = new AtomicLong();

    private static final class BucketBuffer {
        private final AppendOnlyRecords appended = new AppendOnlyRecords();
        private final ConcurrentSkipListMap<byte[], byte[]> outOfOrder =
                new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

        /** Returns the replaced value if it was in the map. */
        @SuppressWarnings("ReferenceEquality")
        byte @Nullable [] put(byte[] key, byte[] value) {
            if (value != DELETED && outOfOrder.isEmpty() && appended.append(key, value)) return null;
            return outOfOrder.put(key, value);
        }

        byte @Nullable [] get(byte[] key) {
            var value = outOfOrder.isEmpty() ? null : outOfOrder.get(key);
            return value != null ? value : appended.get(key);
        }

        /** Passes the records of the array first, because those of the map replace them. */
        void forEach(BiConsumer<byte[], byte[]> action) {
            appended.forEach(action);
            outOfOrder.forEach(action);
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

    /** Buffers records that are greater than all others of bucket {@code key}. Writer only. */
    void add(LazyRecords records) {
        lazy.add(records);
        lazyBytes.addAndGet(records.bytes());
        lazyHeapBytes.addAndGet(records.heapBytes() + BATCH_HEAP_BYTES);
    }

    /** Adds the records of a buffer that was written after this one. Writer only. */
    void addAll(WriteBuffer later) {
        later.buckets.forEach((bucket, records) -> records.forEach((key, value) -> put(bucket, key, value)));
        later.lazy.forEach(this::add);
    }

    boolean hasLazyRecords() {
        return !lazy.isEmpty();
    }

    private static long size(byte[] key, byte[] value) {
        return (long) key.length + value.length + RECORD_OVERHEAD_BYTES;
    }

    /** Returns the buffered value, {@link #DELETED} for a deletion, or null if the key is not in this buffer. */
    byte @Nullable [] get(Bucket bucket, byte[] key) {
        var value = bufferOf(bucket).get(key);
        if (value != null || bucket != Bucket.KEY) return value;
        for (var records : lazy) {
            try (var cursor = records.scan(key, RecordCodec.successor(key))) {
                if (cursor.next()) return cursor.value();
            }
        }
        return null;
    }

    /**
     * Adds a cursor for each non-empty structure, the shadowing one first. One without an upper bound ends at the key
     * that is now the last, so that it does not follow the writer.
     */
    void addCursors(List<Backend.Cursor> cursors, Bucket bucket, byte[] from, byte @Nullable [] to) {
        var buffer = bufferOf(bucket);
        if (!buffer.outOfOrder.isEmpty()) {
            var end = to != null ? to : RecordCodec.successor(buffer.outOfOrder.lastKey());
            cursors.add(new MapCursor(buffer.outOfOrder, from, end));
        }
        if (buffer.appended.size() > 0) cursors.add(buffer.appended.cursor(from, to));
        if (bucket == Bucket.KEY) lazy.forEach(records -> cursors.add(records.scan(from, to)));
    }

    /**
     * Passes the records of bucket {@code key} to {@code action} in ascending order, in batches of bounded size.
     * Returns the last batch instead of passing it on. That is empty only if there are no such records.
     */
    WriteBatch forEachRevisionBatch(Consumer<WriteBatch> action) {
        if (!bufferOf(Bucket.KEY).outOfOrder.isEmpty()) throw new IllegalStateException("revisions are out of order");
        var appended = bufferOf(Bucket.KEY).appended;
        var parts = new ArrayList<Backend.Cursor>();
        var from = new byte[0];
        for (var records : lazy) {
            parts.add(appended.cursor(from, records.firstKey()));
            from = records.firstKey();
            parts.add(records.scan(from, null));
        }
        parts.add(appended.cursor(from, null));
        var batch = new WriteBatch();
        long batchBytes = 0;
        for (var part : parts) {
            while (part.next()) {
                if (batchBytes >= BATCH_HEAP_BYTES) {
                    action.accept(batch);
                    batch = new WriteBatch();
                    batchBytes = 0;
                }
                batch.put(Bucket.KEY, part.key(), part.value());
                batchBytes += RECORD_HEAP_BYTES + size(part.key(), part.value());
            }
        }
        return batch;
    }

    /** Returns a buffer with the records that {@link #forEachRevisionBatch} leaves out. */
    WriteBuffer withoutRevisions() {
        var others = new WriteBuffer();
        buckets.forEach((bucket, records) -> {
            if (bucket != Bucket.KEY) records.forEach((key, value) -> others.put(bucket, key, value));
        });
        return others;
    }

    /** Returns all records but the lazy ones. */
    @SuppressWarnings("ReferenceEquality")
    WriteBatch toBatch() {
        var batch = new WriteBatch();
        buckets.forEach((bucket, records) -> records.forEach((key, value) -> {
            if (value == DELETED) batch.delete(bucket, key);
            else batch.put(bucket, key, value);
        }));
        return batch;
    }

    boolean isEmpty() {
        return recordCount.getAcquire() == 0 && lazy.isEmpty();
    }

    /** Returns the heap used by the records, including their {@link WriteBatch} during a flush. */
    long heapBytes() {
        return bytes.getAcquire() + RECORD_HEAP_BYTES * recordCount.getAcquire() + lazyHeapBytes.get();
    }

    long bytes() {
        return bytes.getAcquire() + lazyBytes.get();
    }
}
