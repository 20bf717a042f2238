package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class PowerLostEverywhereIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    @Test
    void allLosePowerAtOnce_startAgain_withEverythingAcknowledged() {
        Load load = cluster.onDisksThatForget().start(3).load();
        for (int i = 0; i < Cluster.times(1); i++) {
            load.awaitWrites(300);
            cluster.losePowerEverywhere();
            cluster.restartAll();
            load.awaitWrites(100);
        }
    }
}
