package io.actd.requests;

import static io.actd.actors.cluster.TestCluster.await;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.operation.Operation.Priority;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What gets into the log, and what follows from each outcome. The fixture checks that each releases everything. */
class ProposerTest extends ProcessorFixture {
    /** The heap has room for only one key of this length. */
    private static final String LONG_KEY = "k".repeat(STATE_BYTES * 6 / 10);

    @Test
    void proposedCommand_holdsItsPermitUntilItIsApplied() {
        start();
        pauseWal();
        var first = send(put("a"));
        var second = send(put("b"));
        awaitProposals(1);
        assertEquals(1, processor.scheduler().waiting(Priority.NORMAL));
        resumeWal();
        assertEquals(2, ((PutResponse) awaitResult(first)).getHeader().getRevision());
        assertEquals(3, ((PutResponse) awaitResult(second)).getHeader().getRevision());
    }

    @Test
    void responseHasStoredValues_isReadAfterTheCommandIsApplied() {
        start();
        call(put("k", LARGE_BYTES + 1));
        assertEquals(
                LARGE_BYTES + 1,
                ((PutResponse) call(put("k").setPrevKv(true)))
                        .getPrevKv()
                        .getValue()
                        .size());
    }

    @Test
    void commandIsNotCommittedInTime_timesOutAndReleasesItsPermit() { // spec OP-61
        start();
        pauseWal();
        var response = send(put("k"));
        await("the timeout", () -> {
            memberClock.advance(Duration.ofMillis(50));
            return response.isDone();
        });
        assertFails(EtcdError.TIMEOUT, response);
        fillLog().run();
    }

    @Test
    void maxRequestBytes_countsOnlyTheFieldsThatEtcdHas() {
        start();
        var header = RequestHeader.newBuilder().setID(member.nextRequestId());
        var entry = InternalRaftRequest.newBuilder()
                .setHeader(header)
                .setPut(put("k"))
                .build();
        int largest = MAX_REQUEST_BYTES - (entry.getSerializedSize() - LARGE_BYTES);
        call(put("k", largest));
        assertKeptOutOfTheLog(EtcdError.REQUEST_TOO_LARGE, put("k", largest + 1));
    }

    @Test
    void overQuota_raisesTheAlarmAndRejectsWrites() { // spec MT-6, MT-7
        start(config -> config.quotaBytes(LARGE_BYTES));
        assertFails(EtcdError.NO_SPACE, send(put("k")));
        assertTrue(hasAlarm());
        assertKeptOutOfTheLog(EtcdError.NO_SPACE, put("k", 0));
        assertKeptOutOfTheLog(EtcdError.NO_SPACE, LeaseGrantRequest.newBuilder().setTTL(60));
        assertEquals(0, ((RangeResponse) call(RangeRequest.newBuilder().setKey(bytes("k")))).getCount());
    }

    @Test
    void fullStore_acceptsExemptPutsAndGrantsUpToTheirLimits() {
        exemptPrefixes = List.of("lock/", "", "loan/");
        start(config -> config.quotaBytes(LARGE_BYTES));
        assertFails(EtcdError.NO_SPACE, send(put("k")));

        var exempt = RequestOp.newBuilder().setRequestPut(put("loan/a", 0));
        var other = RequestOp.newBuilder().setRequestPut(put("lock", 0));
        var nested =
                RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addFailure(other));
        call(TxnRequest.newBuilder().addSuccess(exempt));
        assertKeptOutOfTheLog(
                EtcdError.NO_SPACE, TxnRequest.newBuilder().addSuccess(exempt).addSuccess(nested));

