package io.actd.extensions.requestid;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.ok;
import static io.actd.statemachine.TestRequests.absent;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.TxnResponse;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.Commands;
import io.actd.statemachine.StateMachineFixture;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Commands with request IDs, applied to a state machine. */
class RequestDeduplicatorTest {
    private static final long NOW = 1_800_000_000_000L;

    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture(new RequestIdExtension());

    private ApplyResult apply(String id, InternalRaftRequest.Builder request) {
        var fingerprint = RequestFingerprint.of(new RequestId(NOW, id), Commands.decode(request.build(), List.of()));
        return machine.apply(request.clone().setUnixMillis(NOW).setClientRequestId(fingerprint.toBytes()));
    }

    @Test
    void retryAfterChangesAndRestart_getsOriginalKeyValues() {
        machine.put("a", "old");
        var nested = txn(op(get("a")), op(delete("a").setPrevKv(true))).addCompare(absent("b"));
        var request = command().setTxn(txn(op(everything()), op(put("b", "1")), op(nested), op(everything())));
        var first = ok(TxnResponse.class, apply("x", request));
        machine.put("a", "new");
        machine.reopen();

        var retry = apply("x", request);

        assertEquals(first, ok(TxnResponse.class, retry));
        assertNull(retry.events());
        assertEquals(4, machine.state().store().revision());
        assertEquals(1, RequestTable.of(machine.state().current()).replays.sum());
    }

    @Test
    void retryOfFailure_failsAlthoughItWouldSucceedNow() {
        var request = command().setPut(put("a", "1").setLease(5));
        assertEquals(EtcdError.LEASE_NOT_FOUND, errorOf(apply("x", request)));
        machine.grant(5, 60);
        assertEquals(EtcdError.LEASE_NOT_FOUND, errorOf(apply("x", request)));
        ok(PutResponse.class, apply("y", request));
    }

    @Test
    void idReusedForAnotherRequest_isRejected() {
        apply("x", command().setPut(put("a", "1")));
        assertEquals(EtcdError.REQUEST_ID_REUSED, errorOf(apply("x", command().setPut(put("a", "2")))));
        assertEquals(2, machine.state().store().revision());
        assertEquals(1, RequestTable.of(machine.state().current()).rejections.sum());
    }

    @Test
    void keyValuesCompactedOrResponseTooLarge_retrySaysItWasApplied() {
        var large = command()
                .setDeleteRange(delete("k".repeat(ResultCodec.MAX_BYTES)).setPrevKv(true));
        var withPrevious = command().setPut(put("a", "1").setPrevKv(true));
        apply("large", large);
        apply("previous", withPrevious);
        machine.compact(2);

        assertEquals(
                new Outcome.Failure(EtcdError.RESULT_UNAVAILABLE, "too large to keep, revision 1"),
                apply("large", large).outcome());
        assertEquals(
                new Outcome.Failure(EtcdError.RESULT_UNAVAILABLE, "compacted, revision 2"),
                apply("previous", withPrevious).outcome());
    }

    @Test
    void plainPut_takesAtMost40Bytes() {
        apply("x", command().setPut(put("a", "1")));
        long before = RequestTable.of(machine.state().current()).sizeBytes();
        apply("y", command().setPut(put("k".repeat(100), "v".repeat(1000))));
        assertTrue(RequestTable.of(machine.state().current()).sizeBytes() - before <= 40);
    }
}
