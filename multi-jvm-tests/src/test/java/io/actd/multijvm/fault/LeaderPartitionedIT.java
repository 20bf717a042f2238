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

@Isolated
@Tag("slow")
class LeaderPartitionedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record R2; raft §8
    @Test
    void leaderPartitioned_anotherMemberTakesOver() {
        Load load = cluster.start(3).load().probe();
        DowntimeLimit limit = DowntimeLimit.writesAreBackWithin(Duration.ofSeconds(2)); // 2 × election timeout
        for (int i = 0; i < FaultCluster.times(1) || limit.needsAnotherRound(i); i++) {
            ClusterMember old = cluster.leader();
            limit.measure(load, () -> cluster.partition(old));
            assertNotEquals(old, cluster.leader());
            cluster.heal();
            load.awaitWrites(200);
        }
        load.awaitLeasesExpired(3);
        limit.check();
    }
}