        // Each limit is a twelfth of STATE_BYTES.
        var grant = LeaseGrantRequest.newBuilder().setTTL(60);
        call(grant);
        await("the limit of grants", () -> awaitResult(send(grant).handle((granted, failure) -> failure != null)));
        assertKeptOutOfTheLog(EtcdError.NO_SPACE, grant);
        for (var key : List.of("lock/a", "loan/a")) {
            call(put(key, STATE_BYTES / 20));
            assertKeptOutOfTheLog(EtcdError.NO_SPACE, put(key, STATE_BYTES / 20));
        }
        assertTrue(hasAlarm());
    }

    @Test
    void exemptCommandsWriteNothing_areNotCharged() {
        exemptPrefixes = List.of("lock/");
        start(config -> config.quotaBytes(LARGE_BYTES));
        call(put("lock/a", 0));
        assertFails(EtcdError.NO_SPACE, send(put("k")));

        var acquire = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(bytes("lock/a")).setVersion(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("lock/a", STATE_BYTES / 10)))
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(bytes("lock/a"))));
        for (int i = 0; i < 3; i++) {
            call(acquire);
            assertFails(
                    EtcdError.LEASE_NOT_FOUND,
                    send(put("lock/a", STATE_BYTES / 10).setLease(4711)));
        }
    }

    @Test
    void storeHasSpaceAgain_exemptionCountsAnew() {
        exemptPrefixes = List.of("lock/");
        start();
        var alarm = AlarmRequest.newBuilder().setAlarm(AlarmType.NOSPACE);
        for (int round = 0; round < 2; round++) {
            call(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE));
            call(put("lock/a", STATE_BYTES / 10));
            assertKeptOutOfTheLog(EtcdError.NO_SPACE, put("lock/a", STATE_BYTES / 10));
            call(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE));
            call(put("lock/a", 0));
        }
    }

    @Test
    void heapIsFarOverItsLimit_nothingIsExempt() {
        exemptPrefixes = List.of("lock/");
        start();
        memory.of(Budget.STATE).measureWith(() -> STATE_BYTES * 5 / 4);
        await("a lower limit", () -> {
            memberClock.advance(Duration.ofMillis(50));
            return ownReport().getExemptLimitBytes() == 0;
        });
        assertFails(EtcdError.NO_SPACE, send(put("lock/a", 0)));
        assertFails(EtcdError.NO_SPACE, send(LeaseGrantRequest.newBuilder().setTTL(60)));
    }

    @Test
    void overQuotaButWouldFailAnyway_raisesNoAlarm() {
        start(config -> config.quotaBytes(LARGE_BYTES));
        assertKeptOutOfTheLog(EtcdError.LEASE_NOT_FOUND, put("k").setLease(4711));
        assertFalse(hasAlarm());
    }

    @Test
    void keyExceedsTheFreeHeap_raisesTheAlarm() {
        start();
        call(put("a" + LONG_KEY));
        assertFails(EtcdError.NO_SPACE, send(put("b" + LONG_KEY)));
        assertTrue(hasAlarm());
        assertEquals(1, writes());
    }

    @Test
    void pendingCommand_countsAgainstTheHeapUntilItsOutcome() {
        start();
        pauseWal();
        var pending = send(put("a" + LONG_KEY, 0).setIgnoreValue(true));
        awaitProposals(1);
        assertFails(EtcdError.TOO_MANY_REQUESTS, send(put("b" + LONG_KEY)));
        resumeWal();
        assertFails(EtcdError.KEY_NOT_FOUND, pending);
        call(put("b" + LONG_KEY));
    }

    @Test
    void authChangePrecedesTheCommandInTheLog_isProposedAgain() { // spec A-24
        var add = AuthRoleAddRequest.newBuilder().setName("unrelated");
        awaitResult(putBehind(InternalRaftRequest.newBuilder().setAuthRoleAdd(add)));
        assertEquals(1, writes());
    }

    @Test
    void revocationPrecedesTheCommandInTheLog_isDenied() { // spec A-24
        var delete = AuthRoleDeleteRequest.newBuilder().setRole("writer");
        assertFails(
                EtcdError.PERMISSION_DENIED,
                putBehind(InternalRaftRequest.newBuilder().setAuthRoleDelete(delete)));
        assertEquals(0, writes());
    }

    @Test
    void commandForOneTerm_isAppliedOnlyInThatTerm() {
        start();
        var put = new Put(put("k").build(), PutOptions.getDefaultInstance());
        long term = member.status().term();
        assertFails(EtcdError.LEADER_CHANGED, processor.call(put, term + 1, PutResponse.class));
        awaitResult(processor.call(put, term, PutResponse.class));
        assertEquals(1, writes());
    }

    @Test
    void txnComparesTheSameKeysOverAndOver_isRejectedBeforeTheLog() {
        start();
        for (int i = 0; i < 16; i++) call(put("k" + i, 192 << 10));
        var compare =
                Compare.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();
        var txn = TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put("k", 0)));
        call(txn.addAllCompare(Collections.nCopies(10, compare)));
        txn.addAllCompare(Collections.nCopies(110, compare));
        for (var repeated : List.of(txn, txn.clone().clearFailure())) {
            assertTrue(failureOf(send(repeated)).message().endsWith("the same keys too often"));
        }
        assertEquals(17, writes());
    }

    /** Sends a put that is authorized before the change is applied, and follows it in the log. */
    private CompletableFuture<Message> putBehind(InternalRaftRequest.Builder authChange) {
        start();
        enableAuth();
        pauseWal();
        authChange.setHeader(CommandPayload.internalHeader(member.nextRequestId()));
        member.propose(CommandPayload.of(authChange.build()), outcome -> {});
        var request = new Request(put("k"));
        request.token = "writer";
        var response = request.send();
        awaitProposals(2);
        resumeWal();
        return response;
    }

    private void assertKeptOutOfTheLog(EtcdError error, Message.Builder command) {
        long index = member.state().appliedIndex();
        assertFails(error, send(command));
        assertEquals(index, member.state().appliedIndex());
    }

    private boolean hasAlarm() {
        return member.state().alarms().any(AlarmType.NOSPACE);
    }
}
