package io.actd.extensions.managed;

import static io.actd.actors.cluster.TestCluster.await;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.actors.api.MemberChange;
import io.actd.actors.cluster.TestCluster;
import io.actd.actors.cluster.TestMember;
import io.actd.actors.maintenance.NoSpaceAlarm;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.ManagedChange;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.statemachine.CommandPayload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas of a managed cluster. The policy is paused: the tests make its decisions. */
@Tag("slow")
class ReplicaTest {
    @TempDir
    Path dir;

    private TestCluster managedCluster() {
        var paused =
                MembershipSettings.newBuilder().setVoters(3).setPaused(true).build();
        return ManagedTestCluster.start(
                dir, paused, false, new CorruptionCheckSettings(false, Duration.ZERO, Duration.ofMillis(200)));
    }

    private static void propose(MemberApi member, CommandPayload command) {
        var outcome = new CompletableFuture<Outcome>();
        member.propose(command, outcome::complete);
        ok(outcome);
    }

    private static TestMember decide(TestCluster cluster, MembershipEvent.Action action, TestMember member) {
        var leader = cluster.leader();
        var change = ManagedChange.newBuilder()
                .setVersion(ManagedTable.of(leader.api()).get().getVersion())
                .setEvent(MembershipEvent.newBuilder().setAction(action).setMemberId(member.id));
        ok(leader.change(new MemberChange.Automatic(
                ManagedChanges.of(change.build()), leader.api().status().term())));
        await("applied", () -> member.api().isReplica() == (action == MembershipEvent.Action.DEMOTE));
        return member;
    }

    private static void fillHeap(TestMember member, int percent) {
        var heap = member.api().memory().of(MemoryBudgets.Budget.STATE);
        long bytes = heap.limitBytes() * percent / 100;
        heap.measureWith(() -> bytes);
    }

    private static boolean hasAlarm(TestCluster cluster) {
        return cluster.leader().api().state().alarms().any(AlarmType.NONE);
    }

    @Test
    void leaderDemotedAndPromoted_failsNoRequestOrWatch() {
        try (var cluster = managedCluster()) {
            var member = cluster.leader();
            ok(member.grant(7, 60));
            var values = member.watch("k", 1);
            decide(cluster, MembershipEvent.Action.DEMOTE, member);
            var read = member.get("k");
            var renewal = member.keepAliveLater(7);
            ok(member.put("k", "as replica"));
            ok(read);
            ok(renewal);
            assertFalse(member.api().status().isLeader());

            decide(cluster, MembershipEvent.Action.PROMOTE, member);
            ok(cluster.leader().transferTo(member.id));
            ok(member.put("k", "as leader"));
            await("both events", () -> values.equals(List.of("as replica", "as leader")));
        }
    }

    @Test
    void heapFills_replicaLeavesServiceWithoutAlarmAndReturns() {
        try (var cluster = managedCluster()) {
            var replica = decide(cluster, MembershipEvent.Action.DEMOTE, cluster.follower());
            var leader = cluster.leader();
            var notified = new CompletableFuture<Boolean>();
            replica.api().onFitnessChanged(() -> {
                if (replica.api().serviceError() != null) notified.complete(true);
            });
            fillHeap(replica, 110);
            awaitResult(notified);
            assertEquals(EtcdError.MEMBER_NO_SPACE, replica.api().serviceError());
            ok(leader.put("k", "1"));
            assertEquals("1", replica.valueOf("k"));

            fillHeap(replica, 130);
            await("ignores the leader", () -> !replica.api().status().hasLeader());
            ok(leader.put("k", "2"));
            await("reported", () -> awaitResult(
                            leader.api().statusOf(replica.id).toCompletableFuture())
                    .getProblem()
                    .equals("its heap is full"));
            assertEquals("1", replica.localValueOf("k"));

            fillHeap(replica, 50);
            await("in service", () -> replica.api().serviceError() == null);
            assertEquals("2", replica.valueOf("k"));
        }
    }

    @Test
    void fullVoterDemoted_itsAlarmsAreClearedAndNotRaisedAgain() {
        try (var cluster = managedCluster()) {
            var member = cluster.follower();
            fillHeap(member, 110);
            await("NOSPACE", () -> hasAlarm(cluster));
            ok(member.propose(request -> request.setAlarm(AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setMemberID(member.id)
                    .setAlarm(AlarmType.CORRUPT))));
            decide(cluster, MembershipEvent.Action.DEMOTE, member);
            await("cleared", () -> !hasAlarm(cluster));
            propose(member.api(), NoSpaceAlarm.of(member.api(), member.api()));
            ok(cluster.leader().put("k", "v"));
        }
    }
}
