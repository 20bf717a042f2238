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
class DiskFullIT {
    /** MiB: less than the 50 that the test writes. */
    private static final int SOON_FULL = 40;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    @Test
    void followerStoreDiskFull_exitsWithReasonWhileWritesContinue() {
        Load load = cluster.onDisksOf(768, SmallDiskContent.STORE)
                .start(3, "--disk-reserve-bytes=0")
                .lightLoad(Duration.ZERO);
        ClusterMember full = cluster.follower();
        full.fillDisk(SOON_FULL);
        load.sendBurst(8, 400, 128 << 10); // few at a time, so that none times out with TLS
        full.awaitExitOnFullDisk();
        full.fillDisk(1); // RocksDB frees enough space for a start when it reopens the store
        full.assertStartFailsOnFullDisk();
        load.awaitWrites(300);
        full.freeDisk();
        full.restart();
        load.awaitWrites(200);
    }
}
