package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.grantCommand;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members of several versions, and with several flags, apply one log. */
class UpgradeTest {
    private static final UnknownFieldSet LATER = UnknownFieldSet.newBuilder()
            .addField(1999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    private final List<StateMachineFixture> machines = new ArrayList<>();

    @AfterEach
    void close() {
        machines.forEach(StateMachineFixture::close);
    }

    private StateMachineFixture machine(long minLeaseTtlSeconds, int maxLearners, ServerVersion version) {
        var machine = new StateMachineFixture(
                new StateMachine.Options(0, minLeaseTtlSeconds, maxLearners, version, List.of()));
        machines.add(machine);
        return machine;
    }

    private static ApplyResult raise(StateMachineFixture machine, String version) {
        return machine.apply(command()
                .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(version)));
    }

    private static byte[] learner(long id, int maxLearners) {
        var member = Member.newBuilder().setID(id).addPeerURLs("http://h:" + id).setIsLearner(true);
        return ConfChanges.add(id, member.build(), maxLearners);
    }

    /** Both state machines return the same result and have the same state. */
    private static void alike(
            StateMachineFixture one, StateMachineFixture other, Function<StateMachineFixture, ApplyResult> entry) {
        assertEquals(entry.apply(one).outcome(), entry.apply(other).outcome());
        assertEquals(
                one.state().maintenance().hash(), other.state().maintenance().hash());
    }

    @Test
    void upgradedCluster_membersWithDifferentFlagsApplyIdentically() { // spec L-2, M-5
        var one = machine(2, 1, ServerVersion.CURRENT);
        var other = machine(9, 3, ServerVersion.CURRENT);
        alike(one, other, m -> raise(m, ServerVersion.CURRENT.toString()));
        alike(one, other, m -> m.apply(grantCommand(1, 5)));
        alike(one, other, m -> m.apply(grantCommand(2, 0)));
        alike(one, other, m -> m.change(learner(4, 2)));
        alike(one, other, m -> m.change(learner(5, 2)));
        alike(one, other, m -> m.change(learner(6, 2)));
        alike(one, other, m -> m.change(learner(8, 0)));
        assertEquals(2, one.state().membership().learners().size());
        assertEquals(5, one.state().leases().all().getFirst().ttlSeconds());
    }

    @Test
    void clusterNotYetUpgraded_memberAppliesItsLocalLimits() {
        var machine = machine(9, 1, ServerVersion.CURRENT);
        raise(machine, "3.6.0");
        assertFalse(machine.state().members().allows(Feature.EXTENSIONS));
        assertEquals(9, machine.grant(1, 5).getTTL());
        machine.change(learner(4, 3));
        assertTrue(machine.change(learner(5, 3)).outcome() instanceof Outcome.Failure);

        raise(machine, ServerVersion.CURRENT.toString());
        assertEquals(5, machine.grant(2, 5).getTTL());
        machine.crash();
        assertTrue(machine.state().members().allows(Feature.EXTENSIONS));
        assertEquals(9, machine.state().leases().all().getFirst().ttlSeconds());
    }

    @Test
    void clientsAndOlderServers_seeAnEtcdVersion() { // spec OP-53, MT-17
        var machine = machine(2, 1, ServerVersion.CURRENT);
        raise(machine, ServerVersion.CURRENT.toString());
        assertEquals("3.7.0", machine.state().members().clusterVersion());
        assertEquals("3.7.0", machine.state().members().storageVersion());
        assertNotEquals("3.7.0", String.valueOf(machine.state().members().version()));
    }

    @ParameterizedTest
    @CsvSource({"3.7.0+5.actd-0.1.0, false", "3.7.0+7.actd-0.1.0, true", "3.7.0+12.actd-0.2.0, true"})
    void logOfAnEarlierRelease_isAppliedAsThatReleaseDid(String version, boolean recordsGrant) {
        var machine = machine(9, 1, ServerVersion.CURRENT);
        raise(machine, version);
        machine.apply(grantCommand(1, 5).setHeader(RequestHeader.newBuilder().setID(77)));
        machine.change(learner(4, 2));
        machine.change(learner(5, 2));
        machine.crash();

        var lease = machine.state().leases().all().getFirst();
        assertEquals(5, lease.ttlSeconds());
        assertEquals(recordsGrant, lease.grantId() != 0);
        assertEquals(2, machine.state().membership().learners().size());
    }

    /**
     * If this fails, a member of that release would stop at an entry which the cluster allows. Add a feature for the
     * new command or field.
     */
    @Test
    void featuresOfTheLastRelease_coverOnlyTheFieldsThatItKnows() {
        var released = ServerVersion.OLDEST_PEER;
        var allowed = InternalRaftRequest.getDescriptor().getFields().stream()
                .filter(field -> field.getNumber() != InternalRaftRequest.EXEMPTION_FIELD_NUMBER
                        || released.has(Feature.EXEMPT_USAGE))
                .filter(field -> field.getContainingOneof() == null
                        || released.has(Feature.of(InternalRaftRequest.CommandCase.forNumber(field.getNumber()))))
                .map(field -> field.getNumber())
                .sorted();
        assertEquals(
                "[1, 3, 4, 5, 6, 7, 8, 9, 10, 11, 100, 200, 201, 202, 203, 204, 205,"
                        + " 206, 207, 208, 209, 210, 211, 212, 1000, 1011, 1012, 1013, "
                        + "1100, 1101, 1102, 1103, 1104, 1105, 1106, 1107, 1200, 1201,"
                        + " 1202, 1203, 1204, 1300, 1301, 1302, 9900]",
                allowed.toList().toString());
    }

    @Test
    void commandOfALaterVersion_stopsTheMember() { // track record D21
        var machine = machine(2, 1, ServerVersion.CURRENT);
        raise(machine, ServerVersion.CURRENT.toString());
        var put = command().setPut(TestRequests.put("a", "1")).setUnknownFields(LATER);
        var failure = assertThrows(IllegalStateException.class, () -> machine.apply(put));
        assertEquals(
                "the log holds a command with the fields [4, 100, 1999], which this server, "
                        + ServerVersion.CURRENT
                        + ", does not know; start this member with a release that speaks 3.7.0, actd "
                        + ServerVersion.CURRENT.release() + " or later",
                failure.getMessage());
        assertEquals(1, machine.state().store().revision(), "not applied by half");
    }

    @Test
    void confChangeOfALaterVersion_stopsTheMember() {
        var machine = machine(2, 1, ServerVersion.CURRENT);
        // An unknown type would otherwise be read as the first one.
        var later = ConfChange.newBuilder().setNodeId(5).setUnknownFields(LATER).build();
        var entry = Payload.of(later.toByteArray());
        assertThrows(IllegalStateException.class, () -> machine.apply(Entry.Type.CONF_CHANGE, entry));
        assertTrue(machine.state().members().all().isEmpty());
    }

    @Test
    void newerClusterVersion_errorNamesTheRequiredRelease() { // spec OP-53
        var machine = machine(2, 1, new ServerVersion(3, 7, 13, "0.2.0"));
        var failure = assertThrows(IllegalStateException.class, () -> raise(machine, "3.7.0+14.actd-0.3.0"));
        assertEquals(
                "invalid downgrade; server version is lower than determined cluster version: "
                        + "3.7.0+13.actd-0.2.0 < 3.7.0+14.actd-0.3.0; "
                        + "start this member with a release that speaks 3.7.0, actd 0.3.0 or later",
                failure.getMessage());
    }
}
