package io.actd.extensions.doctor;

import static java.time.temporal.ChronoUnit.DAYS;
import static java.time.temporal.ChronoUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.io.Resources;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.node.Actd;
import io.actd.protocol.Pem;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.Finding;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metrics about certificates and findings. */
class DoctorMetricsTest {
    private static final String NOT_AFTER = "actd_certificate_not_after_timestamp_seconds";

    @TempDir
    Path dir;

    @Test
    void memberWithAnOutdatedRevocationList_exportsEachExpiryAndTheFinding() throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("server", "secret-name", "127.0.0.1");
        Files.writeString(dir.resolve("chain.crt"), read("server.crt") + read("ca.crt"));
        var due = Instant.now().minus(1, DAYS).truncatedTo(SECONDS);
        ca.revoke("ca.crl", 12345, due.minus(7, DAYS), due);
        var metrics = "http://127.0.0.1:" + Ports.free();
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "https://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("listen-metrics-urls", metrics);
        flags.put("cert-file", dir.resolve("chain.crt").toString());
        flags.put("key-file", dir.resolve("server.key").toString());
        flags.put("trusted-ca-file", dir.resolve("ca.crt").toString());
        flags.put("client-crl-file", dir.resolve("ca.crl").toString());

        try (var member = Actd.start(flags)) {
            var finding = "actd_doctor_findings{check=\"crl-expiry\",level=\"warning\"} 1\n";
            var page = Polling.await("a checkup", Duration.ofMinutes(2), () -> Optional.of(scrape(metrics))
                    .filter(text -> text.contains(finding) && text.contains(NOT_AFTER)));
            assertEquals(expiry("server.crt"), notAfter(page, "--cert-file", 0));
            assertEquals(expiry("ca.crt"), notAfter(page, "--cert-file", 1));
            assertEquals(expiry("ca.crt"), notAfter(page, "--trusted-ca-file", 0));
            assertEquals(due, notAfter(page, "--client-crl-file", 0));
            assertTrue(value(page, "actd_doctor_last_diagnosis_timestamp_seconds") > due.getEpochSecond());
            assertFalse(page.contains("secret-name"));
        }
    }

    @Test
    void findingEnds_itsSeriesEnds() {
        var metrics = new MetricRegistry();
        var gauges = new FindingGauges(metrics);
        var warning = Finding.newBuilder().setCheck("disk-full").build();
        var critical = warning.toBuilder().setCritical(true).build();
        gauges.set(DiagnoseResponse.newBuilder()
                .addAllFindings(List.of(critical, warning, warning))
                .build());
        assertEquals(List.of("critical 1.0", "warning 2.0"), findings(metrics));
        gauges.set(DiagnoseResponse.newBuilder().addFindings(warning).build());
        assertEquals(List.of("warning 1.0"), findings(metrics));
    }

    private static List<String> findings(MetricRegistry metrics) {
        return metrics.read("actd_doctor_findings", GaugeDataPointSnapshot.class)
                .map(series -> series.getLabels().get("level") + " " + series.getValue())
                .sorted()
                .toList();
    }

    private String read(String file) throws IOException {
        return Files.readString(dir.resolve(file));
    }

    private Instant expiry(String file) throws Exception {
        return Pem.certificates(dir.resolve(file)).getFirst().getNotAfter().toInstant();
    }

    private static Instant notAfter(String page, String flag, int index) {
        return Instant.ofEpochSecond(
                (long) value(page, NOT_AFTER + "{flag=\"%s\",index=\"%d\"}".formatted(flag, index)));
    }

    private static double value(String page, String series) {
        var line = page.lines().filter(each -> each.startsWith(series + " ")).findAny();
        return Double.parseDouble(
                line.orElseThrow(() -> new AssertionError("no " + series)).substring(series.length()));
    }

    private static String scrape(String url) {
        try {
            return Resources.toString(URI.create(url + "/metrics").toURL(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
