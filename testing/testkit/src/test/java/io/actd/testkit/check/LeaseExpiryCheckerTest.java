package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.deleteEvent;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lease 7 lives 100 ns, was granted at 12 and has a key. There is a write every 10 ns until 500, and 20 ns of grace. */
class LeaseExpiryCheckerTest {
    private static final long END = 500;
    private static final long DUE = 112;
    private static final Duration ELECTION = Duration.ofNanos(30);
    private static final Duration GRACE = Duration.ofNanos(20);
    private static final Event PUT = HistoryFixtures.putEvent(HistoryFixtures.keyValue("of 7", "", 2, 2, 1).toBuilder()
            .setLease(7)
            .build());
    private static final long NEVER = LeaseHistory.NEVER;

    private static Operation write(long nanos, long revision, long term) {
        var header = ResponseHeader.newBuilder().setRevision(revision).setRaftTerm(term);
        var response = PutResponse.newBuilder().setHeader(header).build();
        return Operation.success(1, PutRequest.getDefaultInstance(), nanos, nanos + 1, response);
    }

    /**
     * Returns writes until {@link #END}, with an outage in between. From {@code expiryNanos} on, they show that the
     * lease is gone.
     */
    private static List<Operation> writes(long expiryNanos, long outageFrom, long outageTo) {
        List<Operation> writes = new ArrayList<>();
        for (long at = 0; at < END; at += 10)
            if (at < outageFrom || at >= outageTo) writes.add(write(at, at < expiryNanos ? 2 : 3, 2));
        return writes;
    }

    private static LeaseExpiryChecker.Result check(
            List<Event> log, long notFoundNanos, long deletedNanos, List<Operation> operations) {
        var lease =
                new LeaseHistory(7, "of 7", 100, List.of(new Renewal(10, 12)), false, 12, notFoundNanos, deletedNanos);
        return LeaseExpiryChecker.check(new History(operations, log, List.of()), List.of(lease), ELECTION, GRACE, END);
    }

    private static int late(List<Event> log, long notFoundNanos, long deletedNanos, List<Operation> operations) {
        return check(log, notFoundNanos, deletedNanos, operations).violations().size();
    }

    private static List<Event> deleted() {
        return List.of(PUT, deleteEvent("of 7", 3));
    }

    @Test
    void expiry_isLateOnlyAfterGracePeriod() {
        assertEquals(0, late(deleted(), NEVER, NEVER, writes(DUE + 10, 0, 0)));
        assertEquals(1, late(deleted(), NEVER, NEVER, writes(DUE + 60, 0, 0)));
        assertEquals(1, late(List.of(PUT), NEVER, NEVER, writes(END, 0, 0)));
    }

    /** The client may read the responses of its watch late. */
    @Test
    void expirySeenByWatchOrResponse_earlierOneCounts() {
        assertEquals(0, late(deleted(), NEVER, DUE + 90, writes(DUE + 10, 0, 0)));
        assertEquals(0, late(deleted(), NEVER, DUE + 15, writes(END, 0, 0)));
    }

    @Test
    void leaseNotFoundResponse_countsAsExpiry() {
        assertEquals(0, late(List.of(PUT), DUE + 15, NEVER, writes(END, 0, 0)));
        assertEquals(1, late(List.of(PUT), DUE + 60, NEVER, writes(END, 0, 0)));
    }

    /** No lease can expire without a quorum. */
    @Test
    void outageAroundDeadline_extendsIt() {
        assertEquals(0, late(deleted(), NEVER, NEVER, writes(DUE + 60, DUE, DUE + 60)));
        assertEquals(1, late(deleted(), NEVER, NEVER, writes(DUE + 90, DUE, DUE + 30)));
    }

    @Test
    void leaseWhoseKeyWasNeverPut_isNotLate() {
        assertEquals(0, late(List.of(), DUE + 60, NEVER, writes(END, 0, 0)));
        assertEquals(0, late(List.of(), NEVER, NEVER, writes(END, 0, 0)));
    }

    /** A member may serve a serializable read from an older state, and with an older term. */
    @Test
    void staleSerializableRead_isIgnored() {
        var old = RangeRequest.newBuilder().setSerializable(true).build();
        var response =
                RangeResponse.newBuilder().setHeader(ResponseHeader.newBuilder().setRevision(2));
        List<Operation> operations = writes(DUE + 10, 0, 0);
        operations.add(Operation.success(1, old, 400, 401, response.build()));
        assertEquals(0, late(deleted(), NEVER, NEVER, operations));
    }

    @Test
    void leaderChange_countsOnlyWithinLeaseLifetime() {
        List<Operation> operations = writes(DUE + 10, 0, 0);
        operations.add(write(50, 2, 3));
        assertEquals(1, check(deleted(), NEVER, NEVER, operations).leaderChanges());
        assertEquals(0, check(List.of(), NEVER, NEVER, operations).leaderChanges());
    }
}
