package io.actd.actors.cluster;

import static io.actd.actors.cluster.LimitedDisk.AMPLE_MIB;
import static io.actd.actors.cluster.TestCluster.await;
import static io.actd.actors.cluster.TestMember.assertRejected;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.actd.actors.maintenance.NoSpaceAlarm;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AlarmType;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members that run short of disk space. The reserve is 256 MiB. */
@Tag("slow")
class DiskShortageTest {
    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path dir) {
        cluster = TestCluster.ofThree(dir, Duration.ofSeconds(2));
        cluster.awaitAll(
                "the cluster version", member -> member.api().state().members().allows(Feature.EXTENSIONS));
    }

    @AfterEach
    void freeDisks() {
        try (var closing = cluster) {
            closing.all().forEach(member -> member.volume.freeMib = AMPLE_MIB);
            closing.awaitAll("in service", member -> member.api().serviceError() == null && !hasAlarm(member));
        }
    }

    private static boolean hasAlarm(TestMember member) {
        return member.api().state().alarms().any(AlarmType.NOSPACE);
    }

    private static void awaitAlarmOf(TestMember member) {
        await(
                "its alarm",
                () -> NoSpaceAlarm.isRaised(member.api()) && member.api().serviceError() == null);
    }

    private static void awaitShortage(TestMember member, String reason) {
        await(reason, () -> {
            var fitness = member.api().serviceStatus().fitness();
            return fitness.problems().stream().map(fitness::describe).anyMatch(text -> text.startsWith(reason));
        });
    }

    private static void fill(TestMember member, long freeMib) {
        member.volume.freeMib = freeMib;
        await("ignores the leader", () -> !member.api().status().hasLeader());
    }

    @Test
    void leaderRunsShort_handsOverAndServesUntilItsDiskIsFull() {
        var full = cluster.leader();
        full.volume.freeMib = 200;
        awaitShortage(full, "its disk is nearly full, and it needs 86 MB more");
        await("handed over", () -> !full.api().status().isLeader());
        var leader = cluster.leader();
        full.volume.freeMib = 20;
        await("measured", () -> full.api().serviceStatus().fitness().missingBytes() > 200 << 20);
        assertNull(full.api().serviceError());
        ok(full.put("k", "v"));

        fill(full, 10);
        ok(leader.put("k", "v"));
        assertEquals(EtcdError.MEMBER_NO_SPACE, full.api().serviceError());
        assertEquals(0, leader.metrics.count("AlarmApplied"));
    }

    @Test
    void twoRunShort_raiseTheAlarmUntilOneHasRoom() {
        var leader = cluster.leader();
        var full = cluster.followers();
        full.forEach(member -> member.volume.freeMib = 100);
        full.forEach(DiskShortageTest::awaitAlarmOf);
        assertRejected(EtcdError.NO_SPACE, leader.put("k", "v"));
        full.getFirst().volume.freeMib = AMPLE_MIB;
        await("cleared", () -> !hasAlarm(leader));
        ok(full.getLast().put("k", "v"));
        ok(leader.put("k", "v"));
    }

    @Test
    void newClusterWithFullDisks_raisesTheAlarmAfterItsVersionIsDecided(@TempDir Path dir) {
        try (var created = TestCluster.withoutLeaseCheckpoints(dir)) {
            // Without announcements, the leader waits for the versions of its peers.
            created.network.drop(message -> MessageCodec.encode(message).hasAlive());
            created.all().forEach(member -> member.volume.freeMib = 200);
            created.all().forEach(TestMember::start);
            var member = created.leader();
            await("the alarm", () -> hasAlarm(member));
            assertNotNull(member.api().state().members().version());
        }
    }

    @Test
    void anotherVoterStops_fullVoterRestoresTheQuorumOnceItCanWrite() {
        var leader = cluster.leader();
        var full = cluster.follower();
        fill(full, 10);
        ok(leader.put("k", "v"));
        leader.kill();
        cluster.network.close(leader.id);
        full.volume.freeMib = 100;
        awaitAlarmOf(full);
        assertEquals("v", full.valueOf("k"));
    }

    @Test
    void fullVoterExitsDuringItsAlarm_leaderClearsIt() {
        var leader = cluster.leader();
        var full = cluster.followers();
        full.forEach(member -> member.volume.freeMib = 200);
        full.forEach(DiskShortageTest::awaitAlarmOf);
        full.getFirst().kill();
        cluster.network.close(full.getFirst().id);
        full.getLast().volume.freeMib = AMPLE_MIB;
        await("cleared", () -> !hasAlarm(leader));
        ok(leader.put("k", "v"));
    }

    @Test
    void smallVolumes_haveASmallerReserve() {
        for (var member : cluster.all()) {
            member.volume.totalMib = 512;
            member.volume.freeMib = 150;
        }
        var full = cluster.follower();
        full.volume.freeMib = 120;
        awaitShortage(full, "its disk is nearly full, and it needs 22 MB more");
        assertNull(cluster.leader().api().serviceError());
        ok(cluster.leader().put("k", "v"));
    }

    @Test
    void noRoomForSnapshot_leaderWaitsWithoutAlarm() {
        var leader = cluster.leader();
        var full = cluster.follower();
        cluster.disconnect(full);
        leader.write(TestCluster.MORE_THAN_KEPT);
        leader.awaitShortLog();
        full.volume.freeMib = 270;
        var rejections = new ConcurrentHashMap<Long, Integer>();
        cluster.network.drop(message -> {
            if (message instanceof PeerMessage.Protobuf ack && ack.envelope().hasSnapshotAck()) {
                rejections.merge(ack.envelope().getSnapshotAck().getTransferId(), 1, Integer::sum);
            }
            return false;
        });
        awaitShortage(full, "its disk has no room for a snapshot, and it needs 12 MB more");
        await("no new transfer", () -> rejections.values().stream().anyMatch(count -> count > 12));
        ok(leader.put("k", "v"));
        assertEquals(List.of(StoreDirectories.INITIAL_NAME), full.stores());
    }
}
