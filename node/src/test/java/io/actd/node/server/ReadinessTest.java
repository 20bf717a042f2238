package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The health checks on the metrics and management ports, which open before the client ports. */
class ReadinessTest {
    private final String metrics = freeUrl();
    private final String management = freeUrl();

    private static String freeUrl() {
        return "http://127.0.0.1:" + Ports.free();
    }

    @Test
    void leaderWithClosedClientPort_isAliveButNotReady(@TempDir Path dir) throws Exception {
        var flags = MemberFlags.of("default", dir, "http://127.0.0.1:0", freeUrl());
        flags.put("listen-metrics-urls", metrics);
        flags.put("listen-management-urls", management);
        var config = NodeConfig.parse(flags);
        var beforeServing = new ArrayList<String>();
        var node = Node.start(config, new Failpoints(), new HostProcess() {
            @Override
            public void beforeServing(Runnable stop) {
                Polling.await("only the client port is missing", Duration.ofMinutes(1), () -> Optional.of(
                                get(metrics + "/readyz").body())
                        .filter(checks ->
                                checks.contains("[+]linearizable_read") && checks.contains("[-]client_listeners")));
                beforeServing.addAll(passingChecks());
            }

            @Override
            public void onExit(NodeExit exit, String reason) {}
        });
        try {
            assertEquals(liveness(), beforeServing);
            assertEquals(allChecks(), passingChecks());
        } finally {
            node.stop();
        }
    }

    private List<String> liveness() {
        return List.of(metrics + "/livez", metrics + "/health?serializable=true", management + "/alive");
    }

    private List<String> allChecks() {
        var all = new ArrayList<>(liveness());
        all.addAll(List.of(
                metrics + "/health",
                metrics + "/readyz",
                metrics + "/readyz/linearizable_read",
                metrics + "/readyz?exclude=client_listeners",
                management + "/ready"));
        return all;
    }

    private List<String> passingChecks() {
        return allChecks().stream().filter(url -> get(url).statusCode() == 200).toList();
    }

    static HttpResponse<String> get(String url) {
        var request = HttpRequest.newBuilder(URI.create(url)).build();
        try (var http = HttpClient.newHttpClient()) {
            return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
        }
    }
}
