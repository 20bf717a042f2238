package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.get;
import static io.actd.testkit.check.HistoryFixtures.rangeAt;
import static io.actd.testkit.check.HistoryFixtures.revoke;
import static io.actd.testkit.check.HistoryFixtures.revokedAt;
import static io.actd.testkit.check.HistoryFixtures.success;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lease 7 lives 100 ns and was granted at 10. Its key is put at revision 2; if it is deleted, then at revision 3. */
class LeaseCheckerTest {
    private static final Event PUT = put("of 7", 2);
    private static final Event DELETE = HistoryFixtures.deleteEvent("of 7", 3);
    private static final List<Renewal> GRANTED = List.of(new Renewal(10, 12));
    private static final long NEVER = LeaseHistory.NEVER;

    private static Event put(String key, long revision) {
        return HistoryFixtures.putEvent(HistoryFixtures.keyValue(key, "", revision, revision, 1).toBuilder()
                .setLease(7)
                .build());
    }

    private static Operation readAt(long revision, long nanos) {
        return success(get("x"), nanos, nanos + 1, rangeAt(revision));
    }

    private static LeaseHistory lease(List<Renewal> renewals, boolean revoked, long notFoundNanos) {
        return new LeaseHistory(7, "of 7", 100, renewals, revoked, notFoundNanos, NEVER);
    }

    private static List<Rule> violatedRules(LeaseHistory lease, List<Event> log, Operation... operations) {
        return violatedRules(1, lease, log, operations);
    }

    private static List<Rule> violatedRules(
            double fastestClock, LeaseHistory lease, List<Event> log, Operation... operations) {
        return LeaseChecker.check(new History(List.of(operations), log, List.of()), List.of(lease), fastestClock)
                .stream()
                .map(Violation::rule)
                .toList();
    }

    @Test
    void expiryOnTime_isAccepted() {
        assertEquals(
                List.of(),
                violatedRules(lease(GRANTED, false, NEVER), List.of(PUT, DELETE), readAt(2, 100), readAt(3, 115)));
    }

    /** Fault L1: a deposed leader revokes the lease. */
    @Test
    void expiryBeforeTtl_isReported() {
        assertEquals(
                List.of(Rule.LEASE_NOT_EARLY),
                violatedRules(lease(GRANTED, false, NEVER), List.of(PUT, DELETE), readAt(3, 90)));
    }

    @Test
    void earlyExpiry_isAcceptedOnlyWithinClockDrift() {
        LeaseHistory lease = lease(GRANTED, false, NEVER);
        assertEquals(List.of(), violatedRules(1.25, lease, List.of(PUT, DELETE), readAt(3, 95)));
        assertEquals(List.of(Rule.LEASE_NOT_EARLY), violatedRules(1.25, lease, List.of(PUT, DELETE), readAt(3, 80)));
    }

    /** Fault L2: the TTL of a renewal counts from the moment the client sent the request. */
    @Test
    void expiryBeforeRenewedTtl_isReported() {
        List<Renewal> renewed = List.of(new Renewal(10, 12), new Renewal(60, 62));
        assertEquals(
                List.of(Rule.LEASE_NOT_EARLY),
                violatedRules(lease(renewed, false, NEVER), List.of(PUT, DELETE), readAt(3, 120)));
    }

    @Test
    void leaseNotFoundBeforeTtl_isReported() {
        assertEquals(List.of(Rule.LEASE_NOT_EARLY), violatedRules(lease(GRANTED, false, 50), List.of(), readAt(1, 60)));
    }

    @Test
    void revokedBeforeTtl_isAccepted() {
        assertEquals(
                List.of(),
                violatedRules(
                        lease(GRANTED, true, NEVER),
                        List.of(PUT, DELETE),
                        success(revoke(7), 40, 42, revokedAt(3)),
                        readAt(3, 50)));
    }

    /** Fault L3. */
    @Test
    void renewedAfterRevocation_isReported() {
        List<Renewal> renewed = List.of(new Renewal(10, 12), new Renewal(60, 62));
        assertEquals(
                List.of(Rule.LEASE_STAYS_GONE),
                violatedRules(
                        lease(renewed, true, NEVER), List.of(PUT, DELETE), success(revoke(7), 40, 42, revokedAt(3))));
    }

    @Test
    void renewedAfterExpiry_isReported() {
        List<Renewal> renewed = List.of(new Renewal(10, 12), new Renewal(160, 162));
        assertEquals(
                List.of(Rule.LEASE_STAYS_GONE),
                violatedRules(lease(renewed, false, NEVER), List.of(PUT, DELETE), readAt(3, 125)));
    }

    /** Spec L-4. */
    @Test
    void keyOutlivesLease_isReported() {
        List<Event> another = List.of(PUT, put("another", 3), HistoryFixtures.deleteEvent("of 7", 4));
        assertEquals(
                List.of(Rule.LEASE_LEAVES_NOTHING),
                violatedRules(lease(GRANTED, false, NEVER), another, readAt(4, 130)));
        assertEquals(List.of(Rule.LEASE_LEAVES_NOTHING), violatedRules(lease(GRANTED, false, 130), List.of(PUT)));
        assertEquals(List.of(), violatedRules(lease(GRANTED, false, NEVER), List.of(PUT)));
    }

    /** Spec P-2. */
    @Test
    void putWithExpiredLease_isReportedEvenIfDeletedLater() {
        List<Event> log = List.of(PUT, DELETE, put("another", 4), HistoryFixtures.deleteEvent("another", 5));
        assertEquals(
                List.of(Rule.LEASE_LEAVES_NOTHING), violatedRules(lease(GRANTED, false, NEVER), log, readAt(5, 130)));
    }

    @Test
    void keyDetachedFromLease_isAccepted() {
        List<Event> log = List.of(
                PUT,
                put("another", 3),
                HistoryFixtures.putEvent(HistoryFixtures.keyValue("another", "", 3, 4, 2)),
                HistoryFixtures.deleteEvent("of 7", 5));
        assertEquals(List.of(), violatedRules(lease(GRANTED, false, NEVER), log, readAt(5, 130)));
    }
}
