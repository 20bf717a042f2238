package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class PowerLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D14: a member that comes back has all entries that it acknowledged
    @Test
    void leaderAndFollowerByTurns_losePower_andComeBack() {
        Load load = cluster.onDisksThatForget().start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            loses(cluster.leader(), load);
            loses(cluster.followers().get(i % 2), load);
        }
    }

    private static void loses(ClusterMember member, Load load) {
        load.awaitWrites(100);
        member.losePower();
        load.awaitWrites(100);
        member.restart();
    }
}
