package io.actd.persistence.backend;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.actd.persistence.environment.Failpoints;
import java.util.ArrayList;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A write buffer in front of an engine. Applied rows live here until they are flushed as one synced batch together
 * with the consistent index that covers them, so a crash loses a suffix of applied commands, never a hole; the log
 * replays that suffix. Reads see buffered rows at once.
 *
 * <p>One writer thread ({@link #put}, {@link #delete}, {@link #beginFlush}); reads and {@link Flush#run} on any thread.
 * Key and value arrays are kept, not copied: they must not be modified afterwards.
 */
public final class BufferedBackend implements AutoCloseable {
    // Reads look for a row in `pending`, then in `flushing`, then in the engine. A flush reaches the engine before its
    // layer is dropped here, so a reader that takes the layers first and asks the engine later misses nothing.
    private static final class Buffers {
        private final WriteBuffer pending;
        private final @Nullable Flush flushing;

        Buffers(WriteBuffer pending, @Nullable Flush flushing) {
            this.pending = pending;
            this.flushing = flushing;
        }
    }

    private static final Set<String> UNHASHED_META = Set.of("consistent_index", "term", "storageVersion");

    private final Backend delegate;
    private final Failpoints failpoints;
    private volatile Buffers buffers = new Buffers(new WriteBuffer(), null);

    public BufferedBackend(Backend delegate, Failpoints failpoints) {
        this.delegate = delegate;
        this.failpoints = failpoints;
    }

    public void put(Bucket bucket, byte[] key, byte[] value) {
        // An empty array of the caller must not be mistaken for the mark of a deletion.
        buffers.pending.put(bucket, key, value == WriteBuffer.DELETED ? new byte[0] : value);
    }

    public void delete(Bucket bucket, byte[] key) {
        buffers.pending.put(bucket, key, WriteBuffer.DELETED);
    }

    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        var current = buffers;
        var value = current.pending.get(bucket, key);
        if (value == null && current.flushing != null) value = current.flushing.buffer.get(bucket, key);
        if (value == null) return delegate.get(bucket, key);
        return value == WriteBuffer.DELETED ? null : value;
    }

    /** As {@link Backend#scan}, buffered rows included; rows buffered during the scan may or may not be seen. */
    public Backend.Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        while (true) {
            var current = buffers;
            var storedRecords = delegate.scan(bucket, from, to);
            // If a flush ended in between, the engine is newer than the layers taken, which would override it.
            if (current == buffers) return merge(current, storedRecords, bucket, from, to);
            storedRecords.close();
        }
    }

    /** Passes each key and value of a bucket to {@code action}, in order. */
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
     * The rows as of the last finished flush: the state after some applied command, its consistent index included. For
     * copies of the store and for hashes.
     */
    public Backend.View flushedView() {
        return delegate.view();
    }

    /**
     * CRC-32C over all buckets, buffered rows included (spec FM-74, FM-77); rows that differ between equal members are left
     * out. Blocking I/O.
     */
    public int hash() {
        var crc = new CRC32C();
        for (var bucket : Bucket.values()) {
            crc.update(bucket.bucketName());
            try (var records = scan(bucket, new byte[0], null)) {
                while (records.next()) {
                    if (bucket == Bucket.META && isUnhashed(records.key())) continue;
                    crc.update(records.key());
                    crc.update(records.value());
                }
            }
        }
        return (int) crc.getValue();
    }

    private static boolean isUnhashed(byte[] key) {
        return UNHASHED_META.contains(new String(key, US_ASCII));
    }

    /** Bytes of heap that the rows waiting to be flushed take. */
    public long bufferedBytes() {
        return sum(WriteBuffer::heapBytes);
    }

    /** Engine size plus what is buffered. */
    public long sizeBytes() {
        return delegate.sizeBytes() + sum(WriteBuffer::bytes);
    }

    private long sum(ToLongFunction<WriteBuffer> bytes) {
        var current = buffers;
        return bytes.applyAsLong(current.pending)
                + (current.flushing == null ? 0 : bytes.applyAsLong(current.flushing.buffer));
    }

    /**
     * Moves the buffered revisions to the engine in the middle of a command, so that a large command needs no large buffer. They
     * are {@link Backend#stage staged}: a crash before the next flush still loses the whole command. The caller must buffer at least
     * one more revision before that flush. Writer thread; blocking I/O.
     */
    public void spill() {
        var inFlight = buffers.flushing;
        if (inFlight != null) inFlight.run();
        var revisions = new WriteBatch();
        var others = new WriteBuffer();
        for (var record : buffers.pending.toBatch().mutations()) {
            if (record.bucket() == Bucket.KEY) revisions.mutations().add(record);
            else
                others.put(
                        record.bucket(), record.key(), record.value() == null ? WriteBuffer.DELETED : record.value());
        }
        if (revisions.isEmpty() || !delegate.stage(revisions)) return;
        buffers = new Buffers(others, null);
    }

    /** As {@link Backend#reclaim}. Blocking I/O. */
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {
        delegate.reclaim(bucket, from, to);
    }

    /**
     * Cuts the buffer between two commands: everything so far goes into the returned flush. At most one flush is under
     * way; null if nothing is buffered.
     */
    public @Nullable Flush beginFlush() {
        var current = buffers;
        if (current.flushing != null) throw new IllegalStateException("the flush before has not ended");
        if (current.pending.isEmpty()) return null;
        var flush = new Flush(current.pending);
        buffers = new Buffers(new WriteBuffer(), flush);
        return flush;
    }

    /** Writes to the engine without the buffer, synced. Only for rows that are surely flushed already, as in a compaction. */
    public void writeThrough(WriteBatch batch) {
        delegate.write(batch, true);
    }

    /** Flushes what is buffered (writer thread), then closes the engine. */
    @Override
    public void close() {
        var inFlight = buffers.flushing;
        if (inFlight != null) inFlight.run();
        var last = beginFlush();
        if (last != null) last.run();
        delegate.close();
    }

    /** Closes the engine and forgets what is buffered: for a store that another one replaced. */
    public void discard() {
        delegate.close();
    }

    /** A cut of the buffer on its way to the engine. */
    public final class Flush implements Runnable {
        private final WriteBuffer buffer;
        private boolean done;

        Flush(WriteBuffer buffer) {
            this.buffer = buffer;
        }

        /** Writes and syncs; afterwards the rows are served by the engine. A second call does nothing. */
        @Override
        public synchronized void run() {
            if (done) return;
            failpoints.hit("backend-before-flush");
            delegate.write(buffer.toBatch(), true);
            failpoints.hit("backend-after-flush");
            done = true;
            // The writer begins no other flush while this one is set, so no other thread replaces the layers now.
            buffers = new Buffers(buffers.pending, null);
        }
    }
}
