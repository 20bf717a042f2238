package io.actd.multijvm.kubernetes;

import static io.actd.multijvm.kubernetes.Tools.CHART;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The dashboard and the alerts, in a Prometheus that scrapes real members and a backup. */
@Tag("slow")
class MonitoringIT {
    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void runningCluster_hasDataForEveryQueryAndNoCriticalAlert() throws IOException {
        var directory = servers.newDirectory();
        var secret = Files.writeString(directory.resolve("secret"), "0123456789abcdefghijklmnopqrstuvwxyz");
        var configs = servers.configureCluster(
                ServerUnderTest.ACTD,
                3,
                "--voters=3",
                "--peer-secret-file=" + secret,
                "--metrics=extensive",
                "--audit-log=stdout",
                "--election-timeout=3000");
        var members = configs.stream().map(servers::launch).toList();
        members.forEach(ServerProcess::awaitReady);
        var endpoint = "--endpoints=" + members.getFirst().config().endpoint();
        var backupAddress = "127.0.0.1:" + Ports.free();
        var targets = Stream.concat(
                        members.stream().map(member -> member.config().endpoint()), Stream.of(backupAddress))
                .toList();
        var command = List.of(
                "../bin/actdctl",
                "backup",
                "run",
                directory + "/backup",
                endpoint,
                "--keep-retrying",
                "--metrics-address=" + backupAddress);
        try (var backup = new ExternalMember(command, Map.of(), directory.resolve("backup.log"));
                var prometheus = new Prometheus(directory, "any-name", targets)) {
            Tools.await("the backup is ready", backup, () -> Tools.get("http://" + backupAddress + "/readyz")
                    .isPresent());
            prometheus.await("count(actd:member:up) == 3 and count(actd:backup:up) == 1"
                    + " unless on () ALERTS{severity='critical'}");
            members.getFirst().put("k", "v");
            assertDashboardAndAlertsHaveData(prometheus);
        }
    }

    /** Substitutes the variables as Grafana does for "All". */
    private static void assertDashboardAndAlertsHaveData(Prometheus prometheus) throws IOException {
        var dashboard = Tools.json(Files.readString(CHART.resolve("monitoring/dashboard.json")));
        var queries = dashboard.findValuesAsText("expr");
        assertFalse(queries.isEmpty());
        var selectors = Pattern.compile("\\b(etcd|actd|process)_\\w+(\\{.*?})?")
                .matcher(Files.readString(CHART.resolve("monitoring/alerts.yaml")))
                .results()
                .map(selector -> selector.group());
        Stream.concat(queries.stream(), selectors)
                .map(query -> query.replace("$job", "any-name")
                        .replace("$__rate_interval", "5m")
                        .replaceAll("\\$(cluster|namespace|instance)", ".*")
                        .replaceAll(" > 0$", ""))
                // These series end soon after the last request.
                .map(query -> query.matches("actd_(client|slowest)_.*") ? query + "[1h]" : query)
                // Only a standby has these series, so StandbyIT checks them.
                .filter(query -> !query.startsWith("actd_standby_"))
                // This cluster has no certificates, so DoctorMetricsTest checks them.
                .filter(query -> !query.contains("actd_certificate_"))
                // These metrics have no series until there is an alarm or a finding.
                .map(query -> query.matches(".*(server_alarms|doctor_findings).*") ? query + " or vector(0)" : query)
                .forEach(prometheus::await);
    }
}
