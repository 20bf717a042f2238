package io.actd.simulation.client;

import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks each response about a lease against what its client already knows. Times are in nanoseconds of the
 * simulation's clock, which does not drift.
 */
final class LeaseResponseChecker {
    private static final long SECOND = 1_000_000_000L;

    /**
     * The tolerances of the checks.
     *
     * @param fastestClock the rate of the fastest member clock; 1 is exact
     * @param slowestClock the rate of the slowest member clock
     * @param electionTimeoutNanos the time that a leader change adds to the remaining TTL (spec L-6)
     * @param checkpointNanos the interval between two checkpoints of the remaining TTL (spec L-7)
     */
    record Limits(double fastestClock, double slowestClock, long electionTimeoutNanos, long checkpointNanos) {
        /**
         * Returns by how much the checkpointed TTL may exceed the TTL that a stable leader reports. The leader
         * checkpoints only at intervals, skips leases that expire before the next checkpoint, and rounds up; its
         * proposals take time to commit.
         */
        long checkpointLagNanos() {
            return 2 * checkpointNanos + TICK_NANOS + SECOND + COMMIT_DELAY_NANOS;
        }

        /** Returns the stable time after which a leader has checkpointed the remaining TTL of every lease. */
        long settledNanos() {
            return 2 * checkpointNanos + 2 * TICK_NANOS;
        }
    }

    private static final long GRACE_NANOS = SECOND;
    private static final long TICK_NANOS = 500_000_000L;
    private static final long COMMIT_DELAY_NANOS = 500_000_000L;

    /** A TimeToLive response. */
    private record TtlSample(long seconds, long callNanos, long returnNanos) {}

    /** The maximum remaining TTL that any later response may report, unless the lease is renewed. */
    private record Bound(long remainingNanos, long sinceNanos) {}

    private final long id;
    private final String key;
    private final long ttlNanos;
    private final Limits limits;
    private final List<Renewal> renewals = new ArrayList<>();
    private long lastTriedNanos;
    private @Nullable TtlSample lastSample; // since the last renewal
    private @Nullable Bound bound; // the lowest since the last renewal
    private boolean revoked;
    private long goneNanos = LeaseHistory.NEVER; // when a response first reported it

    LeaseResponseChecker(long id, String key, long ttlSeconds, Limits limits, long callNanos, long returnNanos) {
        this.id = id;
        this.key = key;
        this.ttlNanos = ttlSeconds * SECOND;
        this.limits = limits;
        renewals.add(new Renewal(callNanos, returnNanos));
        lastTriedNanos = returnNanos;
    }

    long id() {
        return id;
    }

    /** A key that is attached to the lease and that no other client uses. */
    String key() {
        return key;
    }

    long ttlNanos() {
        return ttlNanos;
    }

    boolean isGone() {
        return goneNanos != LeaseHistory.NEVER;
    }

    /** Records that the client revokes the lease: from now on it may be gone at any time. */
    void onRevokeSent() {
        revoked = true;
    }

    /** Checks a successful keep-alive. Returns the violation; empty if there is none. */
    String checkRenewed(long callNanos, long returnNanos) {
        if (isGone()) return "LEASE_STAYS_GONE renewed at " + returnNanos + ": " + this;
        renewals.add(new Renewal(callNanos, returnNanos));
        onRenewalAttempt(returnNanos);
        return "";
    }

    /** Records a keep-alive that may have renewed the lease at any time up to {@code untilNanos}. */
    void onRenewalAttempt(long untilNanos) {
        lastTriedNanos = Math.max(lastTriedNanos, untilNanos);
        lastSample = null;
        bound = null;
    }

    /** Checks a response that reports the lease as gone. Returns the violation; empty if there is none (spec L-2). */
    String checkGone(long returnNanos) {
        goneNanos = Math.min(goneNanos, returnNanos);
        boolean early = !revoked && returnNanos < lastRenewal().callNanos() + ttlNanos / limits.fastestClock();
        return early ? "LEASE_NOT_EARLY gone at " + returnNanos + ": " + this : "";
    }

    /**
     * Checks a response that reports the lease as alive. Returns the violation; empty if there is none (spec L-5, L-6).
     *
     * @param stableSince the time since which the same leader has led without faults
     */
    String checkAlive(long callNanos, long stableSince) {
        if (isGone()) return "LEASE_STAYS_GONE alive at " + callNanos + ": " + this;
        boolean late = callNanos > latestExpiryNanos(stableSince);
        return late ? "LEASE_NOT_LATE alive at " + callNanos + ", stable since " + stableSince + ": " + this : "";
    }

    private double latestExpiryNanos(long stableSince) {
        double end = Math.max(lastTriedNanos, stableSince) + maxRealNanos(ttlNanos + limits.electionTimeoutNanos());
        if (bound == null) return end;
        return Math.min(end, Math.max(bound.sinceNanos(), stableSince) + maxRealNanos(bound.remainingNanos()));
    }

    private double maxRealNanos(long remainingNanos) {
        return (remainingNanos + GRACE_NANOS) / limits.slowestClock();
    }

    /**
     * Checks a reported remaining TTL. Returns the violation; empty if there is none (spec L-7, L-16).
     *
     * @param stableSince the time since which the same leader has led without faults
     */
    String checkRemainingTtl(long seconds, long callNanos, long returnNanos, long stableSince) {
        var sample = new TtlSample(seconds, callNanos, returnNanos);
        double minNanos = ttlNanos - (returnNanos - lastRenewal().callNanos()) * limits.fastestClock();
        boolean fits = seconds * SECOND <= ttlNanos + limits.electionTimeoutNanos()
                && (revoked || (seconds + 1) * SECOND > minNanos);
        if (!fits) return "LEASE_TRUE_TTL " + sample + ": " + this;
        if (callNanos <= lastTriedNanos) return "";
        boolean grew = (bound != null && seconds * SECOND > bound.remainingNanos()) || isTtlStuck(sample, stableSince);
        if (grew) return "LEASE_NEVER_GROWS " + sample + " after " + lastSample + ", " + bound + ": " + this;
        lastSample = sample;
        if (callNanos > stableSince + limits.settledNanos()) lowerBound(sample);
        return "";
    }

    /** Returns whether the remaining TTL has decreased too little since the same leader's last response. */
    private boolean isTtlStuck(TtlSample sample, long stableSince) {
        if (lastSample == null || lastSample.callNanos() < stableSince || sample.seconds() == 0) return false;
        double elapsedNanos = (sample.callNanos() - lastSample.returnNanos()) * limits.slowestClock();
        return (sample.seconds() - lastSample.seconds() - 1) * SECOND + elapsedNanos > COMMIT_DELAY_NANOS;
    }

    /** A later leader may grant at most the TTL that is checkpointed now, plus an election timeout. */
    private void lowerBound(TtlSample sample) {
        long maxNanos = (sample.seconds() + 1) * SECOND + limits.checkpointLagNanos() + limits.electionTimeoutNanos();
        if (bound == null || maxNanos < bound.remainingNanos()) bound = new Bound(maxNanos, sample.returnNanos());
    }

    private Renewal lastRenewal() {
        return renewals.getLast();
    }

    LeaseHistory history() {
        return new LeaseHistory(id, key, ttlNanos, renewals, revoked, goneNanos, LeaseHistory.NEVER);
    }

    @Override
    public String toString() {
        return history().toString();
    }
}
