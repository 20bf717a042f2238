package io.actd.actors.lease;

import java.time.Duration;

/**
 * The lessor's intervals and timeouts.
 *
 * @param tick how often the lessor checks for expired leases (spec L-5)
 * @param electionTimeoutMillis added to every lease at a promotion (spec L-6)
 * @param checkpointMillis how often the remaining TTL is checkpointed, for leases with more than this left (spec L-7)
 * @param stallMillis a pause of the lessor longer than this makes it confirm its leadership again (spec L-13)
 * @param requestTimeoutMillis time after which a revocation is retried (spec L-5)
 */
public record LessorSettings(
        Duration tick, long electionTimeoutMillis, long checkpointMillis, long stallMillis, long requestTimeoutMillis) {
    private static final Duration TICK = Duration.ofMillis(500);

    /**
     * Derives the settings from the member's timeouts.
     *
     * @param checkpoints how often the remaining TTL of long leases is checkpointed; zero disables all checkpoints
     */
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
