package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.Flood;
import io.actd.multijvm.cluster.Load;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("rotating")
class SingleMemberPowerLostIT {
    private static final String FILLING = "v".repeat(128 << 10);

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record D2: no other member has the data that the disk loses
    @Test
    void repeatedPowerLoss_keepsAcknowledgedWrites() {
        Load load = cluster.onPowerLossDisks().start(1).load();
        ClusterMember member = cluster.leader();
        for (int i = 0; i < FaultCluster.times(4); i++) {
            load.awaitWrites(200);
            member.losePower();
            member.restart();
        }
        load.awaitWrites(200);
    }

    // Large values take other paths to the disk: sparse WAL segments, and batches that become SST files at once.
    @Test
    void powerLossDuringLargePuts_keepsAcknowledgedWrites() {
        ClusterMember member = cluster.onPowerLossDisks().start(1).leader();
        Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
        for (int round = 1; round <= 3; round++) {
            int wanted = acknowledged.size() + 1200;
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
}
