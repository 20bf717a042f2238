package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Accepted compactions that are still to be carried out, one after another, and the hashes that finished ones have left (spec
 * FM-76). Any thread.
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

    /** Removes the newest waiting compaction if too many wait; true if it did. */
    synchronized boolean dropLastIfFull() {
        return pending.size() >= MAX_PENDING && pending.pollLast() != null;
    }

    /** The oldest unfinished one, once its acceptance, and so every row it may remove, is flushed. */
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
        try (var view = backend.flushedView();
                var records = view.scan(Bucket.META, SCHEDULED, null)) {
            boolean found = records.next() && Arrays.equals(records.key(), SCHEDULED);
            return StoreLoader.decodeRevision(found ? records.value() : null);
        }
    }

    /** Removes a finished compaction and keeps its hash, unless that is null. */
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
