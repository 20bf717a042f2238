package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The disks of members with RocksDB fail, lose power and are lost. */
@Tag("slow")
class DiskFaultsIT extends ScenarioTestBase {
    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(
            cluster -> cluster.onPowerLossDisks().onRocksDb().start(3));

    @Override
    List<Scenario> scenarios() {
        return Scenarios.DISK_FAULTS;
    }

    enum Killed {
        LEADER,
        NEW_MEMBER,
        ALL
    }

    // docs/operations/lost-disks.md
    @ParameterizedTest(name = "{0} killed while a lost disk is replaced")
    @EnumSource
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
