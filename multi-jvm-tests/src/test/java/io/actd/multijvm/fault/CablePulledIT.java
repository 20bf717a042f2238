package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class CablePulledIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // neither the other members nor the clients of the old leader get an error from the network
    @Test
    void machineOfTheLeaderIsSilent_anotherTakesOver_andTheOldOneComesBack() {
        Load load = cluster.onCables().start(3).load();
        for (int i = 0; i < Cluster.times(1); i++) {
            Member old = cluster.leader();
            cluster.pullCable(old);
            load.awaitWrites(200);
            assertNotEquals(old, cluster.leader());
            cluster.heal();
            load.awaitWrites(200);
        }
    }
}
