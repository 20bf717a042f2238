package io.actd.testkit.check;

import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies that leases live at least as long as promised, that an ended lease is never renewed, and that no pair has an ended
 * lease (spec L-2, L-4, L-5; faults L1, L3). {@link LeaseExpiryChecker} verifies that leases do not live too long.
 */
public final class LeaseChecker {
    private final double fastestClock;
    private final LeaseRevocations ends;
    private final List<Violation> violations = new ArrayList<>();

    private LeaseChecker(History history, double fastestClock) {
        this.fastestClock = fastestClock;
        this.ends = new LeaseRevocations(history);
    }

    /**
     * The violations found.
     *
     * @param fastestClock seconds that the fastest clock of a member counts in a true second
     */
    public static List<Violation> check(History history, List<LeaseHistory> stories, double fastestClock) {
        LeaseChecker checker = new LeaseChecker(history, fastestClock);
        stories.forEach(checker::check);
        return checker.violations;
    }

    private void check(LeaseHistory story) {
        long gone = ends.nanos(story);
        long sureNanos = (long) (story.ttlNanos() / fastestClock);
        for (Renewal renewal : story.renewals()) {
            if (renewal.callNanos() > gone)
                report(Rule.LEASE_STAYS_GONE, "gone at " + gone + ", renewed by " + renewal + ": " + story);
            else if (!story.revoked() && gone < renewal.callNanos() + sureNanos)
                report(Rule.LEASE_NOT_EARLY, "gone at " + gone + " after " + renewal + ": " + story);
        }
        for (KeyValue left : ends.leftBy(story)) report(Rule.LEASE_LEAVES_NOTHING, left + " is left by " + story);
    }

    private void report(Rule rule, String evidence) {
        violations.add(new Violation(rule, evidence));
    }
}
