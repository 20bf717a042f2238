package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class FollowerKilledIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    @Test
    void killedUnderLoad_isMissedByNobody_andCatchesUp() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < Cluster.times(1); i++) {
            Member killed = cluster.followers().get(i % 2);
            killed.kill();
            load.awaitWrites(500);
            killed.restart();
            load.awaitWrites(200);
        }
    }
}
