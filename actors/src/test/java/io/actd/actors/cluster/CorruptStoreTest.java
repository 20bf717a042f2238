package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.actors.peer.PeerMessage.SnapshotRequest;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.CompactionRequest;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A record in one member's store changes on disk. A majority has another hash, so the member gets the leader's
 * snapshot.
 */
class CorruptStoreTest {
    private static final Duration OFTEN = Duration.ofMillis(100);
    private static final CorruptionCheckSettings STORES = new CorruptionCheckSettings(false, OFTEN, Duration.ZERO);
    private static final CorruptionCheckSettings COMPACTIONS = new CorruptionCheckSettings(false, Duration.ZERO, OFTEN);
    private static final CorruptionCheckSettings BEFORE_SERVING =
            new CorruptionCheckSettings(true, Duration.ZERO, Duration.ZERO);

    @TempDir
    Path dir;

    /** Stops a member that has all entries, so that it needs nothing from its peers when it restarts. */
    private static void stopAndCorrupt(TestCluster cluster, TestMember member, String value) {
        TestCluster.await("it has the key", () -> member.localValueOf("k").equals("v"));

        member.stop();
        cluster.network.close(member.id);
        member.corrupt("k", value);
    }

    private static void awaitRepair(TestMember member) {
        TestCluster.await("the right value", () -> member.localValueOf("k").equals("v"));
        assertFalse(member.isCorrupt());
    }

