package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class WatchStormIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record W1, W7, W13
    @Test
    void followerPausedAndLeaderKilled_hundredWatchesMatchTheLog() {
        Load load = cluster.start(3).load().watchStorm(99).awaitWrites(300);
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember slow = cluster.follower();
            slow.pause();
            load.awaitWrites(300);
            slow.resume();
            ClusterMember killed = cluster.leader();
            killed.kill();
            load.awaitWrites(300);
            killed.restart();
        }
    }
}
