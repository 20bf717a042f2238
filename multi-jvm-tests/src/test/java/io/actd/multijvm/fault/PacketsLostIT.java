package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class PacketsLostIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // TCP retransmits lost packets with exponential backoff
    @Test
    void tenPercentPacketLoss_writesContinue() {
        Load load = cluster.withPacketLoss().start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            cluster.losePackets(10);
            load.awaitWrites(500);
            cluster.heal();
            load.awaitWrites(100);
        }
    }
}
