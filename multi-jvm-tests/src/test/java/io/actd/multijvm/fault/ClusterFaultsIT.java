package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Three members with a short log in memory, connected through proxies, have faults of their processes and their links.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterFaultsIT extends ScenarioTestBase {
    /** This test comes last, because each later test would check its many writes again. */
    private static final int HEAVY_LOAD = Order.DEFAULT + 1;

    private static final int SNAPSHOT_COUNT = TestSize.of(100, 500);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster -> cluster.withProxies()
            .withSyncDelay(Duration.ofSeconds(2))
            .start(3, "--snapshot-count=" + SNAPSHOT_COUNT, "--snapshot-catchup-entries=" + SNAPSHOT_COUNT / 5));

    @Override
    List<Scenario> scenarios() {
        return Stream.concat(Scenarios.PROCESS_FAULTS.stream(), Scenarios.NETWORK_FAULTS.stream())
                .toList();
    }

    @Override
    List<Scenario> sample() {
        return List.of(Scenarios.LEADER_PAUSED, Scenarios.LEADER_RECEIVES_NOTHING, Scenarios.PACKETS_LOST);
    }

    // track record W1, W7, W13, L2, L6, L8, L9
    @Test
    void followerPausedAndLeaderKilled_manyWatchesMatchTheLogAndManyLeasesExpire(FaultCluster cluster) {
        int leasesAtEach = FaultCluster.times(TestSize.of(30, 100));
        Load load = cluster.load().watchStorm(TestSize.of(24, 99));
        cluster.play(Scenarios.FOLLOWER_PAUSED);
        load.leaseStorm(leasesAtEach).awaitWrites(TestSize.of(90, 300));
        cluster.play(Scenarios.LEADER_KILLED);

        // The leases whose grant or key was lost with the leader do not count.
        load.awaitLeasesExpired(2 * leasesAtEach);
    }

    // track record D18: many operations and a short log in memory; a member that was down catches up from disk
    @Test
    @Order(HEAVY_LOAD)
    void bulkLoadWithKillPauseAndOverload_keepsGuarantees(FaultCluster cluster) {
        int writes = TestSize.of(2, 20) * SNAPSHOT_COUNT;
        Load load = cluster.lightLoad(Duration.ZERO).addConcurrentRequests(TestSize.of(16, 50));

        ClusterMember away = cluster.follower();
        away.kill();
        load.awaitWrites(writes);
        away.restart();
        cluster.moveLeader(away);
        load.awaitWrites(writes / 10);
        ClusterMember paused = cluster.leader();
        paused.pause();
        load.awaitWrites(writes / 10);
        paused.resume();
        load.awaitWrites(FaultCluster.times(TestSize.of(writes / 10, writes)));

        // The leader admits at most about 2 000 commands, so the others wait, time out or are rejected.
        for (int i = 0; i < FaultCluster.times(1); i++) {
            load.sendBurst(TestSize.of(3_000, 10_000), TestSize.of(500, 30_000), 100);
            load.awaitWrites(TestSize.of(50, 200));
        }
    }
}
