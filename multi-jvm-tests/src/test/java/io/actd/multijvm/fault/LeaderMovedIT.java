package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class LeaderMovedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // thesis §3.10; a leader that is stopped also transfers its leadership (spec OP-62)
    @Test
    void repeatedTransfersUnderLoad_loseNothing() {
        Load load = cluster.start(3).load();

        for (int i = 0; i < FaultCluster.times(2); i++) {
            cluster.moveLeader(cluster.followers().get(i % 2));
            load.awaitWrites(200);
            ClusterMember stopped = cluster.leader();
            stopped.stop();
            load.awaitWrites(200);
            stopped.restart();
        }
    }
}