    @Test
    void corruptFollowerDuringWrites_isRepairedFromLeader() { // spec OP-102
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            var writer = cluster.without(follower).getFirst();
            TestCluster.await("the right value", () -> {
                ok(writer.put("other", "value"));
                return follower.localValueOf("k").equals("v");
            });
            assertEquals("v", follower.valueOf("k"));
            ok(follower.put("k", "by the one that was corrupt"));
        }
    }

    @Test
    @Tag("slow")
    void corruptLeaderWithoutWrites_transfersLeadershipAndIsRepaired() {
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            ok(cluster.leader().put("k", "v"));
            var member = cluster.follower();
            stopAndCorrupt(cluster, member, "wrong");
            cluster.network.drop(message -> message instanceof SnapshotChunk);
            member.start();
            TestCluster.await("found", member::isCorrupt);
            awaitResult(cluster.leaderAmong(cluster.without(member)).transferTo(member.id));
            cluster.network.heal();
            awaitRepair(member);
            TestCluster.await("another leads", () -> cluster.leader() != member);
        }
    }

    @Test
    @Tag("slow")
    void restartBeforeRepair_staysCorruptUntilRepaired() {
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            cluster.network.drop(message -> message instanceof SnapshotChunk);
            follower.start();
            TestCluster.await("found", follower::isCorrupt);
            follower.stop();
            cluster.network.close(follower.id);
            var asked = new AtomicBoolean();
            cluster.network.drop(message -> {
                if (message instanceof SnapshotRequest) asked.set(true);
                return message instanceof SnapshotChunk;
            });
            follower.start();
            TestCluster.await("it asks for a store again", asked::get);
            assertFalse(follower.isReady());
            cluster.network.heal();
            awaitRepair(follower);
        }
    }

    @Test
    @Tag("soak")
    void compactionHashesDiffer_followerIsRepaired() { // spec OP-103
        try (var cluster = TestCluster.ofThree(dir, COMPACTIONS)) {
            var leader = cluster.leader();
            ok(leader.put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            ok(leader.put("other", "value"));
            assertEquals("wrong", follower.valueOf("k"));
            long revision = leader.api().state().store().revision();
            ok(leader.propose(request ->
                    request.setCompaction(CompactionRequest.newBuilder().setRevision(revision))));
            awaitRepair(follower);
        }
    }

    @Test
    void defragmentationReadsCorruptValue_storeIsReplaced() throws Exception {
        try (var cluster = TestCluster.ofThree(dir, CorruptionCheckSettings.NONE)) {
            var follower = cluster.follower();
            var state = follower.api().state();
            flush(follower);
            var value = "v".repeat(4096);
            for (int i = 0; i < 2; i++) ok(follower.put("k", value));
            flush(follower);
            long revision = state.store().revision();
            ok(follower.propose(request ->
                    request.setCompaction(CompactionRequest.newBuilder().setRevision(revision))));
            TestCluster.await("the first value is garbage", () -> state.store().recordCount() == 1);
            flush(follower);
            follower.corruptBlobFiles();
            var corrupt = state.store();

            assertThrows(UncheckedIOException.class, () -> state.maintenance().defragment(true, nanos -> {}));

            TestCluster.await("the store is replaced", () -> state.store() != corrupt);
            assertEquals(value, follower.valueOf("k"));
        }
    }

    @Test
    @Tag("slow")
    void valueDamagedWhileStopped_isFoundByTheScrubAndRepairedUnderTheSameId() throws Exception {
        try (var cluster = TestCluster.ofThree(dir, CorruptionCheckSettings.NONE)) {
            var follower = cluster.follower();
            var value = "v".repeat(1 << 20);
            for (int i = 0; i < 40; i++) ok(follower.put("k" + i, value));
            flush(follower);
            var store = follower.api().state().store();
            TestCluster.await("a checkpoint", () -> store.checkpoint().revision() > 0);
            follower.stop();
            cluster.network.close(follower.id);
            follower.corruptFirstBlob();
            cluster.network.drop(message -> message instanceof SnapshotChunk);

            follower.start();
            TestCluster.await("the scrub has found it", follower::isCorrupt);
            cluster.network.heal();
            TestCluster.await("the store is replaced", () -> !follower.isCorrupt());
            assertEquals(value, follower.valueOf("k0"));
        }
    }

    private static void flush(TestMember member) {
        var flushed = new CompletableFuture<Boolean>();
        member.api().afterFlush(() -> flushed.complete(true));
        awaitResult(flushed);
    }

    @Test
    void noTwoMembersAgree_alarmStopsWrites() { // spec OP-102, MT-8
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            cluster.allowDivergence("nobody knows who is right");
            ok(cluster.leader().put("k", "v"));
            var followers = cluster.followers();
            // While both followers are away there is no majority, and so no verdict about the first one.
            stopAndCorrupt(cluster, followers.get(0), "wrong");
            stopAndCorrupt(cluster, followers.get(1), "wrong, too");
            followers.forEach(TestMember::start);
            var leader = cluster.leader();
            TestCluster.await("alarm", () -> leader.api().state().alarms().any(AlarmType.CORRUPT));
            assertEquals(Outcome.failure(EtcdError.CORRUPT), awaitResult(leader.put("k", "v2")));
        }
    }

    @Test
    @Tag("slow")
    void corruptStoreAtStart_isReplacedBeforeServing() { // spec OP-101
        try (var cluster = TestCluster.ofThree(dir, BEFORE_SERVING)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            follower.api();
            assertEquals("v", follower.localValueOf("k"));
        }
    }

    @Test
    @Tag("soak")
    void noMajorityAtStart_memberDoesNotServe() { // spec OP-101
        try (var cluster = TestCluster.ofThree(dir, BEFORE_SERVING)) {
            cluster.allowDivergence("nobody knows who is right");
            ok(cluster.leader().put("k", "v"));
            var followers = cluster.followers();
            stopAndCorrupt(cluster, followers.get(0), "wrong");
            stopAndCorrupt(cluster, followers.get(1), "wrong, too");
            followers.forEach(TestMember::start);
            var failure = assertThrows(
                    CompletionException.class,
                    () -> awaitResult(followers.get(0).ready()));
            assertTrue(String.valueOf(failure.getMessage()).contains("found data inconsistency with peers"));
        }
    }
}
