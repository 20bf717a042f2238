package io.actd.testkit.check;

import io.actd.protocol.api.RangeRequest;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies that leases expire in time, from the view of clients, which observe only leader changes. No lease can expire
 * without a quorum, so it subtracts the longest period in which no write succeeded (spec L-5, L-6).
 */
public final class LeaseExpiryChecker {
    /**
     * The result of the check.
     *
     * @param violations one for each lease that outlived its deadline plus the longest outage
     * @param maxDelayNanos the largest delay of an expiry, not counting that outage and before any grace time
     * @param leaderChanges the number of leader changes during the lifetime of a lease whose expiry was observed
     */
    public record Result(List<Violation> violations, long maxDelayNanos, int leaderChanges) {}

    private final LeaseRevocations revocations;
    private final LeaderTerms terms;
    private final long electionNanos;
    private final long graceNanos;
    private final long endNanos;
    private final long[] writesDone; // ascending
    private final List<Violation> violations = new ArrayList<>();
    private final List<LeaderTerms.Lifetime> lifetimes = new ArrayList<>();
    private long maxDelayNanos;

    private LeaseExpiryChecker(History history, Duration election, Duration grace, long endNanos) {
        this.revocations = new LeaseRevocations(history);
        this.terms = new LeaderTerms(history.operations());
        this.electionNanos = election.toNanos();
        this.graceNanos = grace.toNanos();
        this.endNanos = endNanos;
        this.writesDone = history.operations().stream()
                .filter(operation -> operation.outcome() instanceof Operation.Success)
                .filter(operation -> !(operation.request() instanceof RangeRequest))
                .mapToLong(Operation::returnNanos)
                .sorted()
                .toArray();
    }

    /**
     * Checks all leases of a history.
     *
     * @param election the time that a new leader adds to a lease's full TTL
     * @param grace the time that a leader may take to revoke an expired lease
     * @param endNanos the end of the observation
     */
    public static Result check(
            History history, List<LeaseHistory> leases, Duration election, Duration grace, long endNanos) {
        LeaseExpiryChecker checker = new LeaseExpiryChecker(history, election, grace, endNanos);
        leases.forEach(checker::check);
        return new Result(checker.violations, checker.maxDelayNanos, checker.terms.changesWithin(checker.lifetimes));
    }

    private void check(LeaseHistory lease) {
        long goneNanos = revocations.goneNanos(lease);
        // Without a key, its expiry is invisible: "not found" only tells when its client asked.
        if (!revocations.hadKey(lease)) return;
        if (goneNanos != LeaseHistory.NEVER) lifetimes.add(new LeaderTerms.Lifetime(lease.grantedNanos(), goneNanos));
        long end = Math.min(goneNanos, endNanos);
        long deadline = terms.deadline(lease.dueNanos(), lease.ttlNanos() + electionNanos, graceNanos);
        long outageNanos = UnavailabilityDetector.longest(writesDone, deadline - graceNanos, end);
        maxDelayNanos = Math.max(maxDelayNanos, end - deadline + graceNanos - outageNanos);
        if (end - deadline > outageNanos) report(lease, end, deadline, outageNanos);
    }

    private void report(LeaseHistory lease, long end, long deadline, long outageNanos) {
        violations.add(new Violation(
                Rule.LEASE_NOT_LATE,
                "gone at %d, %d ms after its TTL, %d ms after its deadline, outage of %d ms: %s"
                        .formatted(
                                end,
                                (end - lease.dueNanos()) / 1_000_000,
                                (end - deadline) / 1_000_000,
                                outageNanos / 1_000_000,
                                lease)));
    }
}
