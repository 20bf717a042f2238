package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.assertRejected;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberRemovedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberListResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Spec cluster.md: membership changes and leadership transfers. */
@Tag("slow")
class MembershipChangeTest {
    @TempDir
    Path dir;

    private static MemberChange add(long id, boolean learner) {
        return new MemberChange.Add(Member.newBuilder()
                .setID(id)
                .addPeerURLs(TestCluster.urlOf(id))
                .setIsLearner(learner)
                .build());
    }

    // §6, thesis §4.1: the membership changes while the cluster runs, and a removed member stops after the commit.
    // Thesis §4.2.1: a learner becomes a voter once it has caught up (in actd: to 90 % of the leader's log).
    @Test
    void learnerAdded_catchesUpIsPromotedAndRemoved() { // spec M-5, M-8, M-10, OP-36, OP-58
        try (var cluster = TestCluster.ofThree(dir)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            var list = ok(MemberListResponse.class, follower.change(add(4, true)));
            assertEquals(4, list.getMembersCount());
            assertEquals(0, list.getHeader().getRevision()); // spec M-12
            assertRejected(EtcdError.TOO_MANY_LEARNERS, follower.change(add(5, true)));
            assertRejected(
                    EtcdError.LEARNER_NOT_READY, follower.change(new MemberChange.Promote(4))); // it never started

            var joined = cluster.join(4);
            TestCluster.await(
                    "caught up",
                    () -> joined.isReady() && joined.localValueOf("k").equals("v"));
            TestCluster.await(
                    "promoted",
                    () -> awaitResult(follower.change(new MemberChange.Promote(4))) instanceof Outcome.Success);
            assertRejected(EtcdError.MEMBER_NOT_LEARNER, follower.change(new MemberChange.Promote(4)));
            // Only the leader decides, so only the leader counts promotions (spec operations.md §8.1).
            var metrics = cluster.leader().metrics;
            assertEquals(1, metrics.count("promoted"));
            assertEquals(1, metrics.count(EtcdError.MEMBER_NOT_LEARNER.text()));
            assertTrue(metrics.count(EtcdError.LEARNER_NOT_READY.text()) >= 1);
            ok(joined.put("k", "by the new one"));
            assertEquals("by the new one", joined.valueOf("k"));
            cluster.assertAllEqual();

            ok(follower.change(new MemberChange.Remove(4)));
            assertInstanceOf(MemberRemovedException.class, joined.exitCause());
            joined.awaitExit();
            follower.awaitEvents(3, MemberEvent.ConfChangeApplied.class);
            assertRejected(EtcdError.MEMBER_NOT_FOUND, follower.change(new MemberChange.Remove(4)));
            assertRejected(EtcdError.MEMBER_NOT_FOUND, follower.change(add(4, true))); // spec H-7
            joined.start();
            TestCluster.await("refused to start", () -> joined.ready().isCompletedExceptionally());
        }
    }

    @Test
    void concurrentChanges_areAllApplied() { // spec M-6
        try (var cluster = TestCluster.ofThree(dir)) {
            var responses = new ArrayList<CompletableFuture<Outcome>>();
            for (var member : cluster.all()) {
                responses.add(
                        member.change(new MemberChange.Update(member.id, List.of("http://127.0.0.1:" + member.id))));
            }
            responses.forEach(TestMember::ok);
            cluster.assertAllEqual();
            for (var member : cluster.leader().api().state().members().all()) {
                assertEquals(List.of("http://127.0.0.1:" + member.getID()), member.getPeerURLsList());
            }
        }
    }

    @Test
    void addedVoter_countsOnceItIsStarted() { // spec M-13
        try (var cluster = TestCluster.ofThree(dir)) {
            cluster.awaitAll("all can do it", m -> m.api().state().members().allows(Feature.EXTENSIONS));
            ok(cluster.leader().change(add(4, false)));
            cluster.follower().stop();
            ok(cluster.leader().put("k", "of two of three"));
            var joined = cluster.join(4);
            TestCluster.await("ready", joined::isReady);
            assertEquals(4, cluster.leader().api().state().membership().voters().size());
            ok(joined.put("k", "of three of four"));
        }
    }

