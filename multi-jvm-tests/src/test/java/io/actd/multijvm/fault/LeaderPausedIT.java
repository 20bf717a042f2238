package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
@Tag("soak")
class LeaderPausedIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // track record R1, L1: the old leader answers no stale read and ends no lease
    @Test
    void stoppedForSeconds_anotherTakesOver_andNothingOldComesFromIt() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < Cluster.times(1); i++) {
            Member old = cluster.leader();
            old.pause();
            load.goOn(Cluster.pause(i));
            assertNotEquals(old, cluster.leader());
            old.resume();
            load.awaitWrites(300);
        }
    }
}
