package io.actd.persistence.mvcc.space;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.util.EnumSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Accounts for the disk space of a store, and returns that of deleted records to the file system. Thread-safe. */
public final class StoreSpace {
    /** The approximate number of bytes that one step of a defragmentation rewrites. */
    private static final long RECLAIM_CHUNK_BYTES = 4 << 20;

    private static final long MIN_RECLAIMABLE_BYTES = 16 << 20;

    /** Sorts after every eight-byte id and every name. */
    private static final byte[] AFTER_ALL_KEYS = {-1, -1, -1, -1, -1, -1, -1, -1, -1};

    private final BufferedBackend backend;
    private final Environment environment;
    private final LongSupplier revision;

    // These count the records of bucket `key` and the bytes of their keys and values. The other buckets are small.
    private final AtomicLong addedRecords = new AtomicLong();
    private final AtomicLong addedBytes = new AtomicLong();
    private final AtomicLong removedRecords = new AtomicLong();
    private final AtomicLong removedBytes = new AtomicLong();
    private final Object defragmentLock = new Object();
    /** The removed bytes when the last defragmentation began. */
    private volatile long reclaimedBytes;
    /** The garbage that the last defragmentation has left in blob files. */
    private volatile long toleratedBytes;

    private volatile long maxWastedBytes = Long.MAX_VALUE;

    /** Starts with the records that the store had when it was loaded. */
    public StoreSpace(BufferedBackend backend, Environment environment, RecordCount loaded, LongSupplier revision) {
        this.backend = backend;
        this.environment = environment;
        this.revision = revision;
        countAdded(loaded.records(), loaded.bytes());
        // Only a defragmentation frees what earlier compactions and crashes have left in blob files.
        this.reclaimedBytes = -Math.max(0, backend.sizeBytes() - loaded.bytes());
    }

    /** Counts the records of a write, before they can be flushed. */
    public void countAdded(long records, long bytes) {
        addedRecords.addAndGet(records);
        addedBytes.addAndGet(bytes);
    }

    /** Counts records that a compaction has deleted from the backend. */
    public void countRemoved(RecordCount count) {
        removedRecords.addAndGet(count.records());
        removedBytes.addAndGet(count.bytes());
    }

    /** Returns the records that were loaded or written since. Monotonic. */
    public RecordCount added() {
        return new RecordCount(addedRecords.get(), addedBytes.get());
    }

    /** Returns the number of revisions and tombstones that no compaction has deleted. */
    public long recordCount() {
        return addedRecords.get() - removedRecords.get();
    }

    /** Returns the size on disk, as it would be without compression, plus the size of the write buffer, in bytes. */
    public long sizeBytes() {
        return backend.sizeBytes();
    }

    /** Returns the total size of the records that were loaded or written since, in bytes. Monotonic. */
    public long writtenBytes() {
        return addedBytes.get();
    }

    /**
     * Returns the size of the records that no compaction has deleted: the lower bound of {@link #sizeBytes} after a
     * defragmentation.
     */
    public long sizeInUseBytes() {
        long gone = removedBytes.get();
        return addedBytes.get() - gone;
    }

    /**
     * A view of the last flush with upper bounds for bucket {@code key}, for readers that need its size in advance.
     *
     * @param maxBytes the bound for the total size of keys and values
     */
    public record FlushedView(Backend.View view, long maxRecords, long maxBytes) {}

    /** Returns the last flush with its size bounds. The view must be closed. */
    public FlushedView flushedView() {
        // The order matters: records counted as removed before opening the view cannot be in it, and records in the
        // view are counted as added afterwards.
        long removed = removedRecords.get();
        long goneBytes = removedBytes.get();
        var view = backend.flushedView();
        return new FlushedView(view, addedRecords.get() - removed, addedBytes.get() - goneBytes);
    }

    /**
     * Returns the space of deleted records to the file system, in chunks so that flushes can run in between. Blocking
     * I/O.
     *
     * @param thorough whether to free nearly all space, or to keep the blob files that are mostly in use
     * @param pause called after each chunk with its duration in nanoseconds, so that the caller can yield disk and CPU
     */
    public void defragment(boolean thorough, LongConsumer pause) {
        synchronized (defragmentLock) {
            reclaimedBytes = removedBytes.get();
            toleratedBytes = 0; // so that a defragmentation that fails is not repeated at once
            reclaimInChunks(thorough, pause);
        }
    }

    /**
     * Returns whether compactions have deleted enough since the last {@link #defragment}: at least 16 MiB, and a
     * quarter of the size in use.
     *
     * @param outOfSpace lowers the threshold to a twentieth of the size in use
     */
    public boolean isFragmented(boolean outOfSpace) {
        long threshold = outOfSpace ? 1 + sizeInUseBytes() / 20 : Math.max(MIN_RECLAIMABLE_BYTES, sizeInUseBytes() / 4);
        return (outOfSpace ? reclaimableBytes() : removedBytes.get() - reclaimedBytes) >= threshold;
    }

    /**
     * Returns the size of the records that compactions have deleted, and that a thorough {@link #defragment} would
     * free. For the time before the store was loaded, that is estimated as all space beyond its key-values.
     */
    public long reclaimableBytes() {
        return removedBytes.get() - reclaimedBytes + toleratedBytes;
    }

    /**
     * Returns how much space deleted records may take before the member defragments the store. By default there is no
     * limit.
     */
    public long maxWastedBytes() {
        return maxWastedBytes;
    }

    /** Sets {@link #maxWastedBytes}, for a feature that needs the free space to be reported accurately. */
    public void setMaxWastedBytes(long bytes) {
        maxWastedBytes = bytes;
    }

    private void reclaimInChunks(boolean thorough, LongConsumer pause) {
        var startNanos = new AtomicLong(environment.clock().nanoTime());
        Runnable afterStep = () -> {
            pause.accept(environment.clock().nanoTime() - startNanos.get());
            startNanos.set(environment.clock().nanoTime());
        };
        var blobs = backend.stored().collectBlobs(thorough, afterStep);
        toleratedBytes = thorough ? 0 : blobs.garbageBytes();
        long end = revision.getAsLong() + 1;
        long step = Math.max(1, end / Math.max(1, (sizeBytes() - blobs.sizeBytes()) / RECLAIM_CHUNK_BYTES));
        var progress = environment.startProgress("defragmenting the database", Unit.REVISIONS, end);
        for (long from = 0; from < end; from += step) {
            backend.stored().reclaim(Bucket.KEY, RevisionKeys.start(from), RevisionKeys.start(from + step));
            progress.add(step);
            afterStep.run();
        }
        for (var bucket : EnumSet.complementOf(EnumSet.of(Bucket.KEY))) {
            backend.stored().reclaim(bucket, new byte[0], AFTER_ALL_KEYS);
            afterStep.run();
        }
    }
}
