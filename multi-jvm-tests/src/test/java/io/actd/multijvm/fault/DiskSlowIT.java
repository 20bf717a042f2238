package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class DiskSlowIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void slowLeaderDisk_transfersLeadership() {
        Load load = cluster.start(3).load();
        ClusterMember slow = cluster.follower();
        slow.restartWithSyncDelay(Duration.ofSeconds(2));

        for (int i = 0; i < FaultCluster.times(1); i++) {
            cluster.moveLeader(slow);
            slow.slowDisk();
            cluster.awaitOtherLeader(slow);
            load.awaitWrites(500);
            slow.fastDisk();
            load.awaitWrites(200);
        }
    }
}
