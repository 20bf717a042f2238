package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class LeaderMovedIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // thesis §3.10
    @Test
    void movedUnderLoad_againAndAgain_nothingIsLost() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < Cluster.times(4); i++) {
            cluster.moveLeader(cluster.followers().get(i % 2));
            load.awaitWrites(100);
        }
        load.awaitLeasesEnded(3);
    }
}
