package io.actd.pekko;

import io.actd.junit5.ActdCluster;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** Reads the number of watchers from the metrics of a single member. */
final class Watchers {
    private static final String METRIC = "etcd_debugging_mvcc_watcher_total ";

    private Watchers() {}

    static void await(ActdCluster cluster, int count) {
        Polling.await(count + " watchers", Duration.ofSeconds(30), Duration.ofMillis(20), () -> count(cluster)
                .filter(now -> now == count));
    }

    private static Optional<Double> count(ActdCluster cluster) {
        var metrics = URI.create(cluster.endpoints() + "/metrics");
        try (var page = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(METRIC))
                    .map(line -> Double.parseDouble(line.substring(METRIC.length())))
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
