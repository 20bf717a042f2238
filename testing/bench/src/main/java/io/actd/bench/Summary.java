package io.actd.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The table and the chart in the README. They repeat selected cells of the other pages, in all of which less is better.
 */
final class Summary {
    private static final String RESULTS = "testing/bench/RESULTS.md";
    private static final String SIZING = "docs/operations/sizing.md";
    private static final String LARGE = "1 000 000 × 2 KiB";
    private static final String MEAN = "geometric mean";
    private static final String WARM_CPU = "warm CPU µs/op";

    /** A row of the summary, and where its cell is. */
    record Source(String title, String page, String section, String row, String column) {}

    static final List<Source> SOURCES = List.of(
            new Source("Idle: memory of a member, MiB", RESULTS, "start-idle", "with an AOT cache", "idle RSS MiB"),
            new Source("Idle: CPU of three members, ms/s", RESULTS, "start-idle-cluster", "idle", "CPU ms/s"),
            ordinary("cold: CPU per request, µs", StartBenchmark.ORDINARY_LOAD, Comparison.CPU),
            ordinary("cold: p99, ms", StartBenchmark.ORDINARY_LOAD, "p99 ms"),
            ordinary("warm: CPU per request, µs", StartBenchmark.WARM_ORDINARY_LOAD, Comparison.CPU),
            ordinary("warm: p99, ms", StartBenchmark.WARM_ORDINARY_LOAD, "p99 ms"),
            breadth("All calls and tools, first pass: CPU, µs", 1, MEAN, "first pass CPU µs/op"),
            breadth("All calls and tools, warm: CPU, µs", 1, MEAN, WARM_CPU),
            breadth("The same on three members, first pass: CPU, µs", 3, MEAN, "first pass CPU µs/op"),
            breadth("The same on three members, warm: CPU, µs", 3, MEAN, WARM_CPU),
            breadth("A single keep-alive, warm: CPU, µs", 1, "lease: one keep-alive", WARM_CPU),
            breadth("actdctl get against etcdctl get: CPU, µs", 1, "tool: get", WARM_CPU),
            coldKubernetes("CPU per update, µs", "update", Comparison.CPU),
            coldKubernetes("p99 of watch events, ms", "watch event with prev_kv", "p99 ms"),
            kubernetes("CPU per update, µs", "update", Comparison.CPU),
            kubernetes("p99 of updates, ms", "update", "p99 ms"),
            kubernetes("CPU per page of a list, µs", "list in pages", Comparison.CPU),
            kubernetes("p99 of watch events, ms", "watch event with prev_kv", "p99 ms"),
            kubernetes("memory with 32 watchers, MiB", "watch event with prev_kv", "peak RSS MiB"),
            large("memory without mapped files, MiB", "memory without mapped files, MiB"),
            large("start after a crash, s", "start after kill -9, s"),
            large("compaction of 500 000 revisions, s", "compaction after overwriting half, s"),
            large("100 pages of a list, s", "100 pages of 500 keys, s"),
            large("a new member catches up, s", "an empty learner catches up, s"),
            large("slowest Put during a defragment, ms", "defragment"));

    private Summary() {}

    private static Source ordinary(String title, String row, String column) {
        return new Source("240 requests/s on three members, " + title, RESULTS, "start-puts", row, column);
    }

    private static Source breadth(String title, int members, String row, String column) {
        return new Source(title, RESULTS, "breadth-" + members, row, column);
    }

    private static Source coldKubernetes(String title, String row, String column) {
        return new Source("Kubernetes, first 10 s: " + title, RESULTS, "kubernetes-1-first", row, column);
    }

    private static Source kubernetes(String title, String row, String column) {
        return new Source("Kubernetes, warm: " + title, RESULTS, "kubernetes-1-steady", row, column);
    }

    private static Source large(String title, String row) {
        return new Source("2 GB store: " + title, SIZING, "store-sizes", row, LARGE);
    }

    /** Rewrites the table and the chart. A cell that has not been measured for both servers is left out. */
    static void write(Path root) throws IOException {
        var rows = new ArrayList<List<String>>();
        for (var source : SOURCES) {
            var cell = new ResultsFile(root, source.page, false)
                    .table(source.section)
                    .cell(source.row, source.column);
            if (!cell.contains(" = ")) continue;
            var figures = cell.split(" [/=] ", -1);
            rows.add(List.of(source.title, figures[0], figures[1], figures[2]));
        }
        var table = new Table(List.of("Less is better", "actd", "etcd", "Ratio"), rows);
        new ResultsFile(root, "README.md", true).replace("summary", "\n" + table.markdown() + "\n");
        var charts = Files.createDirectories(root.resolve("docs/benchmarks"));
        Files.writeString(
                charts.resolve("summary.svg"), Chart.ratios(table.column("Less is better"), table.column("Ratio")));
    }
}
