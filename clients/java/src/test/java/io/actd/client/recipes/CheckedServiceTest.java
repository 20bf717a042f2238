package io.actd.client.recipes;

import io.actd.client.ServerUnderTest;
import io.actd.client.Store;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckedServiceTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    @Test
    void instanceWithAHealthCheck_isInTheRegistryWhileItPasses(@TempDir Path dir) throws Exception {
        var flags = Map.of("health-check-networks", "127.0.0.1/32");
        try (var server = ServerUnderTest.ACTD.start(dir, "http://127.0.0.1:" + Ports.free(), flags);
                var store = Store.connect(ServerUnderTest.settings(server.url()));
                var registry = new ServiceRegistry(store, LONG)) {
            try (var instance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
                var address = "127.0.0.1:" + instance.getLocalPort();
                store.put(
                        "/health/checks/web/" + address,
                        "{\"type\":\"tcp\",\"interval\":\"1s\",\"failure_threshold\":1}");
                await(registry, List.of(address));
            }
            await(registry, List.of());
        }
    }

    private static void await(ServiceRegistry registry, List<String> addresses) {
        Polling.await(addresses.toString(), LONG, () -> Optional.of(registry.addresses("web"))
                .filter(addresses::equals));
    }
}
