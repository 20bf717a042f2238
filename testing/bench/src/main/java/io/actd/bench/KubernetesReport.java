package io.actd.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The results of {@link KubernetesBenchmark} for one cluster size, as a section of {@code RESULTS.md} and a chart.
 *
 * @param conditions a paragraph that says how the rows were measured
 */
record KubernetesReport(int members, String conditions, List<Comparison> rows) {

    /** Writes the chart, and replaces the text between this cluster size's markers, in the source tree at {@code root}. */
    void write(Path root) throws IOException {
        var name = "kubernetes-" + members;
        var chart = "docs/benchmarks/" + name + ".svg";
        var section = "\n%s\n\n%s\n![CPU time per operation and rate of actd, relative to etcd](../../%s)\n\n"
                .formatted(conditions, Comparison.table(rows), chart);
        ResultsFile.replaceSection(root, name, section);
        Files.createDirectories(root.resolve("docs/benchmarks"));
        Files.writeString(root.resolve(chart), Chart.ratios(rows));
    }
}
