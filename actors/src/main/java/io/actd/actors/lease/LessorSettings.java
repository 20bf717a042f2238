package io.actd.actors.lease;

import java.time.Duration;

/**
 * Periods of the lessor.
 *
 * @param tick how often the lessor looks for expired leases (spec L-5)
 * @param electionTimeoutMillis added to every lease at a promotion (spec L-6)
 * @param checkpointMillis how often the remaining life of leases with more than that left is recorded (spec L-7)
 * @param stallMillis silence after which leadership is confirmed again (spec L-13)
 * @param requestTimeoutMillis time after which a revocation is tried again (spec L-5)
 */
public record LessorSettings(
        Duration tick, long electionTimeoutMillis, long checkpointMillis, long stallMillis, long requestTimeoutMillis) {
    private static final Duration TICK = Duration.ofMillis(500);

    /** @param checkpoints how often the remaining life of long leases is recorded; 0: never */
    public static LessorSettings of(Duration electionTimeout, Duration checkpoints, Duration requestTimeout) {
        long election = electionTimeout.toMillis();
        return new LessorSettings(
                TICK,
                election,
                checkpoints.isZero() ? Long.MAX_VALUE : checkpoints.toMillis(),
                Math.max(election, 2 * TICK.toMillis()),
                requestTimeout.toMillis());
    }
}
