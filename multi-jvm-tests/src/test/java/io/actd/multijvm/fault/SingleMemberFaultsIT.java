package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.DiskSpaceClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Flood;
import io.actd.multijvm.cluster.SmallDiskContent;
import io.actd.testkit.TestSize;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** No other member can repair what the only member loses. */
@Tag("slow")
class SingleMemberFaultsIT {
    /** LZ4 finds no repetitions in it, so it reaches the blob files at its full length. */
    private static final String FILLING = new Random(1)
            .ints(128 << 10, '!', '~')
            .mapToObj(Character::toString)
            .collect(Collectors.joining());

    /** Enough to fill a WAL segment of the full length. */
    private static final int PUTS_PER_ROUND = TestSize.of(600, 1200);

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    // track record D2
    // Large values take other paths to the disk: sparse WAL segments, and batches that become SST files at once.
    @Test
    void powerLossDuringLargePuts_keepsAcknowledgedWrites(FaultCluster cluster) {
        ClusterMember member = cluster.onPowerLossDisks().start(1).leader();
        Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
        for (int round = 1; round <= TestSize.of(1, 3); round++) {
            int wanted = acknowledged.size() + PUTS_PER_ROUND;
            var keys = new AtomicInteger(round * 1_000_000);
            try (var writers = new Flood(List.of(member.connect()), 100, (client, thread) -> {
                var key = "key" + keys.getAndIncrement();
                client.put(key, key + FILLING);
                acknowledged.add(key);
            })) {
                Await.count("puts", wanted, acknowledged::size);
                member.losePower();
            }
            member.restart();
        }
        try (EtcdClient client = member.connect()) {
            for (String key : acknowledged) {
                var values = client.get(key).getKvsList().stream()
                        .map(keyValue -> keyValue.getValue().toStringUtf8());
                assertEquals(1, values.filter((key + FILLING)::equals).count(), key);
            }
        }
    }

    // spec MT-3, MT-4, MT-7: requests that need no space still succeed, also after a restart
    @Test
    void nearlyFullDisk_acceptsRequestsThatNeedNoSpace(FaultCluster cluster) {
        ClusterMember member = cluster.onDisksOf(DisksAndClockIT.DISK_MEBIBYTES, SmallDiskContent.LOG_AND_STORE)
                .withDefaultJvmOptions() // so that one fault test uses them
                .start(1)
                .leader();
        try (DiskSpaceClient client = new DiskSpaceClient(member)) {
            client.writeData();
        }
        member.fillDisk(DisksAndClockIT.NEARLY_FULL);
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
