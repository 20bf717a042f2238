package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.server.ServerUnderTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class UpgradeIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withPreviousBuild();

    // spec OP-53
    @Test
    void rollingUpgradeUnderLoad_isReversibleUntilComplete() {
        Load load = cluster.start(3).load().jetcd(cluster.endpoints());
        ClusterMember first = cluster.leader();
        switchBuild(ServerUnderTest.ACTD, first, load);
        cluster.moveLeader(first);
        for (ClusterMember other : cluster.followers()) {
            switchBuild(ServerUnderTest.ACTD, other, load);
            switchBuild(ServerUnderTest.PREVIOUS_ACTD, other, load);
            cluster.moveLeader(other);
        }
        for (ClusterMember other : cluster.members()) {
            if (other != first) {
                switchBuild(ServerUnderTest.ACTD, other, load);
            }
        }
        cluster.awaitVersion("3.7.0");
        load.awaitWrites(100);
        load.awaitLeasesExpired(3);
        first.stop();
        first.assertDowngradeRejected();
    }

    private static void switchBuild(ServerUnderTest build, ClusterMember member, Load load) {
        member.stop();
        load.awaitWrites(100);
        member.restartAs(build);
        load.awaitWrites(100);
    }
}
