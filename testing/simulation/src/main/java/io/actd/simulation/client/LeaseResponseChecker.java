package io.actd.simulation.client;

import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks all answers about a lease against what its holder already knows. Times are in true nanoseconds. */
final class LeaseResponseChecker {
    private static final long SECOND = 1_000_000_000L;

    /**
     * The largest allowed deviations.
     *
     * @param fastestClock seconds that the fastest clock counts in a true second
     * @param slowestClock seconds that the slowest clock counts in a true second
     * @param electionTimeoutNanos time that a change of leader adds to a lease's life (spec L-6)
     * @param checkpointNanos time between two checkpoints of the remaining life (spec L-7)
     */
    record Limits(double fastestClock, double slowestClock, long electionTimeoutNanos, long checkpointNanos) {
        /**
         * By how much the recorded life may exceed the life that a settled leader tells. The leader records only at intervals,
         * does not record a life that ends before the next checkpoint, rounds up, and its commands take a moment.
         */
        long checkpointLagNanos() {
            return 2 * checkpointNanos + TICK_NANOS + SECOND + COMMIT_DELAY_NANOS;
        }

        /** After this undisturbed time a leader has recorded the remaining life of each lease. */
        long settledNanos() {
            return 2 * checkpointNanos + 2 * TICK_NANOS;
        }
    }

    private static final long GRACE_NANOS = SECOND;
    private static final long TICK_NANOS = 500_000_000L;
    private static final long COMMIT_DELAY_NANOS = 500_000_000L;

    /** An answer with the remaining life. */
    private record TtlSample(long seconds, long callNanos, long returnNanos) {}

    /** The longest life that any later answer may tell, unless the lease is renewed. */
    private record Bound(long remainingNanos, long sinceNanos) {}

    private final long id;
    private final String key;
    private final long ttlNanos;
    private final Limits limits;
    private final List<Renewal> renewals = new ArrayList<>();
    private long lastTriedNanos;
    private @Nullable TtlSample lastSample; // the last one since it was renewed
    private @Nullable Bound bound; // the lowest since it was renewed
    private boolean revoked;
    private long goneNanos = LeaseHistory.NEVER; // when an answer first said so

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

    /** The client revokes the lease: from now on it may be gone at any time. */
    void onRevokeSent() {
        revoked = true;
    }

    /** A keep-alive has renewed the lease. Returns the broken promise; empty if there is none. */
    String checkRenewed(long callNanos, long returnNanos) {
        if (isGone()) return "LEASE_STAYS_GONE renewed at " + returnNanos + ": " + this;
        renewals.add(new Renewal(callNanos, returnNanos));
        onRenewalAttempt(returnNanos);
        return "";
    }

    /** A keep-alive of unknown outcome may have renewed the lease until that time. */
    void onRenewalAttempt(long untilNanos) {
        lastTriedNanos = Math.max(lastTriedNanos, untilNanos);
        lastSample = null;
        bound = null;
    }

    /** An answer said that the lease is gone. Returns the broken promise; empty if there is none (spec L-2). */
    String checkGone(long returnNanos) {
        goneNanos = Math.min(goneNanos, returnNanos);
        boolean early = !revoked && returnNanos < lastRenewal().callNanos() + ttlNanos / limits.fastestClock();
        return early ? "LEASE_NOT_EARLY gone at " + returnNanos + ": " + this : "";
    }

    /**
     * An answer said that the lease is alive. Returns the broken promise; empty if there is none (spec L-5, L-6).
     *
     * @param stableSince time since which the same leader has led without faults
     */
    String checkAlive(long callNanos, long stableSince) {
        if (isGone()) return "LEASE_STAYS_GONE alive at " + callNanos + ": " + this;
        boolean late = callNanos > latestExpiryNanos(stableSince);
        return late ? "LEASE_NOT_LATE alive at " + callNanos + ", calm since " + stableSince + ": " + this : "";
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
     * An answer told the remaining life. Returns the broken promise; empty if there is none (spec L-7, L-16).
     *
     * @param stableSince as above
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

    /** Whether the remaining life has not fallen as it should since the same leader's last answer. */
    private boolean isTtlStuck(TtlSample sample, long stableSince) {
        if (lastSample == null || lastSample.callNanos() < stableSince || sample.seconds() == 0) return false;
        double elapsedNanos = (sample.callNanos() - lastSample.returnNanos()) * limits.slowestClock();
        return (sample.seconds() - lastSample.seconds() - 1) * SECOND + elapsedNanos > COMMIT_DELAY_NANOS;
    }

    /** Lowers the bound: a later leader may give at most the life that is recorded now, plus an election timeout. */
    private void lowerBound(TtlSample sample) {
        long maxNanos = (sample.seconds() + 1) * SECOND + limits.checkpointLagNanos() + limits.electionTimeoutNanos();
        if (bound == null || maxNanos < bound.remainingNanos()) bound = new Bound(maxNanos, sample.returnNanos());
    }

    private Renewal lastRenewal() {
        return renewals.getLast();
    }

    LeaseHistory history() {
        return new LeaseHistory(id, key, ttlNanos, renewals, revoked, lastTriedNanos, goneNanos, LeaseHistory.NEVER);
    }

    @Override
    public String toString() {
        return history().toString();
    }
}
