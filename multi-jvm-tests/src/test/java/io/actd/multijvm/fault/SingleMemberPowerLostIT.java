package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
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
            try (EtcdClient client = member.connect();
                    ExecutorService writers = Executors.newCachedThreadPool()) {
                for (int writer = 0; writer < 100; writer++) {
                    String prefix = round + "/" + writer + "/";
                    writers.execute(() -> putUntil(writers::isShutdown, client, prefix, acknowledged));
                }
                Await.until(wanted + " puts", Duration.ofMinutes(2), () -> acknowledged.size() >= wanted);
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

    private static void putUntil(BooleanSupplier done, EtcdClient client, String prefix, Queue<String> acknowledged) {
        for (int n = 0; !done.getAsBoolean(); n++) {
            try {
                client.put(prefix + n, prefix + n + FILLING);
                acknowledged.add(prefix + n);
            } catch (StatusRuntimeException timeoutOrPowerLoss) {
                // this put may be lost
            }
        }
    }
}
