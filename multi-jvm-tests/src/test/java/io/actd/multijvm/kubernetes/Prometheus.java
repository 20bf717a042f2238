package io.actd.multijvm.kubernetes;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A Prometheus process with actd's rules. */
final class Prometheus implements AutoCloseable {
    private final String address = "127.0.0.1:" + Ports.free();
    private final ExternalMember process;

    Prometheus(Path directory, String job, List<String> targets) throws IOException {
        var config = Files.writeString(directory.resolve("prometheus.yaml"), """
                global: {scrape_interval: 3s, evaluation_interval: 1s}
                rule_files: ["%s"]
                scrape_configs: [{job_name: %s, static_configs: [{targets: %s}]}]
                """.formatted(
                        Tools.CHART.resolve("monitoring/alerts.yaml").toRealPath(),
                        job,
                        targets.stream().map(target -> "'" + target + "'").toList()));
        var command = Tools.command(
                "prometheus",
                "--config.file=" + config,
                "--storage.tsdb.path=" + directory.resolve("tsdb"),
                "--web.listen-address=" + address);
        process = new ExternalMember(command, Map.of(), directory.resolve("prometheus.log"));
    }

    /** Waits until the query is valid and has a result. */
    void await(String query) {
        var url = "http://" + address + "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8);
        Tools.await(query, process, () -> Tools.get(url)
                .filter(body -> !Tools.json(body).at("/data/result").isEmpty())
                .isPresent());
    }

    @Override
    public void close() {
        process.close();
    }
}
