package io.actd.persistence.mvcc;

import io.actd.persistence.environment.Clock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The revisions at which long reads are under way. A compaction leaves the rows below it alone until these reads have ended, but
 * no longer than {@link #PATIENCE_NANOS}: then it overtakes them. Thread-safe.
 */
final class OpenReads {
    /** A client that takes its answer more slowly than this must ask again. */
    static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A read that was not continued for this long counts as abandoned: compactions no longer wait for it. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** One read. */
    static final class OpenRead {
        private final long revision;
        private volatile boolean overtaken;
        private volatile long usedNanos;

        private OpenRead(long revision, long now) {
            this.revision = revision;
            this.usedNanos = now;
        }

        /** True if rows it needs may be gone. */
        boolean isOvertaken() {
            return overtaken;
        }
    }

    private final Clock clock;
    private final Set<OpenRead> reads = ConcurrentHashMap.newKeySet();

    OpenReads(Clock clock) {
        this.clock = clock;
    }

    /** To be called before the reader looks whether the revision is compacted. */
    OpenRead begin(long revision) {
        var read = new OpenRead(revision, clock.nanoTime());
        reads.add(read);
        return read;
    }

    void use(OpenRead read) {
        read.usedNanos = clock.nanoTime();
    }

    void end(OpenRead read) {
        reads.remove(read);
    }

    /** Whether a compaction, accepted so long ago, may remove rows now. */
    boolean letPass(long compactedRevision, long acceptedNanos) {
        long now = clock.nanoTime();
        boolean waited = now - acceptedNanos > PATIENCE_NANOS;
        for (var open = reads.iterator(); open.hasNext(); ) {
            var read = open.next();
            if (read.revision >= compactedRevision) continue;
            if (!waited && now - read.usedNanos <= IDLE_NANOS) return false;
            read.overtaken = true;
            open.remove();
        }
        return true;
    }

    long nanoTime() {
        return clock.nanoTime();
    }
}
