package io.actd.persistence.testkit;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory backend for tests and the simulation. {@link #crash} drops the unsynced writes, as a power loss would.
 */
public final class MemoryBackend implements Backend {
    /** One version of a record. Older versions are kept while a view may still read them. Never compared. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Version(
            long sequence,
            byte @Nullable [] value,
            @Nullable Version older) {}

    private final Map<Bucket, ConcurrentSkipListMap<byte[], Version>> buckets = new EnumMap<>(Bucket.class);
    // The values that unsynced writes have replaced, newest first.
    private final Deque<WriteBatch.Mutation> undo = new ArrayDeque<>();
    private final AtomicLong readBytes = new AtomicLong();
    private long sequence;
    private int openViews;
    private long bytes;
    private boolean closed;

    public MemoryBackend() {
        for (var bucket : Bucket.values()) buckets.put(bucket, new ConcurrentSkipListMap<>(Arrays::compareUnsigned));
    }

    private ConcurrentSkipListMap<byte[], Version> records(Bucket bucket) {
        return Objects.requireNonNull(buckets.get(bucket));
    }

    @Override
    public synchronized byte @Nullable [] get(Bucket bucket, byte[] key) {
        checkOpen();
        var version = records(bucket).get(key);
        return counted(version == null ? null : version.value);
    }

    private byte @Nullable [] counted(byte @Nullable [] value) {
        if (value != null) readBytes.addAndGet(value.length);
        return value;
    }

    /** Returns the total length of the values that lookups and cursors have read. */
    public long readBytes() {
        return readBytes.get();
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        return cursor(bucket, from, to, beginView());
    }

    @Override
    public View view() {
        long asOf = beginView();
        return new View() {
            private boolean ended;

            @Override
            public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
                beginView();
                return cursor(bucket, from, to, asOf);
            }

            @Override
            public void close() {
                if (!ended) endView();
                ended = true;
            }
        };
    }

    private Cursor cursor(Bucket bucket, byte[] from, byte @Nullable [] to, long asOf) {
        return new VersionCursor<>(records(bucket), from, to, v -> counted(valueAt(v, asOf)), this::endView);
    }

    private static byte @Nullable [] valueAt(@Nullable Version newest, long asOf) {
        var version = newest;
        while (version != null && version.sequence > asOf) version = version.older;
        return version == null ? null : version.value;
    }

    private synchronized long beginView() {
        checkOpen();
        openViews++;
        return sequence;
    }

    private synchronized void endView() {
        openViews--;
        notifyAll();
    }

    @Override
    public synchronized void write(WriteBatch batch, boolean sync) {
        checkOpen();
        sequence++;
        for (var record : batch.mutations()) {
            var before = set(record);
            if (!sync) undo.push(new WriteBatch.Mutation(record.bucket(), record.key(), before, false));
        }
        if (sync) undo.clear();
    }

    private byte @Nullable [] set(WriteBatch.Mutation record) {
        var records = records(record.bucket());
        var before = records.get(record.key());
        var value = record.value();
        if (value == null && openViews == 0) records.remove(record.key());
        else records.put(record.key(), new Version(sequence, value, openViews == 0 ? null : before));
        var old = before == null ? null : before.value;
        bytes += size(record.key(), value) - size(record.key(), old);
        return old;
    }

    private static long size(byte[] key, byte @Nullable [] value) {
        return value == null ? 0 : (long) key.length + value.length;
    }

    /** Loses every write since the last synced one, and reopens the backend. */
    public synchronized void crash() {
        sequence++;
        while (!undo.isEmpty()) set(undo.pop());
        closed = false;
    }

    /** Reopens a closed backend with everything that was written. */
    public synchronized void reopen() {
        closed = false;
    }

    @Override
    public synchronized long sizeBytes() {
        return bytes;
    }

    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {}

    /** Waits for cursors and views. The records are kept for {@link #crash}. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        boolean interrupted = false;
        while (openViews > 0) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    private void checkOpen() {
        if (closed) throw new BackendClosedException();
    }
}
