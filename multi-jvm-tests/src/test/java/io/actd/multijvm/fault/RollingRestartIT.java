package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class RollingRestartIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void rollingRestart_losesNothing() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            for (ClusterMember member : cluster.members()) {
                member.stop();
                load.awaitWrites(100);
                member.restart();
                load.awaitWrites(100);
            }
        }
    }
}
