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
    private static final int KEPT_HASHES = 10;
    static final int MAX_UNFINISHED = 100;

    private final BufferedBackend backend;
    private final Deque<PhysicalCompaction> unfinished = new ArrayDeque<>();
    private final Deque<HashResult> hashes = new ArrayDeque<>();

    CompactionQueue(BufferedBackend backend) {
        this.backend = backend;
    }

    synchronized void add(PhysicalCompaction compaction) {
        unfinished.addLast(compaction);
    }

    /** Removes the newest waiting compaction if too many wait; true if it did. */
    synchronized boolean dropLastIfFull() {
        return unfinished.size() >= MAX_UNFINISHED && unfinished.pollLast() != null;
    }

    /** The oldest unfinished one, once its acceptance, and so every row it may remove, is flushed. */
    @Nullable
    PhysicalCompaction due() {
        PhysicalCompaction oldest;
        synchronized (this) {
            oldest = unfinished.peekFirst();
        }
        if (oldest == null || flushedMark() < oldest.revision()) return null;
        return oldest;
    }

    private long flushedMark() {
        try (var view = backend.flushed();
                var rows = view.scan(Bucket.META, SCHEDULED, null)) {
            boolean found = rows.next() && Arrays.equals(rows.key(), SCHEDULED);
            return StoreLoader.marked(found ? rows.value() : null);
        }
    }

    /** Removes a finished compaction and keeps its hash, unless that is null. */
    synchronized void finished(PhysicalCompaction compaction, @Nullable HashResult hash) {
        unfinished.remove(compaction);
        if (hash == null) return;
        hashes.addLast(hash);
        if (hashes.size() > KEPT_HASHES) hashes.removeFirst();
    }

    synchronized Optional<HashResult> lastHash() {
        return Optional.ofNullable(hashes.peekLast());
    }

    synchronized Optional<HashResult> hashAt(long revision) {
        return hashes.stream().filter(h -> h.hashRevision() == revision).findFirst();
    }
}
