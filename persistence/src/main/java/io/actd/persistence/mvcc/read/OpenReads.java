package io.actd.persistence.mvcc.read;

import io.actd.persistence.environment.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the revisions of long-running reads. A compaction postpones its deletions until the reads below it have
 * finished, but for at most {@link #MAX_WAIT_NANOS}. After that it closes them. Thread-safe.
 */
public final class OpenReads {
    /** A client that consumes its response more slowly than this must retry. */
    static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A read that is idle for this long counts as abandoned, and compactions no longer wait for it. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Clock clock;
    private final Map<ReadTxn, Long> lastUsedNanos = new ConcurrentHashMap<>();

    public OpenReads(Clock clock) {
        this.clock = clock;
    }

    /** Must be called before the reader checks whether the revision is compacted. */
    void register(ReadTxn read) {
        lastUsedNanos.put(read, clock.nanoTime());
    }

    void touch(ReadTxn read) {
        lastUsedNanos.replace(read, clock.nanoTime());
    }

    void unregister(ReadTxn read) {
        lastUsedNanos.remove(read);
    }

    /** Returns whether a compaction may start deleting, and closes the reads that it no longer waits for. */
    public boolean tryStartCompaction(long compactedRevision, long acceptedNanos) {
        long now = clock.nanoTime();
        boolean waited = now - acceptedNanos > MAX_WAIT_NANOS;
        var below = new HashMap<>(lastUsedNanos);
        below.keySet().removeIf(read -> read.oldestRevision >= compactedRevision);
        if (!waited && below.values().stream().anyMatch(used -> now - used <= IDLE_TIMEOUT_NANOS)) return false;
        below.keySet().forEach(ReadTxn::close);
        return true;
    }
}
