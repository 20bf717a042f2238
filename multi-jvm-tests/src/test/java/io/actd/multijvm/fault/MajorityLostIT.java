package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class MajorityLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // spec LM-1: nothing is acknowledged without a majority
    @Test
    void twoOfThreeKilled_writesStopUntilRestart() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember survivor = cluster.follower();
            cluster.members().stream().filter(member -> member != survivor).forEach(ClusterMember::kill);
            assertTrue(load.writesStallFor(Duration.ofSeconds(3)));
            cluster.restartAll();
            load.awaitWrites(200);
        }
    }
}
