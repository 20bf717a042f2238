package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.raft.Entry;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.testkit.Operations;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Alarms and space (spec MT-1 to MT-8). */
class AlarmTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private static AlarmMember alarm(long memberId, AlarmType type) {
        return AlarmMember.newBuilder().setMemberID(memberId).setAlarm(type).build();
    }

    private List<AlarmMember> ask(AlarmAction action, long memberId, AlarmType type) {
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(memberId)
                .setAlarm(type);
        return machine.alarm(request).getAlarmsList();
    }

    private void assertAccepted(InternalRaftRequest.Builder command) {
        assertInstanceOf(Outcome.Success.class, machine.apply(command).outcome());
    }

    private void assertRejected(EtcdError expected, InternalRaftRequest.Builder command) {
        assertEquals(expected, errorOf(machine.apply(command)));
    }

    @Test
    void get_listsByTypeForAllMembers() { // spec MT-2
        ask(AlarmAction.ACTIVATE, 2, AlarmType.CORRUPT);
        ask(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE);
        assertEquals(
                List.of(alarm(1, AlarmType.NOSPACE), alarm(2, AlarmType.CORRUPT)),
                ask(AlarmAction.GET, 99, AlarmType.NONE));
        assertEquals(List.of(alarm(2, AlarmType.CORRUPT)), ask(AlarmAction.GET, 99, AlarmType.CORRUPT));
        assertEquals(2, machine.state().alarms().active(AlarmType.NONE).size());
        assertTrue(machine.state().alarms().any(AlarmType.CORRUPT));
    }

    @Test
    void activate_addsThatAlarmOnce() { // spec MT-3
        assertEquals(List.of(alarm(0, AlarmType.NOSPACE)), ask(AlarmAction.ACTIVATE, 0, AlarmType.NOSPACE));
        assertEquals(List.of(alarm(0, AlarmType.NOSPACE)), ask(AlarmAction.ACTIVATE, 0, AlarmType.NOSPACE));
        assertEquals(List.of(), ask(AlarmAction.ACTIVATE, 5, AlarmType.NONE));
        assertEquals(List.of(alarm(0, AlarmType.NOSPACE)), ask(AlarmAction.GET, 0, AlarmType.NONE));
    }

    @Test
    void deactivate_removesOnlyThatAlarm() { // spec MT-4
        ask(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE);
        assertEquals(List.of(), ask(AlarmAction.DEACTIVATE, 2, AlarmType.NOSPACE));
        assertEquals(List.of(), ask(AlarmAction.DEACTIVATE, 1, AlarmType.NONE));
        assertEquals(List.of(alarm(1, AlarmType.NOSPACE)), ask(AlarmAction.DEACTIVATE, 1, AlarmType.NOSPACE));
        assertFalse(machine.state().alarms().any(AlarmType.NONE));
    }

    @Test
    void memberDeactivatesNoSpace_alarmOfAClientStays() {
        machine.apply(command()
                .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(ServerVersion.CURRENT.toString())));
        ask(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE);
        for (long id = 1; id <= 3; id++) askAsMember(AlarmAction.ACTIVATE, id);
        ask(AlarmAction.ACTIVATE, 2, AlarmType.NOSPACE);
        machine.reopen();
        for (long id = 1; id <= 3; id++) askAsMember(AlarmAction.DEACTIVATE, id);
        assertEquals(
                List.of(alarm(1, AlarmType.NOSPACE), alarm(2, AlarmType.NOSPACE)),
                ask(AlarmAction.GET, 0, AlarmType.NONE));
    }

    private void askAsMember(AlarmAction action, long memberId) {
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(memberId)
                .setAlarm(AlarmType.NOSPACE);
        machine.apply(
                Entry.Type.NORMAL,
                CommandPayload.of(command()
                        .setHeader(CommandPayload.internalHeader(1))
                        .setAlarm(request)
                        .build()));
    }

    @Test
    void undefinedAction_isRejected() { // spec MT-4, §21 3
        assertRejected(
                EtcdError.INVALID_ALARM_ACTION,
                command().setAlarm(AlarmRequest.newBuilder().setActionValue(3)));
    }

    @Test
    void alarms_surviveARestart() { // spec FM-70
        ask(AlarmAction.ACTIVATE, -1, AlarmType.NOSPACE);
        ask(AlarmAction.ACTIVATE, 0, AlarmType.CORRUPT);
        ask(AlarmAction.DEACTIVATE, 0, AlarmType.CORRUPT);
        machine.reopen();
        assertEquals(
                List.of(alarm(-1, AlarmType.NOSPACE)), machine.state().alarms().active(AlarmType.NONE));
    }

    @Test
    void bothAlarmsActive_corruptTakesPrecedence() { // etcd 3.7.1
        ask(AlarmAction.ACTIVATE, 99, AlarmType.NOSPACE);
        assertTrue(machine.state()
                        .alarms()
                        .check(Commands.decode(command().setPut(put("b", "1")).build(), List.of())
                                .policy()
                                .blockedBy())
                == EtcdError.NO_SPACE);
        ask(AlarmAction.ACTIVATE, 99, AlarmType.CORRUPT);
        assertFalse(machine.state()
                        .alarms()
                        .check(Commands.decode(command().setPut(put("b", "1")).build(), List.of())
                                .policy()
                                .blockedBy())
                == EtcdError.NO_SPACE);
        assertRejected(EtcdError.CORRUPT, command().setPut(put("b", "1")));
    }

    @Test
    void noSpaceAlarm_blocksOnlyCommandsThatUseSpace() { // spec MT-7; track record D20
        machine.grant(11, 60);
        machine.put(put("a", "1").setLease(11));
        ask(AlarmAction.ACTIVATE, 99, AlarmType.NOSPACE);
        assertRejected(EtcdError.NO_SPACE, command().setPut(put("b", "1")));
        assertRejected(EtcdError.NO_SPACE, StateMachineFixture.grantCommand(12, 60));
        assertRejected(
                EtcdError.NO_SPACE, command().setTxn(TxnRequest.newBuilder().addFailure(op(txn(op(put("b", "1")))))));
        assertAccepted(command().setTxn(txn(op(delete("zz")), op(get("a")))));
        assertAccepted(command().setDeleteRange(delete("zz")));
        assertAccepted(command().setCompaction(CompactionRequest.newBuilder().setRevision(1)));
        assertAccepted(StateMachineFixture.revokeCommand(11));
        assertEquals(0, machine.range(get("a")).getCount());
        ask(AlarmAction.DEACTIVATE, 99, AlarmType.NOSPACE);
        assertAccepted(command().setPut(put("b", "1")));
    }

    @Test
    void corruptAlarm_blocksEveryChange() { // spec MT-8
        machine.grant(11, 60);
        machine.put("a", "1");
        ask(AlarmAction.ACTIVATE, 99, AlarmType.CORRUPT);
        ask(AlarmAction.ACTIVATE, 98, AlarmType.NOSPACE);
        assertRejected(EtcdError.CORRUPT, command().setPut(put("b", "1")));
        assertRejected(EtcdError.CORRUPT, command().setDeleteRange(delete("b")));
        assertRejected(EtcdError.CORRUPT, command().setTxn(txn(op(delete("b")))));
        assertRejected(
                EtcdError.CORRUPT,
                command().setCompaction(CompactionRequest.newBuilder().setRevision(1)));
        assertRejected(EtcdError.CORRUPT, StateMachineFixture.grantCommand(12, 60));
        assertRejected(EtcdError.CORRUPT, StateMachineFixture.revokeCommand(11));
        assertAccepted(command().setTxn(txn(op(get("a")))));
        assertEquals(1, machine.range(get("a")).getCount());
        assertInstanceOf(
                Outcome.Success.class,
                Operations.read(
                        machine.state(), new ReadOnlyTxn(txn(op(get("a"))).build())));
    }

    @Test
    void quota_countsPutsAndGrants() { // spec MT-5, MT-6, L-19
        try (var small =
                new StateMachineFixture(new StateMachine.Options(500, 2, 1, ServerVersion.CURRENT, List.of()))) {
            var state = small.state();
            assertNull(quotaError(state, command().setPut(put("k", "v")).build()));
            var big = put("k", "v".repeat(243));
            assertEquals(
                    EtcdError.NO_SPACE, quotaError(state, command().setPut(big).build()));
            assertNull(quotaError(
                    state, command().setPut(put("k", "v".repeat(242))).build()));
            assertNull(quotaError(state, StateMachineFixture.grantCommand(1, 1).build()));
            var twice = txn(op(put("k", "v")), op(get("a")), op(txn(op(put("l", "v")))));
            assertEquals(
                    EtcdError.NO_SPACE,
                    quotaError(state, command().setTxn(twice).build()));
            var either = txn(op(put("k", "v"))).addFailure(op(put("l", "v")));
            assertNull(quotaError(state, command().setTxn(either).build()));
            for (int i = 0; i < 10; i++) small.put("k", "v".repeat(100));
            assertEquals(
                    EtcdError.NO_SPACE,
                    quotaError(state, StateMachineFixture.grantCommand(1, 1).build()));
            assertNull(quotaError(state, command().setDeleteRange(delete("k")).build()), "costs nothing");
        }
    }

    @Test
    void noQuota_nothingIsRejected() { // spec MT-5
        assertNull(quotaError(
                machine.state(), command().setPut(put("k", "v".repeat(1 << 20))).build()));
    }

    private static EtcdError quotaError(StateView state, InternalRaftRequest entry) {
        return state.maintenance()
                        .exceedsQuota(Commands.decode(entry, List.of())
                                .cost(state.current())
                                .spaceBytes())
                ? EtcdError.NO_SPACE
                : null;
    }
}
