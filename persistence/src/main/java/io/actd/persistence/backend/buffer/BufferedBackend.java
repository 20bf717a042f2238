package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordBlock;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.ExtensionApi;
import io.actd.raft.invariant.Invariant;
import java.util.ArrayList;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A write buffer in front of a {@link Backend}. Applied records stay here until they are flushed in one synced batch,
 * together with the consistent index that covers them. A crash therefore loses a suffix of the applied commands and
 * never leaves a gap; the WAL replays that suffix. Reads see buffered records immediately.
 *
 * <p>One writer thread calls {@link #put}, {@link #delete} and {@link #beginFlush}. Reads and {@link Flush#run} may run
 * on any thread. Key and value arrays are retained, not copied, and must not be modified afterwards.
 */
@ExtensionApi
public final class BufferedBackend implements AutoCloseable {
    // A read checks `pending`, then `flushing`, then the delegate. A flush reaches the delegate before its buffer is
    // dropped here, so a reader that loads the buffers first and queries the delegate afterwards misses nothing.
    private static final class Buffers {
        private final WriteBuffer pending;
        private final @Nullable Flush flushing;

        Buffers(WriteBuffer pending, @Nullable Flush flushing) {
            this.pending = pending;
            this.flushing = flushing;
        }
    }

    private static final Set<String> UNHASHED_META =
            Set.of("retainedPlaceholder", "consistent_index", "term", "storageVersion");

    private final Backend delegate;
    private final Failpoints failpoints;
    private final StoreDamage damage;
    private volatile Buffers buffers = new Buffers(new WriteBuffer(), null);

    /** Wraps an open backend and takes ownership of it. */
    public BufferedBackend(Backend delegate, Failpoints failpoints) {
        this.delegate = delegate;
        this.failpoints = failpoints;
        this.damage = delegate.damage();
    }

    /** Returns an empty buffer without a backend, which must never be flushed. */
    public static BufferedBackend inMemory() {
        return new BufferedBackend(new EmptyBackend(), new Failpoints());
    }

    /**
     * Returns the backend behind the buffer, for its maintenance. Records must be read and written through this object
     * instead.
     */
    public Backend stored() {
        return delegate;
    }

    /** Returns the damage that has been found in this store. */
    public StoreDamage damage() {
        return damage;
    }

    /** Buffers a put. Writer thread only. */
    @SuppressWarnings("ReferenceEquality")
    public void put(Bucket bucket, byte[] key, byte[] value) {
        // The caller's empty array must not be mistaken for the deletion sentinel.
        buffers.pending.put(bucket, key, value == WriteBuffer.DELETED ? new byte[0] : value);
    }

    /** Buffers new records that are greater than all others of bucket {@code key}. Writer thread only. */
    public void put(LazyRecords records) {
        buffers.pending.add(records);
    }

    /** Buffers a deletion. Writer thread only. */
    public void delete(Bucket bucket, byte[] key) {
        buffers.pending.put(bucket, key, WriteBuffer.DELETED);
    }

    /** Returns the latest value of a key, buffered or stored, or null if there is none. */
    @SuppressWarnings("ReferenceEquality")
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        var value = buffered(bucket, key);
        if (value == null) return delegate.get(bucket, key);
        return value == WriteBuffer.DELETED ? null : value;
    }

    /** Like {@link Backend#getIfIntact}, including buffered records. */
    public byte @Nullable [] getIfIntact(byte[] key) {
        var value = buffered(Bucket.KEY, key);
        return value != null ? value : delegate.getIfIntact(key);
    }

    private byte @Nullable [] buffered(Bucket bucket, byte[] key) {
        var current = buffers;
        var value = current.pending.get(bucket, key);
        return value == null && current.flushing != null ? current.flushing.buffer.get(bucket, key) : value;
    }

    /**
     * Like {@link Backend#scan}, including buffered records. Records buffered during the scan may or may not be
     * visible.
     */
    public Backend.Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        while (true) {
            var current = buffers;
            var storedRecords = delegate.scan(bucket, from, to);
            // If a flush completed in between, the delegate is newer than these buffers, which would shadow it.
            if (current == buffers) return merge(current, storedRecords, bucket, from, to);
            storedRecords.close();
        }
    }

    /** Passes each key and value of a bucket to {@code action}, in key order. */
    public void forEach(Bucket bucket, BiConsumer<byte[], byte[]> action) {
        try (var cursor = scan(bucket, new byte[0], null)) {
            while (cursor.next()) action.accept(cursor.key(), cursor.value());
        }
    }

    private static Backend.Cursor merge(
            Buffers buffers, Backend.Cursor storedRecords, Bucket bucket, byte[] from, byte @Nullable [] to) {
        var sources = new ArrayList<Backend.Cursor>(5);
        buffers.pending.addCursors(sources, bucket, from, to);
        if (buffers.flushing != null) buffers.flushing.buffer.addCursors(sources, bucket, from, to);
        if (sources.isEmpty()) return storedRecords;
        sources.add(storedRecords);
        return new MergeCursor(sources);
    }

    /**
     * Returns a view of the last completed flush: the state after some applied command, including its consistent index.
     * Used for snapshots and hashes. The view must be closed.
     */
    public Backend.View flushedView() {
        return delegate.view();
    }

    /**
     * Computes the CRC-32C of etcd's buckets, including buffered records (spec FM-74, FM-77). Skips records that differ
     * between members with equal state. Blocking I/O.
     */
    public int hash() {
        var crc = new CRC32C();
        for (var bucket : Bucket.values()) {
            if (!bucket.isEtcd()) continue;
            crc.update(bucket.etcdName());
            forEach(bucket, (key, value) -> {
                if (bucket == Bucket.META && UNHASHED_META.contains(RecordCodec.text(key))) return;
                crc.update(key);
                crc.update(value);
            });
        }
        return (int) crc.getValue();
    }

    /** Returns the heap used by records that are not flushed yet, in bytes. */
    public long bufferedBytes() {
        return sum(WriteBuffer::heapBytes);
    }

    /** Returns the size on disk plus the size of the buffered records, in bytes. */
    public long sizeBytes() {
        var inFlight = buffers.flushing;
        long bytes = sum(WriteBuffer::bytes) - (inFlight == null ? 0 : inFlight.stagedBytes);
        return delegate.sizeBytes() + Math.max(0, bytes);
    }

    private long sum(ToLongFunction<WriteBuffer> bytes) {
        var current = buffers;
        return bytes.applyAsLong(current.pending)
                + (current.flushing == null ? 0 : bytes.applyAsLong(current.flushing.buffer));
    }

    /**
     * Moves the buffered revisions to the backend in the middle of a command, so that a large command needs no large
     * buffer. They are {@link Backend#stage staged}: a crash before the next flush still loses the whole command. The
     * caller must buffer at least one more revision before that flush. A flush that has begun must be written first,
     * and is {@linkplain Flush#isCanceled canceled} if it may not run yet. Writer thread only; blocking I/O.
     */
    public void spill() {
        var inFlight = buffers.flushing;
        if (inFlight != null) inFlight.runOrCancel();
        var last = buffers.pending.forEachRevisionBatch(delegate::stage);
        if (!last.isEmpty() && delegate.stage(last)) buffers = new Buffers(buffers.pending.withoutRevisions(), null);
    }

    /** Like {@link Backend#describe}, including buffered records, which come after all stored ones. */
    public @Nullable RecordBlock describe(byte[] from, byte[] to) {
        var stored = delegate.describe(from, to);
        return stored != null ? stored : RecordBlock.read(scan(Bucket.KEY, from, to));
    }

    /**
     * Moves everything buffered so far into a flush batch. Must be called between two commands.
     *
     * @param mayRun whether the batch may become durable. Once it is true, it must remain so
     * @return null if nothing is buffered
     * @throws IllegalStateException if the previous flush has not completed
     */
    public @Nullable Flush beginFlush(BooleanSupplier mayRun) {
        var current = buffers;
        if (current.flushing != null) throw new IllegalStateException("the previous flush has not completed");
        if (current.pending.isEmpty()) return null;
        var flush = new Flush(current.pending, mayRun);
        buffers = new Buffers(new WriteBuffer(), flush);
        return flush;
    }

    /**
     * Writes and syncs a batch, bypassing the buffer. Only for records that are known not to be buffered, as in a
     * compaction.
     */
    public void writeThrough(WriteBatch batch) {
        delegate.write(batch, true);
    }

    /**
     * Flushes the buffer. Returns false if an earlier flush has failed. That one is not retried, because the storage
     * engine would append to a log whose end is unknown; the WAL has its records. Writer thread only.
     */
    public boolean flushAll() {
        var inFlight = buffers.flushing;
        if (inFlight != null && !inFlight.runUnlessFailed()) return false;
        var last = beginFlush(() -> true);
        if (last != null) last.run();
        return true;
    }

    /** Runs {@link #flushAll}, then closes the backend. */
    @Override
    public void close() {
        try (delegate) {
            flushAll();
        }
    }

    /** Closes the backend without flushing. */
    public void discard() {
        delegate.close();
    }

    /** A batch of buffered records that is being written to the backend. */
    public final class Flush implements Runnable {
        private final WriteBuffer buffer;
        private final BooleanSupplier mayRun;
        /** The part of the buffer that the backend's size already includes. */
        private volatile long stagedBytes;

        private boolean started;
        private boolean done;

        /** Writer thread only. */
        private boolean canceled;

        Flush(WriteBuffer buffer, BooleanSupplier mayRun) {
            this.buffer = buffer;
            this.mayRun = mayRun;
        }

        /** Returns whether the records are back in the buffer, so that this batch must not run. Writer thread only. */
        public boolean isCanceled() {
            return canceled;
        }

        private void runOrCancel() {
            if (mayRun.getAsBoolean()) {
                run();
                return;
            }
            canceled = true;
            buffer.addAll(buffers.pending);
            buffers = new Buffers(buffer, null);
        }

        /**
         * Writes and syncs the batch; afterwards the backend serves its records. Idempotent.
         *
         * @throws CorruptStoreException if the write meets damage, which marks the store as corrupt
         * @throws java.io.UncheckedIOException if the disk fails or is full
         */
        @Override
        public synchronized void run() {
            Invariant.check(!canceled && mayRun.getAsBoolean(), "flushed-not-beyond-wal", canceled);
            started = true;
            if (done) return;
            failpoints.hit("backend-before-flush");
            try {
                delegate.write(buffer.hasLazyRecords() ? stageAllButLastBatch() : buffer.toBatch(), true);
            } catch (CorruptStoreException e) {
                damage.markCorrupt(String.valueOf(e.getMessage()));
                throw e;
            }
            failpoints.hit("backend-after-flush");
            done = true;
            // The writer cannot begin another flush while this one is set, so no other thread replaces the buffers now.
            buffers = new Buffers(buffers.pending, null);
        }

        /**
         * Lazy records may not fit into memory. Returns the batch that remains to be written, which commits the staged
         * ones.
         */
        private WriteBatch stageAllButLastBatch() {
            var rest = buffer.withoutRevisions().toBatch();
            var last = buffer.forEachRevisionBatch(batch -> {
                long before = stagedBytes;
                if (delegate.stage(batch)) stagedBytes = before + batch.bytes();
                else rest.mutations().addAll(batch.mutations());
            });
            rest.mutations().addAll(last.mutations());
            return rest;
        }

        /** Returns whether the batch is durable. */
        private synchronized boolean runUnlessFailed() {
            if (!started) run();
            return done;
        }
    }
}
