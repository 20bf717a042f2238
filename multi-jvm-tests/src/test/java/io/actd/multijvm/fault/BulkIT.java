package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class BulkIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D18: many operations and a short log in memory; a member that was down catches up from disk
    @Test
    void bulkLoadWithKillsAndPauses_keepsGuarantees() {
        Load load = cluster.start(3, "--snapshot-count=5000", "--snapshot-catchup-entries=1000")
                .lightLoad(Duration.ZERO)
                .addConcurrentRequests(50);
        ClusterMember away = cluster.follower();
        away.kill();
        load.awaitWrites(10_000);
        away.restart();
        cluster.moveLeader(away);
        load.awaitWrites(1_000);
        ClusterMember slow = cluster.leader();
        slow.pause();
        load.awaitWrites(1_000);
        slow.resume();
        load.awaitWrites(FaultCluster.times(10_000));
    }
}
