package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.SmallDiskContent;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class WalDiskFullIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // A running member has already reserved its next segment. A starting member finds no space for it.
    @Test
    void followerWalDiskFull_exitsWithReasonWhileWritesContinue() {
        Load load = cluster.onDisksOf(768, SmallDiskContent.LOG)
                .start(3, "--disk-reserve-bytes=0")
                .lightLoad(Duration.ZERO);
        ClusterMember full = cluster.follower();
        full.stop();
        full.fillDisk(1);
        full.restart();
        load.sendBurst(15, 600, 128 << 10); // more than its segment can hold
        full.awaitExitOnFullDisk();
        load.awaitWrites(300);
        full.freeDisk();
        full.restart();
        load.awaitWrites(200);
    }
}
