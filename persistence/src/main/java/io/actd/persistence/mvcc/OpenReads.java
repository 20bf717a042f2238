package io.actd.persistence.mvcc;

import io.actd.persistence.environment.Clock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The revisions at which long reads are under way. A compaction leaves the rows below it alone until these reads have ended, but
 * no longer than {@link #MAX_WAIT_NANOS}: then it overtakes them. Thread-safe.
 */
final class OpenReads {
    /** A client that takes its answer more slowly than this must ask again. */
    static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A read that was not continued for this long counts as abandoned: compactions no longer wait for it. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** One read. */
    static final class OpenRead {
        private final long revision;
        private volatile boolean invalidated;
        private volatile long lastUsedNanos;

        private OpenRead(long revision, long now) {
            this.revision = revision;
            this.lastUsedNanos = now;
        }

        /** True if rows it needs may be gone. */
        boolean isInvalidated() {
            return invalidated;
        }
    }

    private final Clock clock;
    private final Set<OpenRead> reads = ConcurrentHashMap.newKeySet();

    OpenReads(Clock clock) {
        this.clock = clock;
    }

    /** To be called before the reader looks whether the revision is compacted. */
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

    /** Whether a compaction, accepted so long ago, may remove rows now. */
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
