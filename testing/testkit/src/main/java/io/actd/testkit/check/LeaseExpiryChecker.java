package io.actd.testkit.check;

import java.time.Duration;

/**
 * Verifies on real processes that a lease which is no longer renewed expires in time (spec L-5, L-6). A client asks the
 * leader for the remaining TTL again and again, and passes each response that shows the lease to {@link #check}. Not
 * thread-safe.
 *
 * <p>The verdict does not depend on the speed of the machine. Each leader sets its own deadline with the TTL that it
 * reports, so elections and restarts need no allowance. After the deadline, the checker counts <i>rounds</i> instead of
 * time. A round is a pause, an acknowledged write and another response. A cluster that is stalled completes no round,
 * and a long wait for a response moves the deadline, because a pause of the leader does not count against a lease.
 */
public final class LeaseExpiryChecker {
    /** The minimum time between a response and the next request. */
    public static final Duration PAUSE = Duration.ofMillis(100);

    /** These take at least a second. The leader looks for expired leases twice in that time. */
    static final int MAX_ROUNDS = 10;

    /** The leader can take a longer time between two responses for a pause of its process. */
    private static final Duration MAX_GAP = Duration.ofMillis(500);

    private final Duration maxTtl;
    private final Duration unknownRenewals;

    private long term;
    private long deadlineNanos = LeaseHistory.NEVER;
    private long lastReturnNanos;
    private int rounds;

    /**
     * Creates the checker of one lease.
     *
     * @param unknownKeepAlives the number of keep-alives without a response, each of which may still renew the lease
     */
    public LeaseExpiryChecker(Duration ttl, Duration electionTimeout, int unknownKeepAlives) {
        this.maxTtl = ttl.plus(electionTimeout);
        this.unknownRenewals = ttl.multipliedBy(unknownKeepAlives);
    }

    /**
     * Returns whether the deadline has passed at this time, so that the client should write before its next request.
     */
    public boolean isOverdue(long nanos) {
        return nanos > deadlineNanos;
    }

    /** Returns the number of rounds for which the lease has outlived the deadline of the last leader. */
    public int rounds() {
        return rounds;
    }

    /**
     * Checks a response that shows the lease. Returns the violation, or an empty string.
     *
     * @param remainingSeconds the reported TTL, which is rounded down
     * @param endsRound whether a write that began after the deadline was acknowledged since the previous response
     */
    public String check(long raftTerm, long remainingSeconds, long returnNanos, boolean endsRound) {
        if (remainingSeconds > maxTtl.toSeconds()) {
            return "LEASE_TRUE_TTL " + remainingSeconds + " s remain, but the maximum is " + maxTtl;
        }
        if (raftTerm != term) {
            // This response sets no deadline, because it may have the TTL of the previous leader.
            term = raftTerm;
            deadlineNanos = LeaseHistory.NEVER;
            rounds = 0;
            return "";
        }
        long gapNanos = returnNanos - lastReturnNanos;
        if (deadlineNanos != LeaseHistory.NEVER && gapNanos > MAX_GAP.toNanos()) deadlineNanos += gapNanos;
        lastReturnNanos = returnNanos;
        long maxRemainingNanos =
                unknownRenewals.plusSeconds(remainingSeconds + 1).toNanos();
        deadlineNanos = Math.min(deadlineNanos, returnNanos + maxRemainingNanos);
        if (endsRound) rounds++;
        return rounds > MAX_ROUNDS
                ? "LEASE_NOT_LATE alive " + rounds + " rounds after its deadline in term " + term
                : "";
    }
}
