package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.delete;
import static io.actd.testkit.check.HistoryFixtures.deleteEvent;
import static io.actd.testkit.check.HistoryFixtures.deletedAt;
import static io.actd.testkit.check.HistoryFixtures.get;
import static io.actd.testkit.check.HistoryFixtures.keyValue;
import static io.actd.testkit.check.HistoryFixtures.put;
import static io.actd.testkit.check.HistoryFixtures.putAt;
import static io.actd.testkit.check.HistoryFixtures.putEvent;
import static io.actd.testkit.check.HistoryFixtures.rangeAt;
import static io.actd.testkit.check.HistoryFixtures.rejected;
import static io.actd.testkit.check.HistoryFixtures.revoke;
import static io.actd.testkit.check.HistoryFixtures.revokedAt;
import static io.actd.testkit.check.HistoryFixtures.success;
import static io.actd.testkit.check.HistoryFixtures.unknown;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** One example for each invariant; {@link MutantsTest} tries many random histories. */
class RevisionOrderCheckerTest {
    private static final Event PUT_A = putEvent(keyValue("k", "a", 2, 2, 1));
    private static final Event PUT_B = putEvent(keyValue("k", "b", 2, 3, 2));
    private static final Operation WRITE_A = success(put("k", "a"), 0, 10, putAt(2));
    private static final Operation WRITE_B = success(put("k", "b"), 20, 30, putAt(3));

    private static List<Rule> violatedRules(List<Event> log, Operation... operations) {
        return RevisionOrderChecker.check(new History(List.of(operations), log, List.of())).stream()
                .map(Violation::rule)
                .distinct()
                .toList();
    }

    @Test
    void sequentialHistory_isAccepted() {
        assertEquals(
                List.of(),
                violatedRules(
                        List.of(PUT_A, PUT_B),
                        WRITE_A,
                        success(get("k"), 12, 14, rangeAt(2, PUT_A.getKv())),
                        WRITE_B,
                        success(get("k"), 32, 34, rangeAt(3, PUT_B.getKv()))));
    }

