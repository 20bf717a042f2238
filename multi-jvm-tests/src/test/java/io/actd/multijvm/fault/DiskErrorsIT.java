package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class DiskErrorsIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void leaderDiskFails_exitsWithReasonAndRejoins() {
        Load load = cluster.onPowerLossDisks().start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember failing = cluster.leader();
            failing.injectDiskErrors();
            load.awaitWrites(200);
            failing.repairDisk();
            failing.restart();
            load.awaitWrites(200);
        }
    }
}
