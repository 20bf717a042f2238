package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultsTest {
    private final Sample ours = KubernetesBenchmark.parse(
            List.of("0.5 0", "3000", "1000", "2000"), new ResourceUsage.Totals(0.003, 0.04, 150));
    private final Sample theirs =
            KubernetesBenchmark.parse(List.of("1 7", "6000", "4000"), new ResourceUsage.Totals(0.008, 0, 300));
    private final Sample cold = new Sample(1, 1, 1, 8000, 0.05, 100, 0);

    @TempDir
    Path root;

    @Test
    void generatorOutput_becomesFiguresAndRatios() {
        var text = row("update", ours).markdown();
        assertTrue(
                text.contains("| update | 6.0 / 2.0 = **3.00** | 1000 / 4000 = **0.25** | 3.0 / 6.0 ="
                        + " **0.50** | 150 / 300 = **0.50** | 0 / 7 | 4.0 |"),
                text);
    }

    @Test
    void severalRounds_giveTheCpuTimeOfAllOperationsAndThePeak() {
        var rounds = List.of(new Sample(30, 1, 10, 100, 0, 500, 1), new Sample(10, 3, 30, 300, 0.5, 200, 2));
        assertEquals(new Sample(20, 2, 20, 150, 0.25, 500, 3), Sample.combine(rounds));
    }

    @Test
    void compilerBecomesIdle_onlyLaterRoundsCount() throws Exception {
        var row = new SteadyState(10, 2, 60)
                .compare(
                        "update",
                        List.of(cold, cold, cold, ours, ours).iterator()::next,
                        List.of(theirs, theirs, theirs).iterator()::next);
        assertEquals("20 s after 30 s", row.conditions());
        assertEquals(1000, row.ours().cpuMicrosPerOp());
    }

    @Test
    void otherServerWasIdle_itsFirstRoundDoesNotCount() throws Exception {
        var rounds = List.of(new Sample(1, 9000, 90_000, 9000, 0, 300, 0), theirs);
        var row = new SteadyState(10, 1, 60).compare("update", () -> ours, rounds.iterator()::next);
        assertEquals(4000, row.theirs().cpuMicrosPerOp());
    }

    @Test
    void compilerStaysBusy_rowSaysSo() throws Exception {
        var row = new SteadyState(10, 1, 60).compare("update", () -> cold, () -> theirs);
        assertEquals("10 s after 60 s, **not steady**", row.conditions());
    }

    @Test
    void selectedRow_replacesOnlyItself() throws Exception {
        var file = Files.createDirectories(root.resolve("testing/bench")).resolve("RESULTS.md");
        var list = row("list", theirs);
        var update = row("update", ours);
        var before = "# Results\n<!-- kubernetes-1-steady -->\n\n";
        var old = row("update", cold).merge(list).markdown();
        var after = "\n<!-- /kubernetes-1-steady -->\n<!-- kubernetes-1-first -->\n" + old
                + "<!-- /kubernetes-1-first -->\n";
        Files.writeString(file, before + old + after);

        var results = new ResultsFile(root, true);
        results.add("kubernetes-1-steady", update);
        new ResultsFile(root, false).add("kubernetes-1-steady", row("list", cold));

        assertEquals(
                before + update.markdown() + list.markdown().lines().toList().getLast() + "\n" + after,
                Files.readString(file));
    }

    @Test
    void rowOfSeveralRuns_hasTheMedianOfEachColumn() throws Exception {
        var file = Files.createDirectories(root.resolve("testing/bench")).resolve("RESULTS.md");
        Files.writeString(file, "<!-- runs -->\n<!-- /runs -->\n");
        var results = new ResultsFile(root, true);
        results.add("runs", row("update", new Sample(4, 1, 1, 12_000, 0.3, 1, 0)));
        results.add("runs", row("update", new Sample(20, 1, 1, 8000, 0.1, 1, 5)));
        results.add("runs", row("update", new Sample(2, 1, 1, 2000, 0.02, 1, 0)));

        var table = results.table("runs");
        assertEquals("4.0 / 2.0 = **2.00**", table.cell("update", "operations/s"));
        assertEquals("8000 / 4000 = **2.00**", table.cell("update", Comparison.CPU));
        assertEquals("10.0", table.cell("update", "JIT %"));
        assertEquals("0 / 7, 5 / 7, 0 / 7", table.cell("update", "failed"));
        assertTrue(table.cell("update", "measured").endsWith("10 s, median of 3 runs"));
    }

    @Test
    void summary_isThatOfThePublishedResults() throws Exception {
        var checkout = Path.of("../..");
        for (var page : List.of("README.md", "testing/bench/RESULTS.md", "docs/operations/sizing.md")) {
            Files.createDirectories(root.resolve(page).getParent());
            Files.copy(checkout.resolve(page), root.resolve(page));
        }
        Summary.write(root);

        assertEquals(
                Summary.SOURCES.size(),
                new ResultsFile(root, "README.md", false)
                        .table("summary")
                        .rows()
                        .size());
        for (var file : List.of("README.md", "docs/benchmarks/summary.svg")) {
            assertEquals(Files.readString(checkout.resolve(file)), Files.readString(root.resolve(file)), file);
        }
    }

    private Table row(String workload, Sample sample) {
        return new Comparison(workload, sample, theirs, "10 s").table();
    }
}
