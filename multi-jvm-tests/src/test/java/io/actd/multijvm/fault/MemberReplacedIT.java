package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class MemberReplacedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // the member is removed, wiped and added again; track record M5, W1
    @Test
    void memberWipedAndAddedAgain_catchesUp() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember replaced = cluster.follower();
            cluster.killAndRemove(replaced);
            load.awaitWrites(200);
            cluster.addAgain(replaced);
            load.awaitWrites(200);
        }
    }
}
