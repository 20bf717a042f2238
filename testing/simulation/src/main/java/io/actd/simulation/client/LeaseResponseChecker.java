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
        long behindNanos() {
            return 2 * checkpointNanos + TICK_NANOS + SECOND + MOMENT_NANOS;
        }

        /** After this undisturbed time a leader has recorded the remaining life of each lease. */
        long settledNanos() {
            return 2 * checkpointNanos + 2 * TICK_NANOS;
        }
    }

    private static final long ALLOWANCE_NANOS = SECOND;
    private static final long TICK_NANOS = 500_000_000L;
    private static final long MOMENT_NANOS = 500_000_000L;

    /** An answer with the remaining life. */
    private record Reading(long seconds, long callNanos, long returnNanos) {}

    /** The longest life that any later answer may tell, unless the lease is renewed. */
    private record Bound(long lifeNanos, long sinceNanos) {}

    private final long id;
    private final String key;
    private final long ttlNanos;
    private final Limits limits;
    private final List<Renewal> renewals = new ArrayList<>();
    private long lastTriedNanos;
    private @Nullable Reading reading; // the last one since it was renewed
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
    void revoke() {
        revoked = true;
    }

    /** A keep-alive has renewed the lease. Returns the broken promise; empty if there is none. */
    String renewed(long callNanos, long returnNanos) {
        if (isGone()) return "LEASE_STAYS_GONE renewed at " + returnNanos + ": " + this;
        renewals.add(new Renewal(callNanos, returnNanos));
        tried(returnNanos);
        return "";
    }

    /** A keep-alive of unknown outcome may have renewed the lease until that time. */
    void tried(long untilNanos) {
        lastTriedNanos = Math.max(lastTriedNanos, untilNanos);
        reading = null;
        bound = null;
    }

    /** An answer said that the lease is gone. Returns the broken promise; empty if there is none (spec L-2). */
    String seenGone(long returnNanos) {
        goneNanos = Math.min(goneNanos, returnNanos);
        boolean early = !revoked && returnNanos < last().callNanos() + ttlNanos / limits.fastestClock();
        return early ? "LEASE_NOT_EARLY gone at " + returnNanos + ": " + this : "";
    }

    /**
     * An answer said that the lease is alive. Returns the broken promise; empty if there is none (spec L-5, L-6).
     *
     * @param calmSince time since which the same leader has led without faults
     */
    String seenAlive(long callNanos, long calmSince) {
        if (isGone()) return "LEASE_STAYS_GONE alive at " + callNanos + ": " + this;
        boolean late = callNanos > latestEnd(calmSince);
        return late ? "LEASE_NOT_LATE alive at " + callNanos + ", calm since " + calmSince + ": " + this : "";
    }

    private double latestEnd(long calmSince) {
        double end = Math.max(lastTriedNanos, calmSince) + atMost(ttlNanos + limits.electionTimeoutNanos());
        if (bound == null) return end;
        return Math.min(end, Math.max(bound.sinceNanos(), calmSince) + atMost(bound.lifeNanos()));
    }

    private double atMost(long lifeNanos) {
        return (lifeNanos + ALLOWANCE_NANOS) / limits.slowestClock();
    }

    /**
     * An answer told the remaining life. Returns the broken promise; empty if there is none (spec L-7, L-16).
     *
     * @param calmSince as above
     */
    String remaining(long seconds, long callNanos, long returnNanos, long calmSince) {
        var now = new Reading(seconds, callNanos, returnNanos);
        double least = ttlNanos - (returnNanos - last().callNanos()) * limits.fastestClock();
        boolean fits = seconds * SECOND <= ttlNanos + limits.electionTimeoutNanos()
                && (revoked || (seconds + 1) * SECOND > least);
        if (!fits) return "LEASE_TRUE_TTL " + now + ": " + this;
        if (callNanos <= lastTriedNanos) return "";
        boolean grew = (bound != null && seconds * SECOND > bound.lifeNanos()) || standsStill(now, calmSince);
        if (grew) return "LEASE_NEVER_GROWS " + now + " after " + reading + ", " + bound + ": " + this;
        reading = now;
        if (callNanos > calmSince + limits.settledNanos()) lower(now);
        return "";
    }

    /** Whether the remaining life has not fallen as it should since the same leader's last answer. */
    private boolean standsStill(Reading now, long calmSince) {
        if (reading == null || reading.callNanos() < calmSince || now.seconds() == 0) return false;
        double gone = (now.callNanos() - reading.returnNanos()) * limits.slowestClock();
        return (now.seconds() - reading.seconds() - 1) * SECOND + gone > MOMENT_NANOS;
    }

    /** Lowers the bound: a later leader may give at most the life that is recorded now, plus an election timeout. */
    private void lower(Reading now) {
        long most = (now.seconds() + 1) * SECOND + limits.behindNanos() + limits.electionTimeoutNanos();
        if (bound == null || most < bound.lifeNanos()) bound = new Bound(most, now.returnNanos());
    }

    private Renewal last() {
        return renewals.getLast();
    }

    LeaseHistory story() {
        return new LeaseHistory(id, key, ttlNanos, renewals, revoked, lastTriedNanos, goneNanos, LeaseHistory.NEVER);
    }

    @Override
    public String toString() {
        return story().toString();
    }
}
