package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.absent;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.compare;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static io.actd.statemachine.TestRequests.valueIs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.mvcc.OperationCounters.Count;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.Compare.CompareResult;
import io.actd.protocol.api.Compare.CompareTarget;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.testkit.Operations;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How txns run (spec TX-6 to TX-12, TX-17). */
class TxnTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private static ResponseHeader onlyRevision(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    private void assertRejectedWithoutChange(EtcdError expected, TxnRequest.Builder txn) {
        long revision = machine.state().store().revision();
        var keyValues = machine.range(everything()).getKvsList();
        var applied = machine.apply(command().setTxn(txn));
        assertEquals(expected, errorOf(applied));
        assertNull(applied.events());
        assertEquals(revision, machine.state().store().revision(), "O-4");
        assertEquals(keyValues, machine.range(everything()).getKvsList());
    }

    @Test
    void compares_chooseTheBranch() { // spec TX-7, TX-11, TX-19
        var createOrRead = TxnRequest.newBuilder()
                .addCompare(absent("a"))
                .addSuccess(op(put("a", "1")))
                .addFailure(op(get("a")));
        assertTrue(machine.txn(createOrRead).getSucceeded());
        var second = machine.txn(createOrRead);
        assertFalse(second.getSucceeded());
        assertEquals(
                "1",
                second.getResponses(0).getResponseRange().getKvs(0).getValue().toStringUtf8());
        assertTrue(machine.txn(txn(op(put("b", "1")))).getSucceeded(), "no compares are true");
    }

    @Test
    void operations_areCountedAsInEtcd() { // spec operations.md §8.2
        machine.apply(command().setPut(put("a", "12")));
        machine.apply(command().setTxn(txn(op(put("b", "1")), op(delete("a")), op(delete("nothing")))));
        machine.txn(TxnRequest.newBuilder().addCompare(absent("a")).addSuccess(op(get("b"))));
        machine.range(everything());
        assertRejectedWithoutChange(
                EtcdError.LEASE_NOT_FOUND, txn(op(put("c", "1").setLease(77))));
        var counted = machine.state().store().operations();
        assertEquals(2, counted.get(Count.PUTS));
        assertEquals(5, counted.get(Count.PUT_BYTES));
        assertEquals(2, counted.get(Count.DELETES));
        assertEquals(2, counted.get(Count.TXNS));
        assertEquals(5, counted.get(Count.RANGES), "compare, get, and three ranges of everything");
    }

    @Test
    void allChanges_shareOneRevision() { // spec TX-12, R-2
        var applied = machine.apply(command().setTxn(txn(op(put("a", "1")), op(put("b", "2")))));
        var events = applied.events();
        assertNotNull(events);
        assertEquals(2, events.revision());
        assertEquals(2, events.events().size());
        assertEquals(
                2,
                StateMachineFixture.ok(TxnResponse.class, applied).getHeader().getRevision());
    }

    @Test
    void innerHeaders_showTheRevisionSoFar() { // spec R-8, H-2
        machine.put("a", "0");
        var response = machine.txn(txn(
                op(get("a")),
                op(delete("zz")),
                op(put("b", "1")),
                op(delete("zz")),
                op(get("b")),
                op(txn(op(get("a"))))));
        var ops = response.getResponsesList();
        assertEquals(onlyRevision(2), ops.get(0).getResponseRange().getHeader());
        assertEquals(onlyRevision(2), ops.get(1).getResponseDeleteRange().getHeader());
        assertEquals(onlyRevision(3), ops.get(2).getResponsePut().getHeader());
        assertEquals(onlyRevision(3), ops.get(3).getResponseDeleteRange().getHeader());
        assertEquals(onlyRevision(3), ops.get(4).getResponseRange().getHeader());
        assertTrue(ops.get(5).getResponseTxn().hasHeader());
        assertEquals(
                ResponseHeader.getDefaultInstance(), ops.get(5).getResponseTxn().getHeader());
        assertEquals(StateMachineFixture.HEADERS.at(3), response.getHeader());
    }

    @Test
    void txnWithoutChange_returnsTheStoreRevision() { // spec R-3
        machine.put("a", "0");
        var applied = machine.apply(command().setTxn(txn(op(delete("zz")), op(get("a")))));
        assertNull(applied.events());
        assertEquals(
                2,
                StateMachineFixture.ok(TxnResponse.class, applied).getHeader().getRevision());
    }

    @Test
    void rangeWithoutRevision_seesEarlierOps() { // spec TX-9, TX-10
        machine.put("a", "0");
        var response = machine.txn(txn(
                op(put("a", "1")),
                op(get("a")),
                op(get("a").setRevision(2)),
                op(delete("a", "b").setPrevKv(true)),
                op(get("a"))));
        assertEquals(
                "1",
                response.getResponses(1).getResponseRange().getKvs(0).getValue().toStringUtf8());
        assertEquals(
                "0",
                response.getResponses(2).getResponseRange().getKvs(0).getValue().toStringUtf8());
        assertEquals(1, response.getResponses(3).getResponseDeleteRange().getDeleted());
        assertEquals(
                bytes("1"),
                response.getResponses(3).getResponseDeleteRange().getPrevKvs(0).getValue());
        assertEquals(0, response.getResponses(4).getResponseRange().getCount());
    }

    @Test
    void nestedCompares_seeTheStateBeforeTheTxn() { // spec TX-6
        var nested = TxnRequest.newBuilder()
                .addCompare(absent("a"))
                .addSuccess(op(put("b", "created")))
                .addFailure(op(put("b", "seen")));
        machine.txn(txn(op(put("a", "1")), op(nested)));
        assertEquals(bytes("created"), machine.range(get("b")).getKvs(0).getValue());
    }

    @Test
    void nestedTxn_respondsInPlace() { // spec TX-10, TX-11
        var inner = TxnRequest.newBuilder()
                .addCompare(valueIs("a", "never"))
                .addSuccess(op(get("x")))
                .addFailure(op(txn(op(put("c", "3")))))
                .addFailure(op(get("c")));
        var response = machine.txn(txn(op(put("a", "1")), op(inner), op(put("b", "2"))));
        var result = response.getResponses(1).getResponseTxn();
        assertFalse(result.getSucceeded());
        assertTrue(result.getResponses(0).getResponseTxn().getSucceeded());
        assertEquals(1, result.getResponses(1).getResponseRange().getCount());
        assertEquals(3, response.getResponsesCount());
        assertEquals(2, machine.range(get("b")).getKvs(0).getModRevision());
    }

    @Test
    void failingOp_failsTheWholeTxn() { // spec TX-8; track record D5
        machine.put("a", "0");
        assertRejectedWithoutChange(EtcdError.FUTURE_REVISION, txn(op(put("b", "1")), op(get("a").setRevision(3))));
        assertRejectedWithoutChange(
                EtcdError.LEASE_NOT_FOUND,
                txn(op(put("b", "1")), op(put("c", "1").setLease(404))));
        assertRejectedWithoutChange(
                EtcdError.KEY_NOT_FOUND,
                txn(op(put("b", "1")), op(txn(op(put("c", "").setIgnoreValue(true))))));
        assertRejectedWithoutChange(
                EtcdError.KEY_NOT_FOUND, txn(op(put("c", "1").setIgnoreLease(true))));
        // As in a single put, the lease is checked first (seen with etcd 3.7.1).
        assertRejectedWithoutChange(
                EtcdError.LEASE_NOT_FOUND,
                txn(op(put("c", "").setIgnoreValue(true).setLease(404))));
        // The first failing operation determines the error (seen with etcd 3.7.1).
        assertRejectedWithoutChange(
                EtcdError.FUTURE_REVISION,
                txn(op(get("a").setRevision(9)), op(put("c", "1").setLease(404))));
        machine.compact(2);
        machine.put("a", "1");
        machine.compact(3);
        assertRejectedWithoutChange(EtcdError.COMPACTED, txn(op(put("b", "1")), op(get("a").setRevision(2))));
    }

    /** Members delete compacted records at different times, which must not affect what a txn reads at a revision. */
    @Test
    void rangeAtARevision_doesNotDependOnPhysicalCompaction() { // spec TX-9, C-2; track record D6
        try (var slow = new StateMachineFixture()) {
            for (var each : List.of(machine, slow)) {
                each.put("a", "1");
                each.put("a", "2");
                each.put("b", "3");
                each.compact(3);
            }
            machine.removeCompacted();
            for (long revision = 2; revision <= 5; revision++) {
                var txn = command().setTxn(txn(op(everything().setRevision(revision)), op(put("c", "" + revision))));
                var result = machine.apply(txn).outcome();
                assertEquals(result, slow.apply(txn).outcome(), "revision " + revision);
                assertNotNull(result);
                boolean compacted = revision < 3;
                assertEquals(compacted, result.equals(Outcome.failure(EtcdError.COMPACTED)), "revision " + revision);
            }
            assertEquals(
                    machine.state().maintenance().hashKv(HashKVRequest.getDefaultInstance()),
                    slow.state().maintenance().hashKv(HashKVRequest.getDefaultInstance()));
        }
    }

    @Test
    void opsOfTheOtherBranch_areNotChecked() { // spec TX-8
        machine.txn(TxnRequest.newBuilder()
                .addSuccess(op(put("a", "1")))
                .addFailure(op(put("b", "1").setLease(404)))
                .addFailure(op(get("a").setRevision(99))));
        assertEquals(2, machine.state().store().revision());
    }

    @Test
    void negativeRevision_isCheckedAgainstTheCompactedRevision() { // spec TX-9
        machine.put("a", "0");
        var atMinusOne = txn(op(get("a").setRevision(-1)), op(put("b", "")));
        assertEquals(
                1, machine.txn(atMinusOne).getResponses(0).getResponseRange().getCount());
        machine.compact(2);
        assertRejectedWithoutChange(EtcdError.COMPACTED, atMinusOne);
    }

    @Test
    void undetectedOverlaps_runInListOrder() { // spec TX-5
        var response = machine.txn(txn(op(txn(op(put("b", "1")))), op(txn(op(delete("a", "c"))))));
        assertEquals(
                1,
                response.getResponses(1)
                        .getResponseTxn()
                        .getResponses(0)
                        .getResponseDeleteRange()
                        .getDeleted());
        assertEquals(0, machine.range(get("b")).getCount());
        machine.put("b", "2");
        machine.txn(txn(op(put("b", "3")), op(delete("a").setRangeEnd(TestRequests.OPEN_END))));
        assertEquals(0, machine.range(everything()).getCount());
    }

    @Test
    void deleteThenPut_startsANewGeneration() { // spec R-6, TX-5
        machine.put("b", "1");
        machine.put("b", "2");
        machine.txn(txn(op(delete("a").setRangeEnd(TestRequests.OPEN_END)), op(put("b", "3"))));
        var kv = machine.range(get("b")).getKvs(0);
        assertEquals(4, kv.getCreateRevision());
        assertEquals(1, kv.getVersion());
    }

    @Test
    void ignoreFlagOnKeyDeletedByTheSameTxn_isRejected() { // spec TX-5
        machine.put("b", "1");
        var deleteAll = op(delete("a").setRangeEnd(TestRequests.OPEN_END));
        assertRejectedWithoutChange(
                EtcdError.KEY_NOT_FOUND, txn(deleteAll, op(put("b", "").setIgnoreValue(true))));
        assertRejectedWithoutChange(
                EtcdError.KEY_NOT_FOUND, txn(deleteAll, op(txn(op(put("b", "2").setIgnoreLease(true))))));
        machine.txn(txn(op(put("b", "").setIgnoreValue(true)), deleteAll));
        assertEquals(0, machine.range(get("b")).getCount());
    }

    @Test
    void ops_attachAndDetachLeases() { // spec P-3, D-4, L-9
        machine.grant(11, 60);
        machine.txn(txn(op(put("a", "1").setLease(11)), op(put("b", "1").setLease(11))));
        assertEquals(2, StateMachineFixture.keysOf(machine.state().leases(), 11).size());
        machine.txn(txn(op(put("a", "2")), op(delete("b"))));
        assertEquals(List.of(), StateMachineFixture.keysOf(machine.state().leases(), 11));
    }

    @Test
    void readOnlyTxn_readsAtOneRevision() { // spec TX-17
        machine.put("a", "1");
        machine.put("a", "2");
        var read = TxnRequest.newBuilder()
                .addCompare(
                        compare("a", CompareTarget.VERSION, CompareResult.EQUAL).setVersion(2))
                .addSuccess(op(get("a").setRevision(2)))
                .addSuccess(op(get("a")));
        var response = StateMachineFixture.ok(
                TxnResponse.class, Operations.read(machine.state(), new ReadOnlyTxn(read.build())));
        assertTrue(response.getSucceeded());
        assertEquals(StateMachineFixture.HEADERS.at(3), response.getHeader());
        assertEquals(
                onlyRevision(3), response.getResponses(0).getResponseRange().getHeader());
        assertEquals(
                bytes("1"),
                response.getResponses(0).getResponseRange().getKvs(0).getValue());
        assertEquals(
                bytes("2"),
                response.getResponses(1).getResponseRange().getKvs(0).getValue());
        assertEquals(
                EtcdError.FUTURE_REVISION,
                errorOf(Operations.read(
                        machine.state(),
                        new ReadOnlyTxn(txn(op(get("a").setRevision(4))).build()))));
        machine.compact(3);
        assertEquals(
                EtcdError.COMPACTED,
                errorOf(Operations.read(
                        machine.state(),
                        new ReadOnlyTxn(txn(op(get("a").setRevision(2))).build()))));
    }

    @Test
    void deepNesting_survivesLogReplay() { // spec TX-2; protobuf stops at 100 levels by itself
        var deep = txn(op(put("a", "deep")));
        for (int i = 0; i < 120; i++) deep = txn(op(deep));
        machine.txn(deep);
        machine.crash();
        assertEquals(bytes("deep"), machine.range(get("a")).getKvs(0).getValue());
    }
}