    @Test
    void unknownNewMemberLeads_laggingFollowerLearnsItsAddress() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var away = cluster.follower();
            cluster.isolate(away);
            var present = cluster.without(away);
            ok(cluster.leaderAmong(present).change(add(4, false)));
            var joined = cluster.join(4);
            TestCluster.await("ready", joined::isReady);
            ok(cluster.leaderAmong(present).transferTo(4));
            TestCluster.await("leads", () -> joined.api().status().isLeader());
            ok(joined.put("k", "v"));
            cluster.network.heal();
            TestCluster.await("caught up", () -> away.localValueOf("k").equals("v"));
        }
    }

    @Test
    void memberWithoutQuorum_isNotReadyButDescribesCluster() { // spec OP-35
        try (var cluster = TestCluster.ofThree(dir)) {
            ok(cluster.leader().change(add(4, false)));
            cluster.assertAllEqual();
            cluster.all().forEach(TestMember::kill);
            var one = cluster.member(1);
            one.start(); // one of four: it may miss other new members, so it asks the others
            TestCluster.await("described", () -> one.describe().getReady());
            var reported = one.describe().getMembersList();
            assertEquals(
                    List.of(1L, 2L, 3L, 4L),
                    reported.stream().map(Member::getID).toList());
            assertFalse(one.isReady());
            cluster.allowDivergence("one of four has no majority");
        }
    }

    @Test
    void invalidChanges_failWithEtcdErrors() { // spec M-4, M-9, M-10
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            assertRejected(EtcdError.MEMBER_EXISTS, follower.change(add(2, false)));
            var taken = new MemberChange.Update(1, List.of(TestCluster.urlOf(2)));
            assertRejected(EtcdError.PEER_URL_EXISTS, follower.change(taken));
            assertRejected(
                    EtcdError.MEMBER_NOT_FOUND, follower.change(new MemberChange.Update(9, List.of("http://a:1"))));
            assertRejected(EtcdError.MEMBER_NOT_FOUND, follower.change(new MemberChange.Promote(9)));
            assertRejected(EtcdError.MEMBER_NOT_LEARNER, follower.change(new MemberChange.Promote(1)));
        }
    }

    @Test
    void peersConnectedTooBriefly_strictCheckRejectsAdd() { // spec M-7, OP-55
        try (var cluster = TestCluster.ofThree(dir, MemberConfig.Reconfiguration.DEFAULTS)) {
            var follower = cluster.follower();
            TestCluster.await("connected to both peers", () -> cluster.without(follower).stream()
                    .allMatch(peer -> follower.api().connections().isConnected(peer.id)));
            assertRejected(
                    EtcdError.UNHEALTHY, follower.change(add(4, true))); // it has not been connected for long enough
        }
    }

    @Test
    void removedLeader_exitsAndPeersElectAnother() { // thesis §4.2.2, spec OP-58
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var others = cluster.without(leader);
            ok(leader.change(new MemberChange.Remove(leader.id)));
            assertInstanceOf(MemberRemovedException.class, leader.exitCause());
            var next = cluster.leaderAmong(others);
            ok(next.put("k", "v"));
            assertEquals(2, next.api().state().members().all().size());
            leader.awaitExit();
        }
    }

    @Test
    void leaderOfTwoRemoved_otherVoterNeedsNoFurtherMessageFromIt() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var third = cluster.follower();
            ok(cluster.leader().change(new MemberChange.Remove(third.id)));
            third.kill();
            var leader = cluster.leader();
            var other = cluster.follower();
            long term = leader.api().status().term();
            ok(leader.change(new MemberChange.Remove(leader.id)));
            assertTrue(leader.api().status().term() > term, "the next leader has committed the removal");
            leader.kill();
            ok(other.put("k", "v"));
        }
    }

    // Thesis §3.10: leadership can be transferred to a more suitable member.
    @Test
    void leadershipTransfer_succeedsOnlyToReachableVoter() { // spec MT-12
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var transferee = cluster.follower();
            assertRejected(EtcdError.NOT_LEADER, transferee.transferTo(transferee.id));
            assertRejected(EtcdError.BAD_TRANSFEREE, leader.transferTo(9));
            ok(leader.transferTo(leader.id));
            ok(leader.transferTo(transferee.id));
            assertEquals(transferee.id, leader.api().status().leader());
            ok(leader.put("k", "v"));
            assertEquals(transferee, cluster.leader());

            cluster.isolate(leader);
            assertRejected(EtcdError.TIMEOUT_LEADER_TRANSFER, transferee.transferTo(leader.id));
            cluster.network.heal();
        }
    }

    // Thesis §3.10.
    @Test
    void leaderStops_transfersLeadershipFirst() { // spec OP-62
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var others = cluster.without(leader);
            leader.stop();
            cluster.network.close(leader.id);
            assertNull(leader.exitCause());
            var next = cluster.leaderAmong(others);
            assertEquals(next.id, leader.api().status().leader(), "it saw the other lead before it exited");
        }
    }
}