    /** The compare of a nested txn sees the store as it was before (spec TX-6); its header is all zero (spec H-2). */
    @Test
    void nestedTxn_comparesStateBeforeOuterTxn() {
        var inner = HistoryFixtures.create("k", "a").toBuilder()
                .setSuccess(0, RequestOp.newBuilder().setRequestPut(put("l", "b")))
                .build();
        var outer = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("k", "a")))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                .build();
        var putDone = ResponseOp.newBuilder().setResponsePut(putAt(2));
        var right = TxnResponse.newBuilder()
                .setSucceeded(true)
                .addResponses(putDone)
                .addResponses(ResponseOp.newBuilder()
                        .setResponseTxn(TxnResponse.newBuilder()
                                .setHeader(ResponseHeader.getDefaultInstance())
                                .setSucceeded(true)
                                .addResponses(putDone)))
                .setHeader(HistoryFixtures.header(2))
                .build();
        var log = List.of(PUT_A, putEvent(keyValue("l", "b", 2, 2, 1)));
        assertEquals(List.of(), violatedRules(log, success(outer, 0, 10, right)));
        assertEquals(List.of(), violatedRules(log, unknown(outer, 0)));
        var wrong = right.toBuilder()
                .setResponses(
                        1,
                        ResponseOp.newBuilder()
                                .setResponseTxn(
                                        TxnResponse.newBuilder().setHeader(ResponseHeader.getDefaultInstance())))
                .build();
        assertEquals(
                List.of(Rule.CORRECT_EVENTS, Rule.CORRECT_RESPONSE),
                violatedRules(List.of(PUT_A), success(outer, 0, 10, wrong)));
    }

    @Test
    void writeOfUnknownOutcome_mayBeInLogOrNot() {
        Operation unknown = unknown(put("k", "b"), 20);
        assertEquals(List.of(), violatedRules(List.of(PUT_A), WRITE_A, unknown));
        assertEquals(List.of(), violatedRules(List.of(PUT_A, PUT_B), WRITE_A, unknown));
    }

    /**
     * Two deletes have an unknown outcome. The txn could have made either revision, the other delete only the first.
     */
    @Test
    void deletesOfUnknownOutcome_areMatchedToRevisions() {
        var either = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(ByteString.copyFromUtf8("l"))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(4))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("l")))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete("k")))
                .build();
        var log = List.of(PUT_A, deleteEvent("k", 3), putEvent(keyValue("l", "b", 4, 4, 1)), deleteEvent("l", 5));
        var putL = success(put("l", "b"), 40, 41, putAt(4));
        assertEquals(List.of(), violatedRules(log, WRITE_A, unknown(either, 11), unknown(delete("k"), 12), putL));
        assertEquals(List.of(Rule.NO_ORPHAN_REVISION), violatedRules(log, WRITE_A, unknown(either, 11), putL));
    }

    @Test
    void acknowledgedWriteMissingFromLog_isLost() {
        assertEquals(List.of(Rule.NO_LOST_WRITE), violatedRules(List.of(PUT_A), WRITE_A, WRITE_B));
    }

    /** Revision 1 is the empty store; no write ever gets it. */
    @Test
    void writeAcknowledgedAtTheRevisionOfTheEmptyStore_isLost() {
        assertEquals(List.of(Rule.NO_LOST_WRITE), violatedRules(List.of(), success(put("k", "a"), 0, 1, putAt(1))));
        assertEquals(
                List.of(Rule.NO_LOST_WRITE), violatedRules(List.of(), success(delete("k"), 0, 1, deletedAt(1, 1))));
    }

    @Test
    void readMissingCompletedWrite_isStale() {
        assertEquals(
                List.of(Rule.NOT_STALE),
                violatedRules(
                        List.of(PUT_A, PUT_B), WRITE_A, WRITE_B, success(get("k"), 40, 42, rangeAt(2, PUT_A.getKv()))));
    }

    @Test
    void readThatShowsAWriteNotYetCalled_isFromTheFuture() {
        assertEquals(
                List.of(Rule.NOT_STALE, Rule.NOT_FROM_THE_FUTURE), // the write is too late, the read too early
                violatedRules(
                        List.of(PUT_A, PUT_B),
                        WRITE_A,
                        success(get("k"), 12, 14, rangeAt(3, PUT_B.getKv())),
                        unknown(put("k", "b"), 20)));
    }

    @Test
    void sameValueTwice_isTwoExecutions() {
        assertEquals(
                List.of(Rule.AT_MOST_ONCE, Rule.CORRECT_RESPONSE),
                violatedRules(List.of(PUT_A, putEvent(keyValue("k", "a", 2, 3, 2))), WRITE_A));
    }

    @Test
    void rejectedWriteInLog_isReported() {
        Operation rejected = Histories.with(WRITE_A, new Operation.Failure("no"));
        assertEquals(List.of(Rule.NO_REJECTED_WRITE), violatedRules(List.of(PUT_A), rejected));
    }

    @Test
    void rejectedWriteRepeatedWithUnknownOutcome_mayBeInLog() {
        Operation rejected = Histories.with(WRITE_A, new Operation.Failure("no"));
        assertEquals(List.of(), violatedRules(List.of(PUT_A), rejected, unknown(WRITE_A.request(), 0)));
    }

    /** Spec TX-9: for a read inside a txn, the txn's own revision is in the future, too. */
    @Test
    void txnReadingFutureRevision_mustChangeNothing() {
        var failing = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("k", "a")))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(get("k").toBuilder().setRevision(2)))
                .build();
        assertEquals(List.of(), violatedRules(List.of(), unknown(failing, 0)));
        assertEquals(List.of(Rule.CORRECT_EVENTS), violatedRules(List.of(PUT_A), unknown(failing, 0)));
    }

    @Test
    void readOfFutureRevision_mustBeRejected() {
        Message future = get("k").toBuilder().setRevision(3).build();
        Operation rejected = rejected(future, 12, 14, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(), violatedRules(List.of(PUT_A), WRITE_A, rejected));
        Operation served = success(future, 12, 14, rangeAt(2, PUT_A.getKv()));
        assertEquals(List.of(Rule.CORRECT_RESPONSE), violatedRules(List.of(PUT_A), WRITE_A, served));
    }

    @Test
    void completedRevisionRejectedAsFuture_isStale() {
        Message atB = get("k").toBuilder().setRevision(3).build();
        Operation early = rejected(atB, 25, 40, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(), violatedRules(List.of(PUT_A, PUT_B), WRITE_A, WRITE_B, early));
        Operation late = rejected(atB, 31, 40, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(Rule.NOT_STALE), violatedRules(List.of(PUT_A, PUT_B), WRITE_A, WRITE_B, late));
        Operation ofNoRevision = rejected(get("k"), 0, 1, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(Rule.NOT_STALE), violatedRules(List.of(), ofNoRevision));
        Operation behind = rejected(HistoryFixtures.compaction(2), 12, 14, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(Rule.NOT_STALE), violatedRules(List.of(PUT_A), WRITE_A, behind));
        Message serializable =
                get("k").toBuilder().setRevision(3).setSerializable(true).build();
        Operation lagging = rejected(serializable, 31, 40, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(), violatedRules(List.of(PUT_A, PUT_B), WRITE_A, WRITE_B, lagging));
    }

    @Test
    void compactedErrorWithoutCompaction_isReported() {
        Operation rejected = rejected(get("k").toBuilder().setRevision(2).build(), 40, 50, EtcdError.COMPACTED);
        assertEquals(List.of(Rule.TRUE_COMPACTION), violatedRules(List.of(PUT_A, PUT_B), WRITE_A, WRITE_B, rejected));
        for (long[] right : new long[][] {{3, 49, 1}, {3, 50, 0}, {2, 45, 0}}) {
            Operation compaction = unknown(HistoryFixtures.compaction(right[0]), right[1]);
            assertEquals(
                    right[2] == 1 ? List.of() : List.of(Rule.TRUE_COMPACTION),
                    violatedRules(List.of(PUT_A, PUT_B), WRITE_A, WRITE_B, rejected, compaction));
        }
    }

    @Test
    void rejectedCompaction_isValidOnlyIfAlreadyCompacted() {
        Operation first = success(HistoryFixtures.compaction(2), 12, 14, HistoryFixtures.compactedAt(2));
        Operation again = rejected(HistoryFixtures.compaction(2), 16, 18, EtcdError.COMPACTED);
        assertEquals(List.of(), violatedRules(List.of(PUT_A), WRITE_A, first, again));
        assertEquals(List.of(Rule.TRUE_COMPACTION), violatedRules(List.of(PUT_A), WRITE_A, again));
    }

    /** This would also reveal a watch that shows events before they are committed. */
    @Test
    void readOlderThanWhatAWatchHasShown_isStale() {
        var shown = new History.TimedResponse(11, HistoryFixtures.eventsResponse(PUT_B));
        var watch = new History.Watch(KeyRange.ZERO, KeyRange.ZERO, 3, List.of(shown));
        Operation write = unknown(put("k", "b"), 5);
        for (long call : new long[] {11, 12}) {
            Operation read = success(get("k"), call, 20, rangeAt(2, PUT_A.getKv()));
            History history = new History(List.of(WRITE_A, write, read), List.of(PUT_A, PUT_B), List.of(watch));
            List<Rule> violatedRules = RevisionOrderChecker.check(history).stream()
                    .map(Violation::rule)
                    .toList();
            assertEquals(call == 11 ? List.of() : List.of(Rule.NOT_STALE), violatedRules);
        }
    }

    @Test
    void revisionWithoutWriter_isOrphan() {
        assertEquals(List.of(Rule.NO_ORPHAN_REVISION), violatedRules(List.of(PUT_A)));
    }

    @Test
    void leaseExpiry_isAcceptedOnlyForExpirableLease() {
        Event put = putEvent(PUT_A.getKv().toBuilder().setLease(7).build());
        Operation withLease = success(put("k", "a").toBuilder().setLease(7).build(), 0, 10, putAt(2));
        List<Event> log = List.of(put, deleteEvent("k", 3));
        assertEquals(List.of(Rule.NO_ORPHAN_REVISION), violatedRules(log, withLease));
        History mayExpire = new History(List.of(withLease), log, List.of(), Set.of(7L));
        assertEquals(List.of(), RevisionOrderChecker.check(mayExpire));
    }

    /** A delete of unknown outcome could have made either revision, the lease expiry only the first. */
    @Test
    void unknownDeleteAfterLeaseExpiry_isAccepted() {
        Event put = putEvent(PUT_A.getKv().toBuilder().setLease(7).build());
        Event again = putEvent(keyValue("k", "b", 4, 4, 1));
        List<Event> log = List.of(put, deleteEvent("k", 3), again, deleteEvent("k", 5));
        List<Operation> operations = List.of(
                success(put("k", "a").toBuilder().setLease(7).build(), 0, 10, putAt(2)),
                unknown(delete("k"), 20),
                success(put("k", "b"), 30, 32, putAt(4)));
        assertEquals(List.of(), RevisionOrderChecker.check(new History(operations, log, List.of(), Set.of(7L))));
    }

    /**
     * Three clients revoke the same lease. Only the call without a response can have revoked it: the revision of the
     * revocation had already been seen when the other calls began.
     */
    @Test
    void noOpRevocations_areNotMistakenForWriter() {
        Event put = putEvent(PUT_A.getKv().toBuilder().setLease(7).build());
        assertEquals(
                List.of(),
                violatedRules(
                        List.of(put, deleteEvent("k", 3)),
                        success(put("k", "a").toBuilder().setLease(7).build(), 0, 10, putAt(2)),
                        unknown(revoke(7), 20),
                        success(get("k"), 30, 32, rangeAt(3)),
                        success(revoke(7), 50, 52, revokedAt(3)),
                        success(revoke(7), 40, 42, revokedAt(3))));
    }
}
