package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class PartitionFlapsIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withProxies();

    // a network that comes and goes faster than an election
    @Test
    void leaderPartitionFlaps_losesNothing() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            flap(cluster.leader(), 4, Duration.ofMillis(400));
            load.awaitWrites(100);
            flap(cluster.leader(), 2, Duration.ofMillis(1500));
            load.awaitWrites(100);
        }
    }

    private void flap(ClusterMember member, int times, Duration each) {
        for (int i = 0; i < times; i++) {
            cluster.partition(member);
            Await.elapse(each);
            cluster.heal();
        }
    }
}
