package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class PowerLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D14: a member that comes back has all entries that it acknowledged
    @Test
    void leaderAndFollowerLosePowerInTurn_rejoin() {
        Load load = cluster.onPowerLossDisks().start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            losePowerAndRestart(cluster.leader(), load);
            losePowerAndRestart(cluster.followers().get(i % 2), load);
        }
    }

    private static void losePowerAndRestart(ClusterMember member, Load load) {
        load.awaitWrites(100);
        member.losePower();
        load.awaitWrites(100);
        member.restart();
    }
}
