package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** Many large values in a small heap: a member bounds the bytes it holds in memory. */
@Isolated
@Tag("slow")
class LargeValuesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int CLIENTS = 20;
    private static final int PUTS = 5000;
    private static final String VALUE = "v".repeat(200_000);

    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void followerMissesThousandsOfLargePuts_catchesUpWithoutCrash() {
        Members cluster = Members.start(servers, Map.of("ACTD_JAVA_OPTS", "-Xmx512m"), 3);
        ServerProcess lagging = cluster.follower();
        lagging.kill9();
        put(cluster.running(), PUTS);
        lagging.restart();
        put(cluster.members(), CLIENTS * 5);
        cluster.awaitEqualHashes();
        assertEquals(
                List.of(),
                cluster.members().stream().filter(member -> !member.isAlive()).toList());
        assertTrue(Members.puts(lagging) >= PUTS + CLIENTS * 5);
    }

    /** Puts from all clients concurrently, spread over these members. Rejected puts are retried. */
    private static void put(List<ServerProcess> members, int puts) {
        AtomicInteger next = new AtomicInteger();
        try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
            List<CompletableFuture<Void>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                ServerProcess member = members.get(i % members.size());
                clients.add(CompletableFuture.runAsync(
                        () -> {
                            try (EtcdClient client = EtcdClient.connect(member.endpoint())) {
                                for (int n = next.getAndIncrement(); n < puts; n = next.getAndIncrement()) {
                                    String key = "key" + n % 1000;
                                    Await.retry(key + " is put", TIMEOUT, () -> client.put(key, VALUE));
                                }
                            }
                        },
                        threads));
            }
            clients.forEach(CompletableFuture::join);
        }
    }
}
