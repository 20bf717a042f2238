package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class LeaderKilledIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D1, R2, R3, L6
    @Test
    void leaderKilledUnderLoad_isReplacedAndRejoins() {
        Load load = cluster.start(3).load().awaitWrites(500);

        for (int i = 0; i < FaultCluster.times(2); i++) {
            ClusterMember killed = cluster.leader();
            killed.kill();
            load.awaitWrites(200);
            killed.restart();
            load.awaitWrites(200);
        }
    }
}
