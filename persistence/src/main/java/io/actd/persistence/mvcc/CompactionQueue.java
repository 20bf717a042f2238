package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The accepted compactions whose physical part is still pending, in order, and the hashes of recently finished ones
 * (spec FM-76). Thread-safe.
 */
final class CompactionQueue {
    static final byte[] SCHEDULED = "scheduledCompactRev".getBytes(StandardCharsets.US_ASCII);
    static final byte[] FINISHED = "finishedCompactRev".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_RETAINED_HASHES = 10;
    static final int MAX_PENDING = 100;

    private final BufferedBackend backend;
    private final Deque<PhysicalCompaction> pending = new ArrayDeque<>();
    private final Deque<HashResult> hashes = new ArrayDeque<>();

    CompactionQueue(BufferedBackend backend) {
        this.backend = backend;
    }

    synchronized void add(PhysicalCompaction compaction) {
        pending.addLast(compaction);
    }

    /** Removes the newest pending compaction if the queue is full, and returns whether it did. */
    synchronized boolean dropLastIfFull() {
        return pending.size() >= MAX_PENDING && pending.pollLast() != null;
    }

    /**
     * Returns the oldest pending compaction if its scheduling record is flushed, and thus every record that it may
     * delete.
     */
    @Nullable
    PhysicalCompaction nextRunnable() {
        PhysicalCompaction oldest;
        synchronized (this) {
            oldest = pending.peekFirst();
        }
        if (oldest == null || flushedScheduledRevision() < oldest.revision()) return null;
        return oldest;
    }

    private long flushedScheduledRevision() {
        try (var view = backend.flushedView()) {
            return StoreLoader.decodeRevision(view.get(Bucket.META, SCHEDULED));
        }
    }

    /** Removes a finished compaction and retains its hash, unless that is null. */
    synchronized void onFinished(PhysicalCompaction compaction, @Nullable HashResult hash) {
        pending.remove(compaction);
        if (hash == null) return;
        hashes.addLast(hash);
        if (hashes.size() > MAX_RETAINED_HASHES) hashes.removeFirst();
    }

    synchronized Optional<HashResult> lastHash() {
        return Optional.ofNullable(hashes.peekLast());
    }

    synchronized Optional<HashResult> hashAt(long revision) {
        return hashes.stream().filter(h -> h.hashRevision() == revision).findFirst();
    }
}
