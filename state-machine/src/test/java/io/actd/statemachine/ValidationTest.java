package io.actd.statemachine;

import static io.actd.statemachine.TestRequests.absent;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.alarm.AlarmChange;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.testkit.Operations;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Requests that are rejected before they are proposed. */
class ValidationTest {
    private static @Nullable EtcdError check(TxnRequest.Builder txn) {
        return validate(txn.build(), 128);
    }

    @Test
    void emptyKey_isRejected() { // spec K-4, P-1
        assertEquals(EtcdError.KEY_NOT_PROVIDED, validate(get("").build()));
        assertEquals(EtcdError.KEY_NOT_PROVIDED, validate(put("", "v").build()));
        assertEquals(EtcdError.KEY_NOT_PROVIDED, validate(delete("").build()));
        assertNull(validate(put("k", "").build()));
    }

    @Test
    void undefinedSortOption_isRejected() { // spec RG-14
        assertEquals(
                EtcdError.INVALID_SORT_OPTION,
                validate(get("k").setSortOrderValue(3).build()));
        assertEquals(
                EtcdError.INVALID_SORT_OPTION,
                validate(get("k").setSortTargetValue(5).build()));
    }

    @Test
    void ignoredFieldIsSet_isRejected() { // spec P-5, P-6
        assertEquals(
                EtcdError.VALUE_PROVIDED,
                validate(put("k", "v").setIgnoreValue(true).build()));
        assertEquals(
                EtcdError.LEASE_PROVIDED,
                validate(put("k", "v").setIgnoreLease(true).setLease(1).build()));
        assertNull(
                validate(put("k", "").setIgnoreValue(true).setIgnoreLease(true).build()));
    }

    @Test
    void undefinedAlarmAction_isRejected() { // spec MT-4, §21 3
        assertEquals(
                EtcdError.INVALID_ALARM_ACTION,
                validate(AlarmRequest.newBuilder().setActionValue(9).build()));
        assertNull(validate(AlarmRequest.getDefaultInstance()));
    }

    @Test
    void txnChecks_runInEtcdsOrder() { // spec TX-1
        var broken = TxnRequest.newBuilder()
                .addCompare(absent(""))
                .addSuccess(op(put("a", "v").setIgnoreValue(true)))
                .addSuccess(op(put("b", "")))
                .addSuccess(op(put("b", "")))
                .addFailure(op(put("c", "").setIgnoreLease(true).setLease(5)));
        assertEquals(EtcdError.TOO_MANY_OPS, validate(broken.build(), 2));
        assertEquals(EtcdError.KEY_NOT_PROVIDED, check(broken));
        broken.clearCompare();
        assertEquals(EtcdError.VALUE_PROVIDED, check(broken));
        broken.setSuccess(0, op(put("a", "")));
        assertEquals(EtcdError.LEASE_PROVIDED, check(broken), "ops of failure before duplicates of success");
        broken.clearFailure();
        assertEquals(EtcdError.DUPLICATE_KEY, check(broken));
    }

    @Test
    void opLimit_countsTheLongestListAndShrinksWithNesting() { // spec TX-2
        var two = txn(op(get("a")), op(get("b")));
        assertNull(validate(two.build(), 2));
        assertEquals(EtcdError.TOO_MANY_OPS, validate(two.build(), 1));
        var nested = txn(op(two));
        assertNull(validate(nested.build(), 3));
        assertEquals(EtcdError.TOO_MANY_OPS, validate(nested.build(), 2));
        var compares = TxnRequest.newBuilder().addCompare(absent("a")).addCompare(absent("a"));
        assertEquals(EtcdError.TOO_MANY_OPS, validate(compares.build(), 1));
    }

    @Test
    void nesting_isBoundedByTheOpLimit() { // spec TX-2
        var deep = txn(op(get("a")));
        for (int i = 0; i < 127; i++) deep = txn(op(deep));
        assertNull(check(deep));
        assertEquals(EtcdError.TOO_MANY_OPS, check(txn(op(deep))));
    }

