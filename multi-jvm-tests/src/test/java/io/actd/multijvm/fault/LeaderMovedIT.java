package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class LeaderMovedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // thesis §3.10
    @Test
    void repeatedTransfersUnderLoad_loseNothing() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(4); i++) {
            cluster.moveLeader(cluster.followers().get(i % 2));
            load.awaitWrites(100);
        }
        load.awaitLeasesExpired(3);
    }
}
