package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DiskSpaceClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.SmallDiskContent;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("rotating")
class DiskNearlyFullIT {
    /** Less than the reserve, but more than LevelDB needs. */
    private static final int NEARLY_FULL = 160;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D20; spec MT-7
    @ParameterizedTest
    @EnumSource
    void disksNearlyFull_rejectsWritesOnlyWhileAMajorityIsShort(SmallDiskContent what) {
        Load load = cluster.onDisksOf(768, what).start(3).lightLoad(Duration.ZERO);
        for (int i = 0; i < FaultCluster.times(1); i++) {
            ClusterMember full = cluster.followers().get(i % 2);
            ClusterMember second = cluster.leader();
            full.fillDisk(NEARLY_FULL);
            load.awaitWrites(200);
            second.fillDisk(NEARLY_FULL);
            cluster.awaitNoSpaceAlarm(second);
            cluster.awaitNoSpaceAlarm(full);
            for (ClusterMember member : cluster.members()) {
                try (DiskSpaceClient client = new DiskSpaceClient(member)) {
                    client.assertWritesRejected();
                    client.assertReadable();
                }
            }
            second.freeDisk();
            load.awaitWrites(200);
            full.freeDisk();
            load.awaitWrites(200);
        }
    }
}
