package io.actd.testkit.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.QuotaUsage;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The checkers find a server that gets a quota or an undo wrong. */
class QuotaWorkloadTest {
    private final MvccModel server = new MvccModel();
    private final List<Operation> operations = new ArrayList<>();
    private final List<Event> log = new ArrayList<>();

    /** Revision 3 has a and b. Up to revision 6, a is updated, b deleted and c created. */
    @BeforeEach
    void write() {
        call(put("a", "1"));
        call(put("b", "2"));
        call(put("a", "3"));
        call(delete("b"));
        call(put("c", "4"));
    }

    @Test
    void undoWithoutResponse_explainsItsRevision() {
        sendUndo(6);
        apply(put("a", "1"), put("b", "2"), delete("c"));
        assertEquals(List.of(), violations());
    }

    @Test
    void undoInTwoRevisions_isReported() {
        sendUndo(6);
        apply(delete("c"));
        apply(put("a", "1"), put("b", "2"));
        assertEquals(Rule.NO_ORPHAN_REVISION, violations().getFirst());
    }

    @Test
    void undoThatIgnoresItsGuard_isReported() {
        sendUndo(5);
        apply(put("a", "1"), put("b", "2"), delete("c"));
        assertEquals(Rule.CORRECT_EVENTS, violations().getFirst());
    }

    @Test
    void acknowledgedUndoThatOmitsAKey_isReported() {
        operations.add(
                Operation.success(0, undo(6), 10, 10, server.evaluate(undo(6)).response()));
        apply(put("a", "1"), delete("c"));
        assertEquals(List.of(Rule.CORRECT_EVENTS), violations());
    }

    @Test
    void keyBeyondTheLimit_isReportedOnlyIfItOutlastsItsRevision() {
        call(put("d", "5"), put("e", "6"), put("f", "7"), delete("a"));
        assertEquals(List.of(), violations());
        call(put("a", "8"));
        call(delete("a"));
        assertEquals(List.of(Rule.WITHIN_QUOTA), violations());
    }

    @Test
    void byteBeyondTheLimit_isReported() {
        call(put("a", "x".repeat(123)));
        assertEquals(List.of(), violations());
        call(put("a", "x".repeat(124)));
        assertEquals(List.of(Rule.WITHIN_QUOTA), violations());
    }

    @Test
    void usageOfAnotherRevisionOrLostQuota_isReported() {
        var oneKey = QuotaListResponse.newBuilder()
                .addQuotas(QuotaUsage.newBuilder()
                        .setQuota(QuotaWorkload.QUOTA)
                        .setKeys(1)
                        .setLiveBytes(9))
                .build();
        assertEquals(List.of(), violations(new QuotaChecker.Reading(4, oneKey, 5)));
        assertEquals(List.of(Rule.CORRECT_USAGE), violations(new QuotaChecker.Reading(3, oneKey, 4)));
        assertEquals(
                List.of(Rule.CORRECT_USAGE),
                violations(new QuotaChecker.Reading(1, QuotaListResponse.getDefaultInstance(), 6)));
    }

    private List<Rule> violations(QuotaChecker.Reading... readings) {
        return Stream.of(
                        RevisionOrderChecker.check(new History(operations, log, List.of())),
                        QuotaChecker.check(log, List.of(readings)))
                .flatMap(List::stream)
                .map(History.Violation::rule)
                .toList();
    }

    private void call(RequestOp... ops) {
        operations.add(Operation.success(0, txn(ops), operations.size(), operations.size(), apply(ops)));
    }

    private Message apply(RequestOp... ops) {
        var applied = server.apply(txn(ops));
        log.addAll(applied.events());
        return applied.response();
    }

    private void sendUndo(long unchangedSince) {
        operations.add(Operation.unknown(0, undo(unchangedSince), operations.size()));
    }

    private static UndoRequest undo(long unchangedSince) {
        return UndoRequest.newBuilder()
                .setKey(key("a"))
                .setRangeEnd(key("z"))
                .setToRevision(3)
                .setUnchangedSince(unchangedSince)
                .build();
    }

    private static TxnRequest txn(RequestOp... ops) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(ops)).build();
    }

    private static RequestOp put(String key, String value) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key(key)).setValue(ByteString.copyFromUtf8(value)))
                .build();
    }

    private static RequestOp delete(String key) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key(key)))
                .build();
    }

    private static ByteString key(String name) {
        return QuotaWorkload.QUOTA.getPrefix().concat(ByteString.copyFromUtf8(name));
    }
}
