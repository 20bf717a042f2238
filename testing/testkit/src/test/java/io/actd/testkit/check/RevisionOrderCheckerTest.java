package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.answered;
import static io.actd.testkit.check.HistoryFixtures.delete;
import static io.actd.testkit.check.HistoryFixtures.deleteEvent;
import static io.actd.testkit.check.HistoryFixtures.deletedAt;
import static io.actd.testkit.check.HistoryFixtures.found;
import static io.actd.testkit.check.HistoryFixtures.get;
import static io.actd.testkit.check.HistoryFixtures.pair;
import static io.actd.testkit.check.HistoryFixtures.put;
import static io.actd.testkit.check.HistoryFixtures.putAt;
import static io.actd.testkit.check.HistoryFixtures.putEvent;
import static io.actd.testkit.check.HistoryFixtures.refused;
import static io.actd.testkit.check.HistoryFixtures.revoke;
import static io.actd.testkit.check.HistoryFixtures.revokedAt;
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

/** One example for each promise; {@link MutantsTest} tries many random histories. */
class RevisionOrderCheckerTest {
    private static final Event PUT_A = putEvent(pair("k", "a", 2, 2, 1));
    private static final Event PUT_B = putEvent(pair("k", "b", 2, 3, 2));
    private static final Operation ANSWERED_A = answered(put("k", "a"), 0, 10, putAt(2));
    private static final Operation ANSWERED_B = answered(put("k", "b"), 20, 30, putAt(3));

    private static List<Rule> broken(List<Event> log, Operation... operations) {
        return RevisionOrderChecker.check(new History(List.of(operations), log, List.of())).stream()
                .map(Violation::rule)
                .distinct()
                .toList();
    }

    @Test
    void oneAfterTheOther_isRight() {
        assertEquals(
                List.of(),
                broken(
                        List.of(PUT_A, PUT_B),
                        ANSWERED_A,
                        answered(get("k"), 12, 14, found(2, PUT_A.getKv())),
                        ANSWERED_B,
                        answered(get("k"), 32, 34, found(3, PUT_B.getKv()))));
    }

    /** The compare of a nested txn sees the store as it was before (spec TX-6); its header is all zero (spec H-2). */
    @Test
    void nestedTxn_comparesWhatWasThereBefore() {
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
        var log = List.of(PUT_A, putEvent(pair("l", "b", 2, 2, 1)));
        assertEquals(List.of(), broken(log, answered(outer, 0, 10, right)));
        assertEquals(List.of(), broken(log, unknown(outer, 0)));
        var wrong = right.toBuilder()
                .setResponses(
                        1,
                        ResponseOp.newBuilder()
                                .setResponseTxn(
                                        TxnResponse.newBuilder().setHeader(ResponseHeader.getDefaultInstance())))
                .build();
        assertEquals(
                List.of(Rule.RIGHT_EVENTS, Rule.RIGHT_ANSWER), broken(List.of(PUT_A), answered(outer, 0, 10, wrong)));
    }

    @Test
    void writeOfUnknownOutcome_mayBeThereOrNot() {
        Operation unknown = unknown(put("k", "b"), 20);
        assertEquals(List.of(), broken(List.of(PUT_A), ANSWERED_A, unknown));
        assertEquals(List.of(), broken(List.of(PUT_A, PUT_B), ANSWERED_A, unknown));
    }

