package io.actd.extensions.quota;

import io.actd.persistence.environment.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Remembers which revisions were written in the last minute. The key index has the revisions of each key, so this is
 * enough to compute the write rate of any prefix. Thread-safe; a write takes the lock at most once per second.
 */
final class RecentWrites {
    private static final int WINDOW_SECONDS = 60;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The revisions above {@code afterRevision} were written in the last {@code seconds}. */
    record Window(long afterRevision, double seconds) {}

    /** The write that followed this revision happened at this time. */
    private record Sample(long revision, long nanos) {}

    private final Clock clock;
    /** At least a second apart, oldest first. */
    private final Deque<Sample> samples = new ArrayDeque<>();
    // Writer only.
    private long nextSampleNanos;
    private long revision;

    RecentWrites(Clock clock, long revision) {
        this.revision = revision;
        this.clock = clock;
        this.nextSampleNanos = clock.nanoTime();
    }

    /** Records the revision of the store after a command. Writer thread only. */
    void advanceTo(long newRevision) {
        if (newRevision == revision) return;
        long previousRevision = revision;
        revision = newRevision;
        long now = clock.nanoTime();
        if (now - nextSampleNanos < 0) return;
        nextSampleNanos = now + SECOND_NANOS;
        synchronized (this) {
            if (samples.size() > WINDOW_SECONDS) samples.removeFirst();
            samples.addLast(new Sample(previousRevision, now));
        }
    }

    /** Returns the last minute, or the part of it whose writes are not compacted. */
    synchronized Window window(long compactedRevision) {
        long now = clock.nanoTime();
        boolean shortened = false;
        for (var sample : samples) {
            double seconds = (double) (now - sample.nanos) / SECOND_NANOS;
            if (seconds > WINDOW_SECONDS) continue;
            if (sample.revision >= compactedRevision) {
                return new Window(sample.revision, shortened ? Math.max(1, seconds) : WINDOW_SECONDS);
            }
            shortened = true;
        }
        return new Window(Long.MAX_VALUE, WINDOW_SECONDS);
    }
}
