package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Etcd;
import io.actd.testkit.Polling;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The load of the memory benchmark reports what it must, and nothing else. It runs against etcd, which starts faster
 * than a JVM.
 */
@Tag("slow")
class KubernetesLoadTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Pods pods = new Pods(new StoreSize(1000, 64));
    private final Latencies latencies = new Latencies();
    private final List<String> violations = new CopyOnWriteArrayList<>();

    @Test
    void wrongRevisionAndCrash_areTheOnlyViolations(@TempDir Path directory) throws Exception {
        try (var server = new ServerUnderTest("etcd", 1, false, directory)) {
            server.start(Etcd.binary("etcd"), List.of("--heartbeat-interval=20", "--election-timeout=200"));
            int port = server.leaderPort();
            pods.write(port, 1, failure -> violations.add(failure.toString()));
            try (var load = new KubernetesLoad(port, pods, latencies, violations::add)) {
                load.start(400, Duration.ofMinutes(5));
                awaitRequests();
                load.awaitWatch();
                assertEquals(List.of(), violations);

                new Pods(pods.size()).write(port, 50, failure -> {});
                assertTrue(awaitViolation(any -> true).contains("has revision"), violations::toString);

                server.crash(0);
                awaitViolation(violation -> violation.contains("failed: UNAVAILABLE"));
            }
        }
    }

    private void awaitRequests() {
        long wanted = latencies.count() + 100;
        Polling.await("requests", TIMEOUT, () -> Optional.of(latencies.count()).filter(count -> count >= wanted));
    }

    private String awaitViolation(Predicate<String> matches) {
        return Polling.await("a violation", TIMEOUT, () -> violations.stream()
                .filter(matches)
                .findFirst());
    }
}
