package io.actd.pekko;

import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdMember;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.management.javadsl.PekkoManagement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest(members = 3)
@Tag("slow")
class HealthCheckIT {
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final int port = Ports.free();

    @Test
    void storeFailsAndReturns_readinessFollows(ActdCluster cluster) {
        var system = TestActorSystems.start(cluster.endpoints(), """
                pekko.actor.provider = local
                pekko.management.http { hostname = 127.0.0.1, port = %d }
                pekko.management.health-checks {
                  readiness-checks.actd = io.actd.pekko.ActdHealthCheck
                  check-timeout = 30s # a slow machine must not be the reason for a failed check
                }
                """.formatted(port));
        try {
            PekkoManagement.get(system).start().toCompletableFuture().join();
            awaitStatus("ready", 200);

            cluster.members().forEach(ActdMember::partition); // reachable, but without a quorum
            awaitStatus("ready", 500);
            awaitStatus("alive", 200);
            cluster.heal();
            awaitStatus("ready", 200);
        } finally {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    private void awaitStatus(String path, int status) {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + path))
                .build();
        Polling.await(path + " responds with " + status, Duration.ofMinutes(1), () -> Optional.of(
                        http.sendAsync(request, BodyHandlers.discarding()).join())
                .filter(response -> response.statusCode() == status));
    }
}
