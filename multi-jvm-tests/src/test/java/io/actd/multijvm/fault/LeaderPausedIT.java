package io.actd.multijvm.fault;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class LeaderPausedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record R1, L1: the old leader serves no stale read and expires no lease
    @Test
    void leaderPaused_isReplacedAndServesNothingStale() {
        Load load = cluster.start(3).load();
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember old = cluster.leader();
            old.pause();
            Await.elapse(FaultCluster.pause(i));
            cluster.awaitOtherLeader(old);
            load.awaitWrites(100);
            old.resume();
            load.awaitWrites(300);
        }
    }
}
