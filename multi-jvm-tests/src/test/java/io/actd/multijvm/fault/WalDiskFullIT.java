package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.SmallDiskContent;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class WalDiskFullIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // A running member has already reserved its next segment. A starting member finds no space for it.
    @Test
    void followerWalDiskFull_exitsWithReasonWhileWritesContinue() {
        Load load = cluster.onDisksOf(768, SmallDiskContent.LOG)
                .start(3, "--disk-reserve-bytes=0")
                .load();
        ClusterMember full = cluster.followers().get(0);
        full.stop();
        cluster.fillDisk(full, 1);
        full.restart();
        load.sendBurst(15, 600, 128 << 10); // more than its segment of 64 MiB can hold
        full.awaitExitOnFullDisk();
        load.awaitWrites(300);
        cluster.freeDisk(full);
        full.restart();
        load.awaitWrites(200);
    }
}
