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
     * @param worstNanos largest delay of a lease, without that silence and the grace time
     * @param changesOfLeader number of leader changes during the life of a lease whose end was seen
     */
    public record Result(List<Violation> violations, long worstNanos, int changesOfLeader) {}

    private final LeaseRevocations ends;
    private final LeaderTerms reigns;
    private final long electionNanos;
    private final long graceNanos;
    private final long endNanos;
    private final long[] writesDone; // ascending
    private final List<Violation> violations = new ArrayList<>();
    private final List<LeaderTerms.Life> lives = new ArrayList<>();
    private long worstNanos;

    private LeaseExpiryChecker(History history, Duration election, Duration grace, long endNanos) {
        this.ends = new LeaseRevocations(history);
        this.reigns = new LeaderTerms(history.operations());
        this.electionNanos = election.toNanos();
        this.graceNanos = grace.toNanos();
        this.endNanos = endNanos;
        this.writesDone = history.operations().stream()
                .filter(operation -> operation.outcome() instanceof Operation.Answered)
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
            History history, List<LeaseHistory> stories, Duration election, Duration grace, long endNanos) {
        LeaseExpiryChecker checker = new LeaseExpiryChecker(history, election, grace, endNanos);
        stories.forEach(checker::check);
        return new Result(checker.violations, checker.worstNanos, checker.reigns.changesWithin(checker.lives));
    }

    private void check(LeaseHistory story) {
        long ended = ends.nanos(story);
        if (ended == LeaseHistory.NEVER && !ends.hadKey(story)) return; // without a key, its end is not visible
        if (ended != LeaseHistory.NEVER) lives.add(new LeaderTerms.Life(story.grantedNanos(), ended));
        long end = Math.min(ended, endNanos);
        long deadline = reigns.deadline(story.dueNanos(), story.ttlNanos() + electionNanos, graceNanos);
        long silence = UnavailabilityDetector.longest(writesDone, deadline - graceNanos, end);
        worstNanos = Math.max(worstNanos, end - deadline + graceNanos - silence);
        if (end - deadline > silence) report(story, end, deadline, silence);
    }

    private void report(LeaseHistory story, long end, long deadline, long silence) {
        violations.add(new Violation(
                Rule.LEASE_NOT_LATE,
                "ended at %d, %d ms after its time, %d ms after it was owed, silence of %d ms: %s"
                        .formatted(
                                end,
                                (end - story.dueNanos()) / 1_000_000,
                                (end - deadline) / 1_000_000,
                                silence / 1_000_000,
                                story)));
    }
}
