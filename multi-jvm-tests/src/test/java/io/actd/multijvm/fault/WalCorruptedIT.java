package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class WalCorruptedIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D12, D15: a member never truncates its WAL silently and never votes with corrupt state
    @Test
    void bitFlippedInFollowerWal_isDetectedAndRepaired() {
        Load load = cluster.start(3).load().awaitWrites(300);
        ClusterMember corrupted = cluster.follower();
        corrupted.kill();
        corrupted.flipBitInWal();
        corrupted.restartAndAssertWalCorruptionRepaired();
        load.awaitWrites(200);
    }
}
