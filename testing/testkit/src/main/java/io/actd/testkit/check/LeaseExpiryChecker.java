package io.actd.testkit.check;

import io.actd.protocol.api.RangeRequest;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies that leases end in time, from the view of clients, which see only changes of leader. Without a majority no lease can
 * end, so it subtracts the longest time in which the cluster answered no write (spec L-5, L-6).
 */
public final class LeaseExpiryChecker {
    /**
     * @param violations one for each lease that ended later than its deadline plus the longest silence
     * @param maxDelayNanos largest delay of a lease, without that silence and the grace time
     * @param leaderChanges number of leader changes during the life of a lease whose end was seen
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
     * @param election time that a new leader adds to a lease's full life
     * @param grace time that a leader may take to end an expired lease
     * @param endNanos end of the observation
     */
    public static Result check(
            History history, List<LeaseHistory> leases, Duration election, Duration grace, long endNanos) {
        LeaseExpiryChecker checker = new LeaseExpiryChecker(history, election, grace, endNanos);
        leases.forEach(checker::check);
        return new Result(checker.violations, checker.maxDelayNanos, checker.terms.changesWithin(checker.lifetimes));
    }

    private void check(LeaseHistory lease) {
        long goneNanos = revocations.goneNanos(lease);
        if (goneNanos == LeaseHistory.NEVER && !revocations.hadKey(lease))
            return; // without a key, its end is not visible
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
                "ended at %d, %d ms after its time, %d ms after it was owed, silence of %d ms: %s"
                        .formatted(
                                end,
                                (end - lease.dueNanos()) / 1_000_000,
                                (end - deadline) / 1_000_000,
                                outageNanos / 1_000_000,
                                lease)));
    }
}
