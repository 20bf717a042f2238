package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class NetworkDisconnectedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // neither the other members nor the clients of the old leader get an error from the network
    @Test
    void leaderUnplugged_isReplacedAndRejoins() {
        Load load = cluster.inNetworkNamespaces().start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember old = cluster.leader();
            cluster.unplug(old);
            load.awaitWrites(200);
            cluster.awaitOtherLeader(old);
            cluster.heal();
            load.awaitWrites(200);
        }
    }
}
