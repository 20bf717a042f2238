package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class BulkIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D18: many operations and a short log in memory; a member that was down catches up from disk
    @Test
    void bulkLoadWithKillsAndPauses_keepsGuarantees() {
        Load load = cluster.dedicated()
                .start(3, "--snapshot-count=5000", "--snapshot-catchup-entries=1000")
                .load()
                .bulk(50, FaultCluster.times(14_000));
        ClusterMember away = cluster.followers().get(0);
        away.kill();
        load.awaitWrites(10_000);
        away.restart();
        cluster.moveLeader(away);
        load.awaitWrites(1_000);
        ClusterMember slow = cluster.leader();
        slow.pause();
        load.awaitWrites(1_000);
        slow.resume();
        load.awaitBulk();
    }
}
