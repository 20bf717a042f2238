package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DiskSpaceClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.SmallDiskContent;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Disks fill up, and the wall clock of the leader jumps. The first member has the fake clock, and all its data on its
 * small disk. The second has only its WAL there, and the third its store.
 *
 * <p>The election timeout is so long that a slow machine does not cause an election, but a jump of an hour would. It
 * also makes every lease last 15 seconds, for which the end of a test waits. All faults are therefore in one test.
 */
@Tag("slow")
class DisksAndClockIT {
    static final int DISK_MEBIBYTES = 768;

    /** MiB: less than the reserve, but more than LevelDB needs. */
    static final int NEARLY_FULL = 160;

    /** MiB: less than the keys of a burst take. */
    private static final int SOON_FULL = 8;

    private static final String NO_RESERVE = "--disk-reserve-bytes=0";

    private static final int WRITES = TestSize.of(30, 300);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    @Test
    void disksFillUpAndClockJumps_keepsAllGuarantees(FaultCluster cluster) {
        cluster.onDisksOf(DISK_MEBIBYTES, SmallDiskContent.LOG_AND_STORE, SmallDiskContent.LOG, SmallDiskContent.STORE)
                .withFakeClock("m1")
                .start(3, "--election-timeout=10000")
                .moveLeader(cluster.member(0));
        Load load = cluster.lightLoad(Duration.ofMillis(40));

        cluster.play(Scenarios.LEADER_CLOCK_JUMPS);
        // SingleMemberFaultsIT also fills a disk that has all data.
        for (int i = 1; i <= TestSize.of(1, 3); i++) {
            nearlyFillDisks(cluster, load, cluster.member(i % 3), cluster.member((i + 1) % 3));
        }
        fillStoreDiskOfFollower(cluster.member(2), load);
    }

    /**
     * Writes are rejected only while a majority is short of space (track record D20; spec MT-7). The first member is a
     * follower, and the second the leader.
     */
    private static void nearlyFillDisks(FaultCluster cluster, Load load, ClusterMember first, ClusterMember second) {
        cluster.moveLeader(second);
        first.fillDisk(NEARLY_FULL);
        load.awaitWrites(WRITES);
        second.fillDisk(NEARLY_FULL);
        cluster.awaitNoSpaceAlarm(second);
        cluster.awaitNoSpaceAlarm(first);
        for (ClusterMember member : cluster.members()) {
            try (DiskSpaceClient client = new DiskSpaceClient(member)) {
                client.assertWritesRejected();
                client.assertReadable();
            }
        }
        second.freeDisk();
        load.awaitWrites(WRITES);
        first.freeDisk();
        load.awaitWrites(WRITES);
    }

    /** Without a reserve, the member exits with the reason while writes continue. */
    private static void fillStoreDiskOfFollower(ClusterMember full, Load load) {
        var usual = full.config();
        full.stop();
        full.relaunch(usual.with(NO_RESERVE));
        full.awaitReady();
        full.fillDisk(SOON_FULL);
        writeUntilExit(load, full);
        full.fillDisk(1); // RocksDB frees enough space for a start when it reopens the store
        full.assertStartFailsOnFullDisk();
        load.awaitWrites(WRITES);
        full.freeDisk();
        full.relaunch(usual);
        full.awaitReady();
        load.awaitWrites(WRITES);
    }

    /** Writes at most 125 MiB. */
    private static void writeUntilExit(Load load, ClusterMember full) {
        for (int i = 0; i < 20 && full.isAlive(); i++) {
            load.sendBurst(8, 50, 128 << 10); // few at a time, so that none times out with TLS
        }
        full.awaitExitOnFullDisk();
    }
}
