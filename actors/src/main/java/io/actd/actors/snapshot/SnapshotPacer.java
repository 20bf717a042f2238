package io.actd.actors.snapshot;

import java.time.Duration;

/**
 * Limits the rate of a leader's snapshot transfers while they delay its clients. The signal is the commit latency: the
 * time from appending an entry until it is applied. That includes the WAL sync, the round trip to the followers, and
 * any wait for a processor.
 *
 * <p>A commit is slow if it takes 50 ms more than twice the usual time. Each slow commit at least doubles the interval
 * between two chunks, and the interval halves every 250 ms. A transfer thus runs at full speed unless slow commits keep
 * occurring. It never falls below a minimum rate, so that it always finishes. Thread-safe.
 */
final class SnapshotPacer {
    private static final long MIN_BYTES_PER_SECOND = 24 << 20;
    private static final long TOLERANCE_NANOS = Duration.ofMillis(50).toNanos();
    private static final double HALF_LIFE_NANOS = 250e6;

    /** The interval from which the first slow commit starts, as a fraction of the longest. */
    private static final double FIRST_FRACTION = 1.0 / 32;

    /** The weight of one commit in the usual latency. */
    private static final double SMOOTHING = 1.0 / 16;

    private final double maxIntervalNanos;

    /** The moving average of the latency that transfers have not caused; negative before the first commit. */
    private double usualNanos = -1;

    /** The interval at {@link #slowedNanos}, as a fraction of the longest. */
    private double fraction;

    private long slowedNanos;

    SnapshotPacer(int chunkBytes) {
        this.maxIntervalNanos = 1e9 * chunkBytes / MIN_BYTES_PER_SECOND;
    }

    /** Records the latency of a commit that has just been applied. */
    synchronized void onCommit(long latencyNanos, boolean duringTransfer, long nowNanos) {
        if (usualNanos < 0) usualNanos = (double) latencyNanos;
        double slowNanos = 2 * usualNanos + TOLERANCE_NANOS;
        double current = fractionAt(nowNanos);
        // If commits are slow even near the minimum rate, the cause is something else.
        if (!duringTransfer || current > 0.5) usualNanos += SMOOTHING * (latencyNanos - usualNanos);
        if (!duringTransfer || latencyNanos < slowNanos) return;
        fraction = Math.min(1, Math.max(current, FIRST_FRACTION) * (1 + latencyNanos / slowNanos));
        slowedNanos = nowNanos;
    }

    /** Returns the time that must pass between the starts of two chunks of one transfer, in nanoseconds. */
    synchronized long intervalNanos(long nowNanos) {
        return (long) (maxIntervalNanos * fractionAt(nowNanos));
    }

    private double fractionAt(long nowNanos) {
        return fraction * StrictMath.pow(0.5, Math.max(0, nowNanos - slowedNanos) / HALF_LIFE_NANOS);
    }
}
