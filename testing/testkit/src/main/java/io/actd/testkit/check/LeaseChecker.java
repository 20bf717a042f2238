package io.actd.testkit.check;

import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies that leases live for at least their TTL, that a lease which is gone is never renewed, and that no key is
 * attached to such a lease (spec L-2, L-4, L-5; track record L1, L3). {@link LeaseExpiryChecker} verifies that leases
 * do not live too long.
 */
public final class LeaseChecker {
    private final double fastestClock;
    private final LeaseRevocations revocations;
    private final List<Violation> violations = new ArrayList<>();

    private LeaseChecker(History history, double fastestClock) {
        this.fastestClock = fastestClock;
        this.revocations = new LeaseRevocations(history);
    }

    /**
     * Returns the violations found.
     *
     * @param fastestClock the rate of the fastest member clock; 1 is exact
     */
    public static List<Violation> check(History history, List<LeaseHistory> leases, double fastestClock) {
        LeaseChecker checker = new LeaseChecker(history, fastestClock);
        leases.forEach(checker::check);
        return checker.violations;
    }

    private void check(LeaseHistory lease) {
        long gone = revocations.goneNanos(lease);
        long guaranteedNanos = (long) (lease.ttlNanos() / fastestClock);
        for (Renewal renewal : lease.renewals()) {
            if (renewal.callNanos() > gone) {
                report(Rule.LEASE_STAYS_GONE, "gone at " + gone + ", renewed by " + renewal + ": " + lease);
            } else if (!lease.revoked() && gone < renewal.callNanos() + guaranteedNanos) {
                report(Rule.LEASE_NOT_EARLY, "gone at " + gone + " after " + renewal + ": " + lease);
            }
        }
        for (KeyValue orphan : revocations.orphanedKeys(lease)) {
            report(Rule.LEASE_LEAVES_NOTHING, orphan + " outlived " + lease);
        }
    }

    private void report(Rule rule, String evidence) {
        violations.add(new Violation(rule, evidence));
    }
}
