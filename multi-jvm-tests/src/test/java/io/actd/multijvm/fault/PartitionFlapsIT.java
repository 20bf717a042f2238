package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class PartitionFlapsIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // a network that comes and goes faster than an election
    @Test
    void leaderPartitionFlaps_losesNothing() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            cluster.flap(4, Duration.ofMillis(400), cluster.leader());
            load.awaitWrites(100);
            cluster.flap(2, Duration.ofMillis(1500), cluster.leader());
            load.awaitWrites(100);
        }
        load.awaitLeasesExpired(3);
    }
}
