package io.actd.multijvm.kubernetes;

import static io.actd.multijvm.kubernetes.Tools.CHART;
import static io.actd.multijvm.kubernetes.Tools.IMAGE;
import static io.actd.multijvm.kubernetes.Tools.RESOURCES;
import static io.actd.multijvm.kubernetes.Tools.output;
import static io.actd.multijvm.kubernetes.Tools.run;
import static io.actd.multijvm.kubernetes.Tools.values;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules under {@code promtool test rules} (Prometheus 2.42). */
@Tag("slow")
class AlertsTest {
    private static final Path RULES = CHART.resolve("monitoring/alerts.yaml");

    @Test
    void anyJobName_alertsFire(@TempDir Path directory) throws IOException {
        testRules(directory, Files.readString(RULES), "alerts-test.yaml");
    }

    @Test
    void membersAreDownForMoreThanADay_alertsStillFire(@TempDir Path directory) throws IOException {
        testRules(directory, Files.readString(RULES), "long-alerts-test.yaml");
    }

    @Test
    void prometheusRule_firesOnlyForItsRelease(@TempDir Path directory) throws IOException {
        var object = output(run(
                "helm",
                "template",
                "actd",
                CHART.toString(),
                "--namespace=a",
                IMAGE,
                values("secure"),
                "--show-only=templates/prometheusrule.yaml"));
        assertEquals(alerts(Files.readString(RULES)), alerts(object));
        testRules(directory, object.substring(object.indexOf("  groups:")), "release-alerts-test.yaml");
    }

    @Test
    void everyAlert_isTestedAndDocumented() throws IOException {
        var defined = alerts(Files.readString(RULES));
        assertEquals(defined, alerts(Files.readString(RESOURCES.resolve("alerts-test.yaml"))));
        assertEquals(defined, alerts(Files.readString(Path.of("../docs/operations/alerts.md"))));
    }

    @Test
    void everyAlert_linksToItsSectionOfTheRunbook() throws IOException {
        var url = "https://example.invalid/alerts";
        var rules = output(run(
                "helm",
                "template",
                CHART.toString(),
                IMAGE,
                values("secure"),
                "--set=monitoring.prometheusRule.runbookUrl=" + url,
                "--show-only=templates/prometheusrule.yaml"));
        var runbook = Files.readString(Path.of("../docs/operations/alerts.md"));
        for (var alert : alerts(Files.readString(RULES))) {
            var rule = rules.split("- alert: " + alert + "\n", 2)[1].split("- alert: ", 2)[0];
            assertTrue(rule.contains("runbook_url: " + url + "#" + alert.toLowerCase(Locale.ROOT) + "\n"), rule);
            assertTrue(runbook.contains("\n### " + alert + "\n"), alert);
        }
    }

    private static void testRules(Path directory, String rules, String tests) throws IOException {
        Files.writeString(directory.resolve("alerts.yaml"), rules);
        output(run(
                "promtool",
                "test",
                "rules",
                Files.copy(RESOURCES.resolve(tests), directory.resolve(tests)).toString()));
    }

    private static List<String> alerts(String text) {
        return Pattern.compile("Actd[A-Z]\\w+")
                .matcher(text)
                .results()
                .map(match -> match.group())
                .distinct()
                .sorted()
                .toList();
    }
}
