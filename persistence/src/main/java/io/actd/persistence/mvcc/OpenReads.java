package io.actd.persistence.mvcc;

import io.actd.persistence.environment.Clock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the revisions of long-running reads. A compaction postpones its deletions until the reads below it have
 * finished, but for at most {@link #MAX_WAIT_NANOS}. After that it invalidates them. Thread-safe.
 */
final class OpenReads {
    /** A client that consumes its response more slowly than this must retry. */
    static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A read that is idle for this long counts as abandoned, and compactions no longer wait for it. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A registered read. */
    static final class OpenRead {
        private final long revision;
        private volatile boolean invalidated;
        private volatile long lastUsedNanos;

        private OpenRead(long revision, long now) {
            this.revision = revision;
            this.lastUsedNanos = now;
        }

        /** Returns true if records that the read needs may have been deleted. */
        boolean isInvalidated() {
            return invalidated;
        }
    }

    private final Clock clock;
    private final Set<OpenRead> reads = ConcurrentHashMap.newKeySet();

    OpenReads(Clock clock) {
        this.clock = clock;
    }

    /** Must be called before the reader checks whether the revision is compacted. */
    OpenRead register(long revision) {
        var read = new OpenRead(revision, clock.nanoTime());
        reads.add(read);
        return read;
    }

    void touch(OpenRead read) {
        read.lastUsedNanos = clock.nanoTime();
    }

    void unregister(OpenRead read) {
        reads.remove(read);
    }

    /** Returns whether a compaction may start deleting, and invalidates the reads that it no longer waits for. */
    boolean tryStartCompaction(long compactedRevision, long acceptedNanos) {
        long now = clock.nanoTime();
        boolean waited = now - acceptedNanos > MAX_WAIT_NANOS;
        for (var open = reads.iterator(); open.hasNext(); ) {
            var read = open.next();
            if (read.revision >= compactedRevision) continue;
            if (!waited && now - read.lastUsedNanos <= IDLE_TIMEOUT_NANOS) return false;
            read.invalidated = true;
            open.remove();
        }
        return true;
    }

    long nanoTime() {
        return clock.nanoTime();
    }
}
