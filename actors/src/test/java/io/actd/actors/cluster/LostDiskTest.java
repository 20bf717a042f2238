package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.ClusterDescription.DiskStatus;
import io.actd.actors.bootstrap.ClusterInfoService;
import io.actd.actors.peer.MessageCodec;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.Feature;
import io.actd.protocol.api.Member;
import io.actd.protocol.peer.PeerProto;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member whose disk was lost is replaced by one with a new disk, without an operator (ADR 8). */
@Tag("slow")
class LostDiskTest {
    private static final long LOST = 3;
    private static final long DISK = 77;

    @TempDir
    Path dir;

    private static ClusterDescription seenBy(TestMember member) {
        return ClusterDescription.of(member.describe());
    }

    @Test
    void memberWithNewDisk_replacesOldOneAndVotes() {
        try (var cluster = TestCluster.ofThree(dir)) {
            ok(cluster.leader().put("k", "v"));
            cluster.member(LOST).kill();
            var other = cluster.leader();
            TestCluster.await("replaced", () -> {
                ClusterInfoService.registerDisk(other.api(), LOST, DISK);
                return other.api().state().members().find(DISK) != null;
            });
            assertNull(other.api().state().members().find(LOST));
            var registered = other.api().state().members().find(DISK);
            assertTrue(registered.getIsLearner());
            assertEquals("m3", registered.getName());
            assertEquals(TestCluster.urlOf(LOST), registered.getPeerURLs(0));
            assertEquals(DiskStatus.REGISTERED, seenBy(other).diskStatus(registered, DISK));
            assertEquals(DiskStatus.MISMATCH, seenBy(other).diskStatus(registered, DISK + 1));

            var lost = new AtomicBoolean();
            cluster.network.drop(message -> MessageCodec.encode(message).getLeaderBatch().getRequestsList().stream()
                            .anyMatch(PeerProto.LeaderRequest::hasMemberPromote)
                    && !lost.getAndSet(true));
            var transferee = cluster.join(DISK);
            TestCluster.await("ready", transferee::isReady); // then it is no longer a learner
            assertTrue(lost.get());
            assertTrue(transferee.api().state().membership().isVoter(DISK));
            assertEquals("v", transferee.valueOf("k"));
            cluster.without(transferee).getFirst().kill();
            ok(cluster.leader().put("k", "with its vote"));
        }
    }

    /** The added member may have acknowledged entries before it registered its disk. */
    @Test
    void addedMemberLosesFirstDisk_isReplaced() {
        try (var cluster = TestCluster.ofThree(dir)) {
            cluster.awaitAll(
                    "disks are registered", m -> m.api().state().members().allows(Feature.EXTENSIONS));
            cluster.awaitAll(
                    "added members await their disks",
                    m -> m.api().state().members().allows(Feature.EXTENSIONS));
            var asked = cluster.leader();
            ok(asked.change(new MemberChange.Add(Member.newBuilder()
                    .setID(4)
                    .addPeerURLs(TestCluster.urlOf(4))
                    .build())));
            assertEquals(DiskStatus.AWAITING_REGISTRATION, diskStatus(asked, 4, DISK));
            for (int i = 0; i < 3; i++) ClusterInfoService.registerDisk(asked.api(), 4, DISK);
            TestCluster.await("bound", () -> diskStatus(asked, 4, DISK) == DiskStatus.REGISTERED);
            ClusterInfoService.registerDisk(asked.api(), 4, DISK); // late
            assertEquals(DiskStatus.MISMATCH, diskStatus(asked, 4, DISK + 1));
            TestCluster.await("replaced", () -> {
                ClusterInfoService.registerDisk(asked.api(), 4, DISK + 1);
                return asked.api().state().members().find(DISK + 1) != null;
            });
            assertEquals(DiskStatus.REGISTERED, diskStatus(asked, DISK + 1, DISK + 1));
            ok(cluster.leader().put("k", "v"));
        }
    }

    private static DiskStatus diskStatus(TestMember seenBy, long id, long disk) {
        return seenBy(seenBy).diskStatus(seenBy.api().state().members().find(id), disk);
    }

    @Test
    void connectedMember_isNotReplaced() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var other = cluster.member(1);
            TestCluster.await("connected", () -> other.api().connections().isConnected(LOST));
            for (int i = 0; i < 3; i++) ClusterInfoService.registerDisk(other.api(), LOST, DISK);
            ok(other.put("later", "v"));
            assertNull(other.api().state().members().find(DISK));
        }
    }

    /** The incarnation differs, as after {@code --force-new-cluster} or a restore on one member. */
    @Test
    void memberOfAnotherIncarnation_rejectsPeersAndStaysUnready() {
        try (var cluster = TestCluster.ofThreeOverSockets(dir, 1024)) {
            var stranger = cluster.member(LOST);
            stranger.stop();
            var walDir = dir.resolve("m" + LOST).resolve("member").resolve("wal");
            var environment =
                    new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
            DiskIdentity.of(environment, walDir).withIncarnation(Incarnation.forced(5, 0), environment, walDir);
            ok(cluster.leaderAmong(cluster.without(stranger)).put("later", "v"));
            stranger.start();
            TestCluster.await("refused", () -> stranger.metrics.count("receive failed") > 5);
            assertFalse(stranger.isReady());
            cluster.allowDivergence("one member belongs to another incarnation");
        }
    }
}