    @Test
    void emptyOp_isKeyNotFound() { // spec TX-3
        assertEquals(EtcdError.KEY_NOT_FOUND, check(txn(RequestOp.getDefaultInstance())));
    }

    @Test
    void twoPutsOfAKey_areRejected() { // spec TX-4 a
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(put("a", "1")), op(put("a", "2")))));
        assertEquals(
                EtcdError.DUPLICATE_KEY,
                check(TxnRequest.newBuilder().addFailure(op(put("a", "1"))).addFailure(op(put("a", "2")))));
        assertNull(check(txn(op(put("a", "1"))).addFailure(op(put("a", "2")))), "branches exclude each other");
    }

    @Test
    void putOfADeletedKey_isRejectedInAnyOrder() { // spec TX-4 b
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(put("b", "1")), op(delete("a", "c")))));
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(delete("b")), op(put("b", "1")))));
        assertNull(check(txn(op(delete("a", "b")), op(put("b", "1")))), "the end is exclusive");
    }

    @Test
    void overlappingDeletes_areAccepted() { // spec TX-4 c
        assertNull(check(txn(op(delete("a", "c")), op(delete("b", "d")), op(delete("b")))));
    }

    @Test
    void branchesOfANestedTxn_mayPutTheSameKey() { // spec TX-4 d
        var either = txn(op(put("a", "1"))).addFailure(op(put("a", "2")));
        assertNull(check(txn(op(either))));
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(either), op(put("a", "3")))));
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(either), op(either))));
        var inside = txn(op(put("a", "1")), op(put("a", "2")));
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(inside))));
    }

    @Test
    void nestedDelete_conflictsWithOuterAndLaterNestedPuts() { // spec TX-4 e
        var deleting = TxnRequest.newBuilder().addFailure(op(delete("a", "c")));
        var putting = txn(op(put("b", "1")));
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(put("b", "1")), op(deleting))));
        assertEquals(EtcdError.DUPLICATE_KEY, check(txn(op(deleting), op(putting))));
    }

    @Test
    void overlapThatEtcdMisses_isAccepted() { // spec TX-5
        assertNull(check(txn(op(txn(op(put("b", "1")))), op(txn(op(delete("a", "c")))))));
        assertNull(check(txn(op(put("b", "1")), op(delete("a").setRangeEnd(TestRequests.OPEN_END)))));
    }

    @Test
    void readOnly_requiresOnlyRangesInBothBranches() { // spec TX-17
        assertTrue(
                ReadOnlyTxn.accepts(txn(op(get("a"))).addFailure(op(get("b"))).build()));
        assertTrue(ReadOnlyTxn.accepts(TxnRequest.getDefaultInstance()));
        assertFalse(ReadOnlyTxn.accepts(
                txn(op(get("a"))).addFailure(op(put("b", ""))).build()));
        assertFalse(ReadOnlyTxn.accepts(txn(op(txn(op(get("a"))))).build()), "nested");
    }

    @Test
    void serializable_requiresAtLeastOneRange() { // spec TX-18
        var range = get("a").setSerializable(true);
        assertTrue(isSerializable(txn(op(range)).build()));
        assertFalse(isSerializable(txn(op(range), op(get("b"))).build()));
        assertFalse(
                isSerializable(TxnRequest.newBuilder().addCompare(absent("a")).build()));
        assertTrue(isSerializable(
                txn(op(range)).addCompare(absent("a").setRangeEnd(bytes("b"))).build()));
    }

    private static EtcdError validate(Message request) {
        return Operations.validate(
                switch (request) {
                    case RangeRequest range -> new Range(range);
                    case PutRequest put -> new Put(put, PutOptions.getDefaultInstance());
                    case DeleteRangeRequest delete -> new DeleteRange(delete);
                    default -> new AlarmChange((AlarmRequest) request);
                },
                128);
    }

    private static EtcdError validate(TxnRequest txn, int maxOps) {
        return Operations.validate(new Txn(txn), maxOps);
    }

    private static boolean isSerializable(TxnRequest txn) {
        return new ReadOnlyTxn(txn).policy().consistency() == Operation.Consistency.SERIALIZABLE;
    }
}
