package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class LeaseStormIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record L2, L6, L8, L9
    @Test
    void hundredsOfLeasesAcrossLeaderChange_allExpire() {
        Load load = cluster.start(3).load().leaseStorm(FaultCluster.times(100));
        load.awaitWrites(300);
        ClusterMember killed = cluster.leader();
        killed.kill();
        load.awaitWrites(100);
        killed.restart();
        // The leases whose grant or key was lost with the leader do not count.
        load.awaitLeasesExpired(FaultCluster.times(200));
    }
}