    /** Two deletes have an unknown outcome. The txn could have made either revision, the other delete only the first. */
    @Test
    void deletesOfUnknownOutcome_areMatchedWithTheRevisionsTheyCanHaveMade() {
        var either = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(ByteString.copyFromUtf8("l"))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(4))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("l")))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete("k")))
                .build();
        var log = List.of(PUT_A, deleteEvent("k", 3), putEvent(pair("l", "b", 4, 4, 1)), deleteEvent("l", 5));
        var putL = answered(put("l", "b"), 40, 41, putAt(4));
        assertEquals(List.of(), broken(log, ANSWERED_A, unknown(either, 11), unknown(delete("k"), 12), putL));
        assertEquals(List.of(Rule.NO_ORPHAN_REVISION), broken(log, ANSWERED_A, unknown(either, 11), putL));
    }

    @Test
    void acknowledgedWriteBehindTheLog_isLost() {
        assertEquals(List.of(Rule.NO_LOST_WRITE), broken(List.of(PUT_A), ANSWERED_A, ANSWERED_B));
    }

    /** Revision 1 is the empty store; no write ever gets it. */
    @Test
    void writeAcknowledgedAtTheRevisionOfTheEmptyStore_isLost() {
        assertEquals(List.of(Rule.NO_LOST_WRITE), broken(List.of(), answered(put("k", "a"), 0, 1, putAt(1))));
        assertEquals(List.of(Rule.NO_LOST_WRITE), broken(List.of(), answered(delete("k"), 0, 1, deletedAt(1, 1))));
    }

    @Test
    void readThatMissesWhatWasComplete_isStale() {
        assertEquals(
                List.of(Rule.NOT_STALE),
                broken(
                        List.of(PUT_A, PUT_B),
                        ANSWERED_A,
                        ANSWERED_B,
                        answered(get("k"), 40, 42, found(2, PUT_A.getKv()))));
    }

    @Test
    void readThatShowsAWriteNotYetCalled_isFromTheFuture() {
        assertEquals(
                List.of(Rule.NOT_STALE, Rule.NOT_FROM_THE_FUTURE), // the write is too late, the read too early
                broken(
                        List.of(PUT_A, PUT_B),
                        ANSWERED_A,
                        answered(get("k"), 12, 14, found(3, PUT_B.getKv())),
                        unknown(put("k", "b"), 20)));
    }

    @Test
    void sameValueTwice_isTwoExecutions() {
        assertEquals(
                List.of(Rule.AT_MOST_ONCE, Rule.RIGHT_ANSWER),
                broken(List.of(PUT_A, putEvent(pair("k", "a", 2, 3, 2))), ANSWERED_A));
    }

    @Test
    void refusedWriteInTheLog_isWrong() {
        Operation refused = Histories.with(ANSWERED_A, new Operation.Refused("no"));
        assertEquals(List.of(Rule.NO_REFUSED_WRITE), broken(List.of(PUT_A), refused));
    }

    /** Spec TX-9: for a read inside a txn, the txn's own revision is in the future, too. */
    @Test
    void txnThatAsksForTheFuture_changesNothing() {
        var doomed = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("k", "a")))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(get("k").toBuilder().setRevision(2)))
                .build();
        assertEquals(List.of(), broken(List.of(), unknown(doomed, 0)));
        assertEquals(List.of(Rule.RIGHT_EVENTS), broken(List.of(PUT_A), unknown(doomed, 0)));
    }

    @Test
    void readOfTheFuture_isNotAnswered() {
        Message future = get("k").toBuilder().setRevision(3).build();
        Operation refused = refused(future, 12, 14, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(), broken(List.of(PUT_A), ANSWERED_A, refused));
        Operation answered = answered(future, 12, 14, found(2, PUT_A.getKv()));
        assertEquals(List.of(Rule.RIGHT_ANSWER), broken(List.of(PUT_A), ANSWERED_A, answered));
    }

    @Test
    void whatWasComplete_isNotTheFuture() {
        Message atB = get("k").toBuilder().setRevision(3).build();
        Operation early = refused(atB, 25, 40, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(), broken(List.of(PUT_A, PUT_B), ANSWERED_A, ANSWERED_B, early));
        Operation late = refused(atB, 31, 40, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(Rule.NOT_STALE), broken(List.of(PUT_A, PUT_B), ANSWERED_A, ANSWERED_B, late));
        Operation ofNoRevision = refused(get("k"), 0, 1, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(Rule.NOT_STALE), broken(List.of(), ofNoRevision));
        Operation behind = refused(HistoryFixtures.compaction(2), 12, 14, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(Rule.NOT_STALE), broken(List.of(PUT_A), ANSWERED_A, behind));
        Message ofTheMember =
                get("k").toBuilder().setRevision(3).setSerializable(true).build();
        Operation lagging = refused(ofTheMember, 31, 40, EtcdError.FUTURE_REVISION);
        assertEquals(List.of(), broken(List.of(PUT_A, PUT_B), ANSWERED_A, ANSWERED_B, lagging));
    }

    @Test
    void whatNobodyAskedToCompact_isNotCompacted() {
        Operation refused = refused(get("k").toBuilder().setRevision(2).build(), 40, 50, EtcdError.COMPACTED);
        assertEquals(List.of(Rule.TRUE_COMPACTION), broken(List.of(PUT_A, PUT_B), ANSWERED_A, ANSWERED_B, refused));
        for (long[] right : new long[][] {{3, 49, 1}, {3, 50, 0}, {2, 45, 0}}) {
            Operation compaction = unknown(HistoryFixtures.compaction(right[0]), right[1]);
            assertEquals(
                    right[2] == 1 ? List.of() : List.of(Rule.TRUE_COMPACTION),
                    broken(List.of(PUT_A, PUT_B), ANSWERED_A, ANSWERED_B, refused, compaction));
        }
    }

    @Test
    void compactionToWhatIsCompacted_isRefused_andNoOther() {
        Operation first = answered(HistoryFixtures.compaction(2), 12, 14, HistoryFixtures.compactedAt(2));
        Operation again = refused(HistoryFixtures.compaction(2), 16, 18, EtcdError.COMPACTED);
        assertEquals(List.of(), broken(List.of(PUT_A), ANSWERED_A, first, again));
        assertEquals(List.of(Rule.TRUE_COMPACTION), broken(List.of(PUT_A), ANSWERED_A, again));
    }

    /** This would also reveal a watch that shows events before they are committed. */
    @Test
    void readOlderThanWhatAWatchHasShown_isStale() {
        var shown = new History.Answer(11, HistoryFixtures.shows(PUT_B));
        var watch = new History.Watch(KeyRange.ZERO, KeyRange.ZERO, 3, List.of(shown));
        Operation write = unknown(put("k", "b"), 5);
        for (long call : new long[] {11, 12}) {
            Operation read = answered(get("k"), call, 20, found(2, PUT_A.getKv()));
            History history = new History(List.of(ANSWERED_A, write, read), List.of(PUT_A, PUT_B), List.of(watch));
            List<Rule> broken = RevisionOrderChecker.check(history).stream()
                    .map(Violation::rule)
                    .toList();
            assertEquals(call == 11 ? List.of() : List.of(Rule.NOT_STALE), broken);
        }
    }

    @Test
    void revisionOfNobody_isAnOrphan() {
        assertEquals(List.of(Rule.NO_ORPHAN_REVISION), broken(List.of(PUT_A)));
    }

    @Test
    void expiryOfALease_isNobodysWriteByRight() {
        Event put = putEvent(PUT_A.getKv().toBuilder().setLease(7).build());
        Operation withLease = answered(put("k", "a").toBuilder().setLease(7).build(), 0, 10, putAt(2));
        List<Event> log = List.of(put, deleteEvent("k", 3));
        assertEquals(List.of(Rule.NO_ORPHAN_REVISION), broken(log, withLease));
        History mayExpire = new History(List.of(withLease), log, List.of(), Set.of(7L));
        assertEquals(List.of(), RevisionOrderChecker.check(mayExpire));
    }

    /** A delete of unknown outcome could have made either revision, the end of the lease only the first. */
    @Test
    void leaseEnds_andALateDeleteComesAfterIt() {
        Event put = putEvent(PUT_A.getKv().toBuilder().setLease(7).build());
        Event again = putEvent(pair("k", "b", 4, 4, 1));
        List<Event> log = List.of(put, deleteEvent("k", 3), again, deleteEvent("k", 5));
        List<Operation> operations = List.of(
                answered(put("k", "a").toBuilder().setLease(7).build(), 0, 10, putAt(2)),
                unknown(delete("k"), 20),
                answered(put("k", "b"), 30, 32, putAt(4)));
        assertEquals(List.of(), RevisionOrderChecker.check(new History(operations, log, List.of(), Set.of(7L))));
    }

    /**
     * Three clients revoke the same lease. Only the call without an answer can have ended it: the revision at which the
     * lease ended had already been seen when the other calls began.
     */
    @Test
    void revocationsThatFindNothingLeft_areNotTakenForTheOneThatDidIt() {
        Event put = putEvent(PUT_A.getKv().toBuilder().setLease(7).build());
        assertEquals(
                List.of(),
                broken(
                        List.of(put, deleteEvent("k", 3)),
                        answered(put("k", "a").toBuilder().setLease(7).build(), 0, 10, putAt(2)),
                        unknown(revoke(7), 20),
                        answered(get("k"), 30, 32, found(3)),
                        answered(revoke(7), 50, 52, revokedAt(3)),
                        answered(revoke(7), 40, 42, revokedAt(3))));
    }
}
