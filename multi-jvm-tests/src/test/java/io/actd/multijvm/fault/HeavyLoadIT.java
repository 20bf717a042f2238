package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Faults under more requests, watches and leases than the default load has. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HeavyLoadIT {
    private static final int SNAPSHOT_COUNT = TestSize.of(500, 5_000);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster ->
            cluster.start(3, "--snapshot-count=" + SNAPSHOT_COUNT, "--snapshot-catchup-entries=" + SNAPSHOT_COUNT / 5));

    // track record W1, W7, W13
    @Test
    void followerPausedAndLeaderKilled_hundredWatchesMatchTheLog(FaultCluster cluster) {
        cluster.load().watchStorm(99).awaitWrites(300);
        cluster.play(Scenarios.FOLLOWER_PAUSED);
        cluster.play(Scenarios.LEADER_KILLED);
    }

    // track record L2, L6, L8, L9
    @Test
    void hundredsOfLeasesAcrossLeaderChange_allExpire(FaultCluster cluster) {
        Load load = cluster.load().leaseStorm(FaultCluster.times(100)).awaitWrites(300);
        cluster.play(Scenarios.LEADER_KILLED);
        // The leases whose grant or key was lost with the leader do not count.
        load.awaitLeasesExpired(FaultCluster.times(200));
    }

    // track record D18: many operations and a short log in memory; a member that was down catches up from disk
    @Test
    @Order(Order.DEFAULT + 1) // each later test would check these writes again
    void bulkLoadWithKillAndPause_keepsGuarantees(FaultCluster cluster) {
        Load load = cluster.lightLoad(Duration.ZERO).addConcurrentRequests(50);
        ClusterMember away = cluster.follower();
        away.kill();
        load.awaitWrites(2 * SNAPSHOT_COUNT);
        away.restart();
        cluster.moveLeader(away);
        load.awaitWrites(SNAPSHOT_COUNT / 5);
        ClusterMember paused = cluster.leader();
        paused.pause();
        load.awaitWrites(SNAPSHOT_COUNT / 5);
        paused.resume();
        load.awaitWrites(FaultCluster.times(2 * SNAPSHOT_COUNT));
    }

    // The leader admits at most about 2 000 commands, so the others wait, time out or are rejected.
    @Test
    @Order(Order.DEFAULT + 2)
    void thousandsOfPutsInFlight_historyStaysCorrectAndClusterRecovers(FaultCluster cluster) {
        Load load = cluster.lightLoad(Duration.ZERO);
        int inFlight = TestSize.of(4_000, 10_000);
        for (int i = 0; i < FaultCluster.times(1); i++) {
            load.sendBurst(inFlight, TestSize.of(6_000, 30_000), 100);
            load.awaitWrites(200);
        }
    }
}
