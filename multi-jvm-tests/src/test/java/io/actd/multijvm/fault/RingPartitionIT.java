package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class RingPartitionIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster().withProxies();

    // raft §5.3: a member gets no response from the member it can reach, so no member wins a majority
    @Test
    void oneWayRing_writesStopUntilHealed() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            cluster.ring();
            assertTrue(load.writesStallFor(Duration.ofSeconds(3)));
            cluster.heal();
            load.awaitWrites(200);
        }
    }
}
