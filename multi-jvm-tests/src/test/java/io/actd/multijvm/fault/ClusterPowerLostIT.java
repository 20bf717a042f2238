package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class ClusterPowerLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void allMembersLosePower_keepAcknowledgedWrites() {
        Load load = cluster.onPowerLossDisks().start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            load.awaitWrites(300);
            cluster.losePowerEverywhere();
            cluster.restartAll();
            load.awaitWrites(100);
        }
    }
}
