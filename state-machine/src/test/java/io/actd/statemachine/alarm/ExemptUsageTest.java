package io.actd.statemachine.alarm;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.grantCommand;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.Exemption;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.TestRequests;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits of the commands that a full store accepts. */
class ExemptUsageTest {
    /** Room for three of the puts, or for twelve leases. */
    private static final long LIMIT_BYTES = 6500;

    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture();

    @BeforeEach
    void raiseAlarm() {
        alarm(AlarmAction.ACTIVATE);
    }

    private void alarm(AlarmAction action) {
        machine.alarm(AlarmRequest.newBuilder().setAction(action).setAlarm(AlarmType.NOSPACE));
    }

    private static Exemption.Builder exemption(String prefix) {
        return Exemption.newBuilder().setPrefix(copyFromUtf8(prefix)).setLimitBytes(LIMIT_BYTES);
    }

    /** Returns how many commands are accepted before the first is rejected for lack of space. */
    private int fill(Exemption.Builder exemption, IntFunction<InternalRaftRequest.Builder> command) {
        for (int accepted = 0; accepted < 100; accepted++) {
            var result = machine.apply(command.apply(accepted).setExemption(exemption));
            if (result.outcome() instanceof Outcome.Success) continue;
            assertEquals(EtcdError.NO_SPACE, errorOf(result));
            return accepted;
        }
        return Integer.MAX_VALUE;
    }

    private int overwrite(Exemption.Builder exemption) {
        var put = TestRequests.put(exemption.getPrefix().toStringUtf8() + "k", "v".repeat(1000));
        return fill(exemption, i -> command().setPut(put));
    }

    private int grant(long firstId) {
        return fill(exemption(""), i -> grantCommand(firstId + i, 60));
    }

    @Test
    void usedUpAccount_outlastsRestartsAndLeavesTheOthersAlone() {
        assertEquals(3, overwrite(exemption("a/")));
        machine.crash();
        assertEquals(0, overwrite(exemption("a/")));
        assertEquals(12, grant(100));
        machine.reopen();
        assertEquals(0, overwrite(exemption("a/")));
        assertEquals(0, grant(200));
        assertEquals(3, overwrite(exemption("b/")));
    }

    @Test
    void putThatKeepsTheValue_isChargedForIt() {
        machine.apply(
                command().setPut(TestRequests.put("a/k", "v".repeat(1000))).setExemption(exemption("a/")));
        var touch = TestRequests.put("a/k", "").setIgnoreValue(true);
        assertEquals(2, fill(exemption("a/"), i -> command().setPut(touch)));
    }

    @Test
    void noAlarm_chargesOnlyIfTheProposerIsFull() {
        overwrite(exemption("a/"));
        alarm(AlarmAction.DEACTIVATE);
        assertEquals(Integer.MAX_VALUE, overwrite(exemption("a/")));
        assertEquals(3, overwrite(exemption("a/").setStoreFull(true)));
    }

    @Test
    void compaction_givesBackOnlyWhatItRemoves() {
        overwrite(exemption("a/"));
        machine.compact(machine.state().store().revision());
        assertEquals(2, overwrite(exemption("a/")));

        machine.delete(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("a/k")));
        machine.compact(machine.state().store().revision() - 1);
        assertEquals(0, overwrite(exemption("a/")));
        machine.compact(machine.state().store().revision());
        assertEquals(3, overwrite(exemption("a/")));
    }

    @Test
    void revokedLease_makesRoomForOneGrant() {
        grant(100);
        machine.revoke(100);
        assertEquals(1, grant(200));
    }
}
