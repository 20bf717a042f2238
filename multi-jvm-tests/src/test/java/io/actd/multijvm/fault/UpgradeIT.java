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
    final FaultCluster cluster = new FaultCluster().ofAnEarlierBuild();

    // spec OP-53
    @Test
    void memberByMember_underLoad_andBackAsLongAsOneIsOld() {
        Load load = cluster.start(3).load().jetcd(cluster.endpoints());
        ClusterMember first = cluster.leader();
        become(ServerUnderTest.ACTD, first, load);
        cluster.moveLeader(first);
        for (ClusterMember other : cluster.followers()) {
            become(ServerUnderTest.ACTD, other, load);
            become(ServerUnderTest.EARLIER_ACTD, other, load);
            cluster.moveLeader(other);
        }
        for (ClusterMember other : cluster.members()) {
            if (other != first) {
                become(ServerUnderTest.ACTD, other, load);
            }
        }
        cluster.awaitVersion("3.7.0");
        load.awaitWrites(100);
        load.awaitLeasesEnded(3);
        first.stop();
        first.refusesToGoBack();
    }

    private static void become(ServerUnderTest build, ClusterMember member, Load load) {
        member.stop();
        load.awaitWrites(100);
        member.restartAs(build);
        load.awaitWrites(100);
    }
}
