package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DiskSpaceClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.SmallDiskContent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class SingleMemberDiskNearlyFullIT {
    /** Less than the reserve, but more than LevelDB needs. */
    private static final int NEARLY_FULL = 160;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // spec MT-3, MT-4, MT-7: requests that need no space still succeed, also after a restart
    @Test
    void nearlyFullDisk_acceptsRequestsThatNeedNoSpace() {
        ClusterMember member =
                cluster.onDisksOf(768, SmallDiskContent.LOG_AND_STORE).start(1).leader();
        try (DiskSpaceClient client = new DiskSpaceClient(member)) {
            client.writeData();
        }
        member.fillDisk(NEARLY_FULL);
        cluster.awaitNoSpaceAlarm(member);
        member.kill();
        member.restart();
        cluster.awaitNoSpaceAlarm(member);
        try (DiskSpaceClient client = new DiskSpaceClient(member)) {
            client.assertWritesRejected();
            client.assertDataPresent();
            client.freeSpace();
            cluster.disarm(member);
            cluster.awaitNoSpaceAlarm(member); // the disk is still nearly full, so the alarm comes back
            member.freeDisk();
            cluster.disarm(member);
            client.writeData();
            client.assertDataPresent();
        }
    }
}
