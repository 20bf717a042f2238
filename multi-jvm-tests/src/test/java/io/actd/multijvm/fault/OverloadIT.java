package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class OverloadIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // The leader admits at most about 2 000 commands, so most of these wait, time out or are rejected.
    @Test
    void tenThousandPutsInFlight_historyStaysCorrectAndClusterRecovers() {
        Load load = cluster.start(3).lightLoad(Duration.ZERO);

        for (int i = 0; i < FaultCluster.times(1); i++) {
            load.sendBurst(10_000, 30_000, 100);
            load.awaitWrites(1_000);
        }
    }
}
