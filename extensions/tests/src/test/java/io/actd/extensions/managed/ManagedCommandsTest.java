package io.actd.extensions.managed;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.ManagedChange;
import io.actd.protocol.api.ManagedUpdate;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.raft.Membership;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Managed membership as applied state. Members 1 to 3 are voters. */
class ManagedCommandsTest {
    @AutoClose
    private final StateMachineFixture machine =
            new StateMachineFixture(StateMachineFixture.OPTIONS.with(List.of(new ManagedExtension())));

    @BeforeEach
    void bootstrap() {
        for (long id = 1; id <= 3; id++) {
            machine.change(ConfChanges.bootstrap(member(id).build()));
        }
        update(ManagedUpdate.newBuilder()
                .setEnable(MembershipSettings.newBuilder()
                        .setVoters(3)
                        .setVoterGraceMillis(1000)
                        .setReplicaGraceMillis(2000)));
    }

    @Test
    void demotion_survivesACrashWithItsReason() {
        join(member(4), 0);
        update(ManagedUpdate.newBuilder().setMemberId(4).setZone("a"));
        machine.flush();
        change(Action.DEMOTE, 3, managed().getVersion());
        var before = managed();
        machine.crash();
        assertEquals(before, managed());
        assertEquals(
                Membership.of(Set.of(1L, 2L), Set.of(3L, 4L)), machine.state().membership());
        assertEquals(
                List.of(Action.CONFIGURE, Action.JOIN, Action.DEMOTE),
                managed().getEventsList().stream()
                        .map(MembershipEvent::getAction)
                        .toList());
    }

    @Test
    void changeDecidedBeforeAPauseOrAnotherChange_isRejected() {
        long version = managed().getVersion();
        configure(MembershipSettings.newBuilder().setPaused(true));
        assertEquals(EtcdError.MEMBERSHIP_CHANGED, errorOf(change(Action.DEMOTE, 3, version)));
        version = managed().getVersion();
        machine.change(ConfChanges.remove(1, 2));
        assertEquals(EtcdError.MEMBERSHIP_CHANGED, errorOf(change(Action.DEMOTE, 3, version)));
    }

    @Test
    void drainedMember_staysOutUntilTheDrainIsCancelled() {
        assertEquals(EtcdError.NO_STANDBY, errorOf(drain("m3", false)));
        join(member(4), 0);
        update(ManagedUpdate.newBuilder().setMemberId(4).setZone("a"));
        drain("m4", false);
        change(Action.REMOVE, 4, managed().getVersion());
        machine.reopen();
        assertEquals(Map.of(), managed().getZonesMap());
        assertEquals(EtcdError.MEMBER_DRAINED, errorOf(join(member(4).setID(44), 0)));
        drain("m4", true);
        join(member(4).setID(44), 0);
        assertEquals(Set.of(44L), machine.state().membership().learners());
    }

    @Test
    void joinWithTheNameOrUrlOfAMember_mustReplaceIt() {
        assertEquals(EtcdError.MEMBER_EXISTS, errorOf(join(member(4).setName("m3"), 0)));
        assertEquals(EtcdError.PEER_URL_EXISTS, errorOf(join(member(3).setID(4).setName("m4"), 0)));
        join(member(3).setID(4), 3);
        assertEquals(Membership.of(Set.of(1L, 2L), Set.of(4L)), machine.state().membership());
    }

    @Test
    void sourceOfAMoveLosesItsDisk_endsTheMove() {
        join(member(4), 0);
        var promotion = MembershipEvent.newBuilder().setAction(Action.PROMOTE).setMemberId(4);
        machine.change(ConfChanges.automatic(
                1,
                ManagedChanges.of(ManagedChange.newBuilder()
                        .setVersion(managed().getVersion())
                        .setEvent(promotion)
                        .setMovingFrom(3)
                        .build())));
        join(member(5), 0);
        machine.change(ConfChanges.update(1, 5, List.of()));
        assertEquals(3, managed().getMovingFrom());
        join(member(3).setID(33), 3);
        assertEquals(0, managed().getMovingFrom());
    }

    @Test
    void replicaThatIsToRestoreTheVoters_isNotDrained() {
        join(member(3).setID(33), 3);
        assertEquals(EtcdError.NO_STANDBY, errorOf(drain("m3", false)));
    }

    @Test
    void nameOfSeveralMembers_isNotDrained() {
        machine.change(
                ConfChanges.add(1, member(4).setName("m3").setIsLearner(true).build(), 0));
        assertEquals(EtcdError.INVALID_REQUEST, errorOf(drain("m3", false)));
    }

    @Test
    void manyJoinsAndChanges_areBounded() {
        for (long id = 4; id <= ManagedTable.MAX_MEMBERS; id++) join(member(id), 0);
        assertEquals(EtcdError.TOO_MANY_MEMBERS, errorOf(join(member(99), 0)));
        for (int i = 0; i < ManagedTable.MAX_EVENTS; i++) {
            configure(MembershipSettings.newBuilder().setLeaderZone("z" + i));
        }
        assertEquals(ManagedTable.MAX_EVENTS, managed().getEventsCount());
    }

    @Test
    void invalidSettings_changeNothing() {
        var before = managed();
        for (var settings : List.of(
                MembershipSettings.newBuilder().setVoters(4),
                MembershipSettings.newBuilder().setLeaderZone("z".repeat(64)),
                MembershipSettings.newBuilder().setVoterGraceMillis(-1),
                MembershipSettings.newBuilder().setVoterGraceMillis(2001),
                MembershipSettings.newBuilder().setReplicaGraceMillis(Long.MAX_VALUE))) {
            assertEquals(EtcdError.INVALID_REQUEST, errorOf(configure(settings)));
        }
        assertEquals(before, managed());
    }

    @Test
    void manualAgain_rejectsJoins() {
        update(ManagedUpdate.newBuilder().setDisable(true));
        machine.reopen();
        assertFalse(managed().hasSettings());
        assertEquals(EtcdError.MEMBERSHIP_NOT_MANAGED, errorOf(join(member(4), 0)));
    }

    private ManagedMembership managed() {
        return ManagedTable.of(machine.state().current()).get();
    }

    private static Member.Builder member(long id) {
        return Member.newBuilder().setID(id).setName("m" + id).addPeerURLs("http://m" + id + ":2380");
    }

    private void update(ManagedUpdate.Builder update) {
        machine.apply(command().setManagedUpdate(update));
    }

    private ApplyResult configure(MembershipSettings.Builder settings) {
        return machine.apply(
                command().setMembershipSet(MembershipSetRequest.newBuilder().setSettings(settings)));
    }

    private ApplyResult drain(String name, boolean cancel) {
        return machine.apply(command()
                .setMemberDrain(MemberDrainRequest.newBuilder().setName(name).setCancel(cancel)));
    }

    private ApplyResult join(Member.Builder replica, long lostId) {
        return machine.change(ConfChanges.automatic(1, ManagedChanges.join(replica.build(), lostId, 0)));
    }

    private ApplyResult change(Action action, long id, long version) {
        var event = MembershipEvent.newBuilder().setAction(action).setMemberId(id);
        return machine.change(ConfChanges.automatic(
                1,
                ManagedChanges.of(ManagedChange.newBuilder()
                        .setVersion(version)
                        .setEvent(event)
                        .build())));
    }
}
