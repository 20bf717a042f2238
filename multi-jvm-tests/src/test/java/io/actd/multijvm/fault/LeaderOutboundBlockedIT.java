package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DowntimeLimit;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class LeaderOutboundBlockedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // one-way partition: the leader receives messages, but the followers receive none from it
    @Test
    void nothingTheLeaderSaysArrives_anotherTakesOver() {
        Load load = cluster.start(3).load().probe();
        DowntimeLimit bound = DowntimeLimit.writesAreBackWithin(Duration.ofSeconds(2)); // 2 × election timeout
        for (int i = 0; i < FaultCluster.times(1) || bound.wantsMoreThan(i); i++) {
            ClusterMember old = cluster.leader();
            bound.measure(load, () -> cluster.isolateOutbound(old));
            assertNotEquals(old, cluster.leader());
            cluster.heal();
            load.awaitWrites(200);
        }
        load.awaitLeasesEnded(3);
        bound.check();
    }
}
