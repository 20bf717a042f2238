package io.actd.multijvm.fault;

import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DiskSpaceClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Load;
import io.actd.multijvm.cluster.SmallDiskContent;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Disks fill up. The first member has all its data on its small disk, the second its WAL, and the third its store. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SmallDisksIT {
    static final int DISK_MEBIBYTES = 768;

    /** MiB: less than the reserve, but more than LevelDB needs. */
    static final int NEARLY_FULL = 160;

    /** MiB: less than the keys of a burst take. */
    private static final int SOON_FULL = 8;

    private static final String NO_RESERVE = "--disk-reserve-bytes=0";

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.shared(cluster -> cluster.onDisksOf(
                    DISK_MEBIBYTES, SmallDiskContent.LOG_AND_STORE, SmallDiskContent.LOG, SmallDiskContent.STORE)
            .start(3));

    /** {@link SingleMemberFaultsIT} also fills a disk that has all data. */
    static Stream<Arguments> followersAndLeaders() {
        return Stream.of(arguments(1, 2), arguments(2, 0), arguments(0, 1)).limit(TestSize.of(1, 3));
    }

    // track record D20; spec MT-7
    @ParameterizedTest(name = "disks of follower {0} and leader {1} nearly full")
    @MethodSource("followersAndLeaders")
    void disksNearlyFull_rejectsWritesOnlyWhileAMajorityIsShort(int follower, int leader, FaultCluster cluster) {
        ClusterMember first = cluster.member(follower);
        ClusterMember second = cluster.member(leader);
        cluster.moveLeader(second);
        Load load = cluster.lightLoad(Duration.ZERO);
        first.fillDisk(NEARLY_FULL);
        load.awaitWrites(200);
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
        load.awaitWrites(200);
        first.freeDisk();
        load.awaitWrites(200);
    }

    @Test
    @Order(Order.DEFAULT + 1) // a later test would check the large values again
    void followerStoreDiskFull_exitsWithReasonWhileWritesContinue(FaultCluster cluster) {
        ClusterMember full = cluster.member(2);
        var usual = full.config();
        full.stop();
        full.relaunch(usual.with(NO_RESERVE));
        full.awaitReady();
        Load load = cluster.lightLoad(Duration.ZERO);
        full.fillDisk(SOON_FULL);
        writeUntilExit(load, full);
        full.fillDisk(1); // RocksDB frees enough space for a start when it reopens the store
        full.assertStartFailsOnFullDisk();
        load.awaitWrites(300);
        full.freeDisk();
        full.relaunch(usual);
        full.awaitReady();
        load.awaitWrites(200);
    }

    /** Writes at most 125 MiB. */
    private static void writeUntilExit(Load load, ClusterMember full) {
        for (int i = 0; i < 20 && full.isAlive(); i++) {
            load.sendBurst(8, 50, 128 << 10); // few at a time, so that none times out with TLS
        }
        full.awaitExitOnFullDisk();
    }
}
