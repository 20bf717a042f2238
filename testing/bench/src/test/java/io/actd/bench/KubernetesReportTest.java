package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KubernetesReportTest {
    private final Sample ours = KubernetesBenchmark.parse(List.of("0.5 0", "3000", "1000", "2000"), 0.003, 150);
    private final Sample theirs = KubernetesBenchmark.parse(List.of("1 7", "6000", "4000"), 0.008, 300);
    private final KubernetesReport report =
            new KubernetesReport(1, "Conditions.", List.of(new Comparison("create", ours, theirs)));

    @Test
    void generatorOutput_becomesFiguresAndRatios() {
        assertEquals(
                "| create | 6.0 / 2.0 = **3.00** | 1000 / 4000 = **0.25** | 3.0 / 6.0 = **0.50** | 150 / 300 = **0.50** | 0 / 7 |",
                Comparison.table(report.rows()).lines().toList().getLast());
    }

    @Test
    void severalRounds_giveTheMedianOfEachFigureAndAllFailures() {
        var third = new Sample(1, 1, 4000, 2000, 200, 1);
        assertEquals(new Sample(2, 2000, 4000, 2000, 200, 8), Sample.median(List.of(ours, theirs, third)));
    }

    @Test
    void write_replacesOnlyItsSection(@TempDir Path root) throws Exception {
        var results = Files.createDirectories(root.resolve("testing/bench")).resolve("RESULTS.md");
        var before = "# Results\n<!-- kubernetes-1 -->\n";
        var after = "<!-- /kubernetes-1 -->\n<!-- kubernetes-3 -->\nkept\n<!-- /kubernetes-3 -->\n";
        Files.writeString(results, before + "outdated\n" + after);

        report.write(root);

        var text = Files.readString(results);
        assertTrue(text.startsWith(before + "\nConditions.\n\n" + Comparison.table(report.rows())), text);
        assertTrue(text.endsWith("(../../docs/benchmarks/kubernetes-1.svg)\n\n" + after), text);
        var chart = Files.readString(root.resolve("docs/benchmarks/kubernetes-1.svg"));
        assertTrue(chart.contains(">0.25×<") && chart.contains(">3.00×<"), chart);
    }
}
