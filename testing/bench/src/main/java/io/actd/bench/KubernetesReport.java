package io.actd.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The results of {@link KubernetesBenchmark} for one cluster size, as a section of {@code RESULTS.md} and a chart.
 *
 * @param conditions a paragraph that says how the rows were measured
 */
record KubernetesReport(int members, String conditions, List<Comparison> rows) {
    String table() {
        var table = new StringBuilder("""
                | workload | operations/s | server CPU µs/op | p99 ms | RSS MiB | failed |
                |---|--:|--:|--:|--:|--:|
                """);
        for (var row : rows) {
            table.append(String.join(
                    " | ",
                    "| " + row.workload(),
                    cell(row, Sample::perSecond),
                    cell(row, Sample::cpuMicrosPerOp),
                    cell(row, sample -> sample.p99Micros() / 1000),
                    cell(row, Sample::residentMib),
                    row.ours().failed() + " / " + row.theirs().failed() + " |\n"));
        }
        return table.toString();
    }

    private static String cell(Comparison row, ToDoubleFunction<Sample> figure) {
        return String.format(
                Locale.ROOT,
                "%s / %s = **%.2f**",
                number(figure.applyAsDouble(row.ours())),
                number(figure.applyAsDouble(row.theirs())),
                row.ratio(figure));
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, value < 100 ? "%.1f" : "%.0f", value);
    }

    /** Writes the chart, and replaces the text between this cluster size's markers, in the source tree at {@code root}. */
    void write(Path root) throws IOException {
        var name = "kubernetes-" + members;
        var results = root.resolve("testing/bench/RESULTS.md");
        var text = Files.readString(results);
        var marker = "<!-- " + name + " -->\n";
        int start = text.indexOf(marker);
        int end = text.indexOf("<!-- /" + name + " -->");
        if (start < 0 || end < start) throw new IOException(results + " has no section " + name);
        var chart = "docs/benchmarks/" + name + ".svg";
        Files.createDirectories(root.resolve("docs/benchmarks"));
        Files.writeString(root.resolve(chart), Chart.ratios(rows));
        var section = "\n%s\n\n%s\n![CPU time per operation and rate of actd, relative to etcd](../../%s)\n\n"
                .formatted(conditions, table(), chart);
        Files.writeString(results, text.substring(0, start) + marker + section + text.substring(end));
    }
}
