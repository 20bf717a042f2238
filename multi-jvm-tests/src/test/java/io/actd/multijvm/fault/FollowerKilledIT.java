package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class FollowerKilledIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void followerKilledUnderLoad_catchesUp() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember killed = cluster.followers().get(i % 2);
            killed.kill();
            load.awaitWrites(500);
            killed.restart();
            load.awaitWrites(200);
        }
    }
}
