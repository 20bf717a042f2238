package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Members with RocksDB have their own network stacks and disks. They lose their cable, their power or their disk. */
@Tag("slow")
class HostFaultsIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster ->
            cluster.inNetworkNamespaces().onPowerLossDisks().onRocksDb().start(3));

    @Override
    List<Scenario> scenarios() {
        return Stream.concat(Stream.of(Scenarios.LEADER_UNPLUGGED), Scenarios.DISK_FAULTS.stream())
                .toList();
    }

    @Override
    List<Scenario> sample() {
        return List.of(Scenarios.LEADER_UNPLUGGED, Scenarios.ALL_LOSE_POWER, Scenarios.LEADER_DISK_FAILS);
    }

    enum Killed {
        LEADER,
        NEW_MEMBER,
        ALL
    }

    static List<Killed> killed() {
        return TestSize.of(List.of(Killed.LEADER), List.of(Killed.values()));
    }

    // docs/operations/lost-disks.md
    @ParameterizedTest(name = "{0} killed while a lost disk is replaced")
    @MethodSource("killed")
    void killedWhileLostDiskIsReplaced_memberVotesAgainWithoutOperator(Killed killed, FaultCluster cluster) {
        Load load = cluster.load();
        ClusterMember leader = cluster.leader();
        ClusterMember lost = cluster.followers().get(cluster.random().nextInt(2));
        lost.kill();
        lost.wipe();
        lost.relaunch();
        Await.until(lost + " has a WAL", () -> Files.exists(lost.config().walDir()));
        load.awaitWrites(1 + cluster.random().nextInt(200));
        switch (killed) {
            case LEADER -> leader.kill();
            case NEW_MEMBER -> lost.kill();
            case ALL -> cluster.killAll();
        }
        cluster.restartAll();
        lost.awaitReplaced();
        load.awaitWrites(100);
    }
}
