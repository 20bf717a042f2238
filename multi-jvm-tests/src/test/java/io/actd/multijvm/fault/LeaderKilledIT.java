package io.actd.multijvm.fault;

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
class LeaderKilledIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D1, R2, R3, L6
    @Test
    @Tag("slow")
    void leaderKilledUnderLoad_isReplacedAndRejoins() {
        Load load = cluster.start(3).load().probe();
        DowntimeLimit limit = DowntimeLimit.writesAreBackWithin(Duration.ofSeconds(2));
        for (int i = 0; i < FaultCluster.times(2) || limit.needsAnotherRound(i); i++) {
            ClusterMember killed = cluster.leader();
            limit.measure(load, killed::kill);
            killed.restart();
            load.awaitWrites(200);
        }
        limit.check();
    }

    @Test
    @Tag("slow")
    void leaderKilledOnce_losesNoWrite() {
        Load load = cluster.start(3).load();
        load.awaitWrites(500);
        cluster.leader().kill();
        load.awaitWrites(300);
    }
}
