package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestCluster.MORE_THAN_KEPT;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.persistence.testkit.FailpointSchedule.FailpointException;
import io.actd.persistence.wal.WalFailpoints;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.raft.Message;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A member that missed more entries than its peers' logs retain receives a snapshot (§7). */
@Tag("slow")
class ClusterSnapshotTest {
    private static final String VERSION = ServerVersion.CURRENT.toString();
    /** More puts than the log in memory keeps, but all of them are still in the log on disk. */
    private static final int LESS_THAN_ON_DISK = 800;
    /** The first chunk that is lost when a transfer stops halfway. */
    private static final long HALF = 6;

    @TempDir
    Path dir;

    private final AtomicInteger chunks = new AtomicInteger();

    @Test
    void followerLagsBeyondMemoryLog_catchesUpFromWal() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            cluster.disconnect(follower);
            var leader = cluster.leaderAmong(cluster.without(follower));
            leader.write(LESS_THAN_ON_DISK);
            leader.awaitShortLog();
            heal(cluster);
            assertEquals("v799", follower.valueOf("k99"));
            assertEquals(0, chunks.get());
        }
    }

    static List<Arguments> absences() {
        var all = List.of(
                Arguments.of(true, 0, 0, false),
                Arguments.of(false, 1500, 0, true), // more than half of the store
                Arguments.of(false, 0, 2, true),
                Arguments.of(false, 0, 0, false));
        return TestSize.of(all.subList(0, 3), all);
    }

    @ParameterizedTest
    @MethodSource("absences")
    void memberOfALargeStoreWasDown_getsASnapshotOnlyIfItsLogExceedsALimit(
            boolean wasLeader, int missedValues, int maxSegments, boolean getsSnapshot) {
        try (var cluster = TestCluster.retainingForAbsentPeers(dir, maxSegments)) {
            writeLargeValues(cluster.leader(), 24);
            var absent = wasLeader ? cluster.leader() : cluster.follower();
            assertEquals(1 << 16, absent.valueOf("large23").length());
            cluster.disconnect(absent);
            var leader = cluster.leaderAmong(cluster.without(absent));
            for (int i = 0; i < missedValues; i++) ok(leader.put("missed" + i, "v".repeat(2000)));
            leader.write(2 * MORE_THAN_KEPT);
            leader.awaitShortLog();
            heal(cluster);
            assertEquals("v2599", absent.valueOf("k99"));
            assertEquals(getsSnapshot, chunks.get() > 0);
        }
    }

    /** Each value has 64 KiB, and does not shrink. */
    private static void writeLargeValues(TestMember member, int count) {
        var bytes = new byte[48 << 10];
        new SplittableRandom(1).nextBytes(bytes);
        var value = Base64.getEncoder().encodeToString(bytes);
        for (int i = 0; i < count; i++) ok(member.put("large" + i, value));
    }

    private static void leaveBehind(TestCluster cluster, TestMember peer) {
        cluster.disconnect(peer);
        var leader = cluster.leaderAmong(cluster.without(peer));
        leader.write(MORE_THAN_KEPT);
        leader.awaitShortLog();
    }

    /** Heals the network, and counts the chunks from now on. */
    private void heal(TestCluster cluster) {
        cluster.network.heal();
        countChunks(cluster, message -> false);
    }

    private void countChunks(TestCluster cluster, Predicate<PeerMessage> dropped) {
        cluster.network.drop(message -> {
            if (message instanceof SnapshotChunk) chunks.incrementAndGet();
            return dropped.test(message);
        });
    }

    /** Disconnects the peer while the store grows to a dozen chunks. */
    private static void leaveFarBehind(TestCluster cluster, TestMember peer) {
        cluster.disconnect(peer);
        var leader = cluster.leaderAmong(cluster.without(peer));
        writeLargeValues(leader, 48);
        leader.write(MORE_THAN_KEPT);
        leader.awaitShortLog();
    }

    /**
     * Sends a snapshot of a dozen chunks, but drops those from {@link #HALF} on. Returns once the follower has the
     * first ones.
     */
    private void sendHalf(TestCluster cluster, TestMember follower) {
        leaveFarBehind(cluster, follower);
        var arrived = new AtomicBoolean();
        cluster.network.drop(message -> {
            if (message instanceof PeerMessage.Protobuf ack
                    && ack.envelope().hasSnapshotAck()
                    && ack.envelope().getSnapshotAck().getNextSeq() == HALF) {
                arrived.set(true);
            }
            return message instanceof SnapshotChunk chunk && chunk.seq() >= HALF;
        });
        TestCluster.await("half of the snapshot", arrived::get);
        assertEquals(2, follower.stores().size());
    }

    @Test
    void senderFails_snapshotIsResent() {
        try (var cluster = TestCluster.ofVersions(dir, VERSION, VERSION, VERSION)) {
            var failures = new AtomicInteger();
            for (var member : cluster.all()) {
                member.failpoints.arm("actor-snapshot-sender", name -> {
                    if (failures.incrementAndGet() <= 3) throw new FailpointSchedule.FailpointException(name);
                });
                member.start();
            }
            var follower = cluster.follower();
            leaveFarBehind(cluster, follower);
            heal(cluster);
            assertEquals("v1299", follower.valueOf("k99"));
            assertTrue(failures.get() > 3);
            follower.awaitEvents(1, MemberEvent.SnapshotInstalled.class);
            for (var member : cluster.all()) assertTrue(member.isUp(), member::toString);
            assertOneStore(follower);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leaderExitsMidTransfer_nextLeaderSendsItsSnapshot(boolean stops) {
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            sendHalf(cluster, follower);
            var leader = cluster.leader();
            if (stops) leader.stop();
            else leader.kill();
            cluster.network.close(leader.id);
            heal(cluster);
            cluster.leader();
            assertEquals("v1299", follower.valueOf("k99"));
            assertTrue(chunks.get() > HALF);
            assertOneStore(follower);
            leader.start();
        }
    }

    @Test
    void receiverCrashesMidTransfer_getsNewSnapshotAndKeepsOneStore() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            sendHalf(cluster, follower);
            // A crashed process deletes no files.
            follower.failpoints.arm("store-before-delete", name -> {
                throw new FailpointException(name);
            });
            follower.kill();
            assertEquals(2, follower.stores().size());
            follower.failpoints.disarm("store-before-delete");
            heal(cluster);
            follower.start();
            assertEquals("v1299", follower.valueOf("k99"));
            assertTrue(chunks.get() > HALF);
            assertOneStore(follower);
        }
    }

    private static void assertOneStore(TestMember member) {
        TestCluster.await("one store", () -> member.stores().size() == 1);
    }

    static List<String> installFailpoints() {
        var all = List.of(
                "copy-after-complete",
                "wal-after-write-before-sync",
                "store-before-delete",
                "copy-before-complete",
                "wal-after-mark");
        return TestSize.of(all.subList(0, 3), all);
    }

    // The persistence tests also crash at these failpoints, and lose everything that was not synced.
    @ParameterizedTest
    @MethodSource("installFailpoints")
    void crashDuringInstall_restartsAndCatchesUp(String failpoint) { // D17
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            leaveBehind(cluster, follower);
            var crashed = new AtomicBoolean();
            // The first store to be deleted is a leftover, if there is one; the second is the store that was replaced.
            var left = new AtomicInteger(failpoint.equals("store-before-delete") ? 1 : 0);
            Runnable arm = () -> follower.failpoints.arm(failpoint, name -> {
                if (left.getAndDecrement() > 0) return;
                crashed.set(true);
                throw new FailpointException(name);
            });
            // The WAL is written all the time, but this test needs the writes after the snapshot has arrived.
            boolean ofTheLog = WalFailpoints.ALL.contains(failpoint);
            if (!ofTheLog) arm.run();
            countChunks(cluster, message -> {
                if (ofTheLog
                        && !crashed.get()
                        && message instanceof PeerMessage.Protobuf ack
                        && ack.envelope().hasSnapshotAck()
                        && ack.envelope().getSnapshotAck().getComplete()) {
                    arm.run();
                }
                return false;
            });
            TestCluster.await("died at " + failpoint, crashed::get);
            follower.kill();
            follower.failpoints.disarm(failpoint);
            follower.start();
            assertEquals("v1299", follower.valueOf("k99"));
            assertOneStore(follower);
        }
    }

    // §7: a snapshot brings a new or very slow follower up to date.
    @Test
    void memberJoinsAfterLogCompaction_getsSnapshot() { // spec OP-36
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            leader.write(MORE_THAN_KEPT);
            leader.awaitShortLog();
            heal(cluster);
            ok(leader.change(new MemberChange.Add(Member.newBuilder()
                    .setID(4)
                    .addPeerURLs(TestCluster.urlOf(4))
                    .setIsLearner(true)
                    .build())));
            var joined = cluster.join(4);
            TestCluster.await(
                    "promoted",
                    () -> awaitResult(leader.change(new MemberChange.Promote(4))) instanceof Outcome.Success);
            assertTrue(chunks.get() > 0);
            ok(joined.put("k", "by the new one"));
            cluster.assertAllEqual();
            joined.stop();
            joined.start();
            assertEquals("by the new one", joined.valueOf("k"));
        }
    }

    @Test
    void restartedLeaderLacksEntries_sendsSnapshot() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            var others = cluster.without(follower);
            cluster.isolate(follower);
            cluster.leaderAmong(others).write(MORE_THAN_KEPT);
            for (var other : others) {
                other.stop();
                cluster.network.close(other.id);
            }
            others.forEach(TestMember::start);
            cluster.leaderAmong(others).awaitShortLog();
            heal(cluster);
            assertEquals("v1299", follower.valueOf("k99"));
            assertTrue(chunks.get() > 0);
        }
    }

    // §7: a follower that keeps up needs no snapshot.
    @Test
    void slowButConnectedFollower_getsNoSnapshot() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            countChunks(
                    cluster,
                    message -> message.to() == follower.id
                            && message instanceof PeerMessage.Raft raft
                            && raft.message() instanceof Message.AppendEntries);
            leader.write(MORE_THAN_KEPT);
            leader.awaitShortLog();
            heal(cluster);
            assertEquals("v1299", follower.valueOf("k99"));
            assertEquals(0, chunks.get());
        }
    }

    // §7: writes continue during a snapshot.
    @Test
    void writesAndCompactionDuringTransfer_followerCatchesUp() { // D4
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            leaveBehind(cluster, follower);
            ok(leader.propose(request ->
                    request.setCompaction(CompactionRequest.newBuilder().setRevision(600))));
            heal(cluster);
            for (int round = 0; round < 10; round++) {
                leader.write(50);
                long revision = leader.api().state().store().revision() - 20;
                ok(leader.propose(request ->
                        request.setCompaction(CompactionRequest.newBuilder().setRevision(revision))));
            }
            assertEquals("v49", follower.valueOf("k49"));
            assertOneStore(follower);
            assertTrue(chunks.get() > 0);
        }
    }

    @Test
    void leasesChangedDuringPartition_areServedOnceFollowerLeads() { // D9, spec L-6
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            ok(leader.grant(5, 600));
            leaveBehind(cluster, follower);
            ok(leader.grant(7, 600));
            ok(leader.put("leased", "v", 7));
            ok(leader.propose(request -> request.getLeaseRevokeBuilder().setID(5)));
            heal(cluster);
            assertEquals("v", follower.valueOf("leased"));
            ok(leader.transferTo(follower.id));
            assertEquals(1, follower.timeToLive(7).getKeysCount());
            assertEquals(-1, follower.timeToLive(5).getTTL());
        }
    }

    @Test
    void watchOnLaggingFollower_getsMissedEventsOnce() { // W1, W2, spec W-31
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            ok(leader.put("watched", "before"));
            assertEquals("before", follower.valueOf("watched"));
            long from = follower.api().state().store().revision() + 1;
            var watch = follower.watch("watched", from);
            var ofTheFuture = follower.watch("watched", from + 100_000);
            leaveBehind(cluster, follower);
            for (int i = 0; i < 20; i++) ok(leader.put("watched", "missed " + i));
            heal(cluster);
            ok(follower.put("watched", "after"));
            TestCluster.await("all events", () -> watch.size() >= 21);
            var expected = LongStream.range(0, 20).mapToObj(i -> "missed " + i).toList();
            assertEquals(expected, watch.subList(0, 20));
            assertEquals("after", watch.get(20));
            assertEquals(21, watch.size());
            assertTrue(ofTheFuture.isEmpty());
            assertTrue(chunks.get() > 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writeThroughFollowerThatNeedsSnapshot_isAppliedOnceAndAnswered(boolean lostUntilInstalled) {
        try (var cluster = TestCluster.ofThree(dir, Duration.ofSeconds(2))) {
            var follower = cluster.follower();
            leaveBehind(cluster, follower);
            var forwarded = new AtomicBoolean();
            // The leader sends no snapshot to a peer that does not respond.
            cluster.network.drop(message -> {
                if (message.from() != follower.id) return false;
                if (isProposal(message)) forwarded.set(true);
                return lostUntilInstalled || !isProposal(message);
            });
            var leader = cluster.leader();
            long index = follower.api().state().appliedIndex();

            var put = follower.put("once", "v");
            TestCluster.await("forwarded", forwarded::get);
            leader.awaitShortLog(); // a snapshot contains only what is flushed
            countChunks(
                    cluster,
                    message -> isProposal(message) && follower.api().state().appliedIndex() == index);

            long revision = ok(PutResponse.class, put).getHeader().getRevision();
            var stored = ok(RangeResponse.class, leader.get("once")).getKvs(0);
            assertEquals(revision, stored.getModRevision());
            assertEquals(1, stored.getVersion());
            assertTrue(chunks.get() > 0);
        }
    }

    // The request timeout would report another error, because the follower hears the leader all the time.
    @Test
    void writeReachesItsFollowerInASnapshot_failsWithUnknownOutcomeAndIsAppliedOnce() {
        try (var cluster = TestCluster.ofThree(dir, Duration.ofSeconds(3))) {
            var put = cluster.writeIntoSnapshot(follower -> follower.put("once", "v"));
            TestMember.assertRejected(EtcdError.TIMEOUT_CONNECTION_LOST, put);
            var stored = ok(RangeResponse.class, cluster.leader().get("once")).getKvs(0);
            assertEquals(1, stored.getVersion());
        }
    }

    private static boolean isProposal(PeerMessage message) {
        return message instanceof PeerMessage.RepeatedProposal
                || message instanceof PeerMessage.Raft(Message.ForwardedProposal proposal);
    }
}
