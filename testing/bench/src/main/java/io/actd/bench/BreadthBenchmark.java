package io.actd.bench;

import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;

/**
 * Times every kind of call on new members, in several passes over all rows. The first pass shows a cold member, and the
 * last one a warm member.
 *
 * @param length how long a row runs in each pass
 * @param scale multiplies the sizes of the values and of the sets of keys
 * @param tls whether the clients use mutual TLS and log in, in which case there are only the rows of gRPC
 */
record BreadthBenchmark(
        int members, int passes, Duration length, double scale, boolean tls, Pattern only, Path workDir) {
    private static final List<String> HEADER =
            List.of("call", "warm CPU µs/op", "first pass CPU µs/op", "warm operations/s", "failed");

    /** Runs one kind of call for this long. */
    interface Row {
        Count run(Duration length) throws Exception;
    }

    /**
     * What a row has done.
     *
     * @param clientCpuSeconds the CPU time of a client or a tool that is itself under test; otherwise 0
     */
    record Count(double succeeded, double failed, double seconds, double clientCpuSeconds) {}

    /** The figures of one row in one pass. */
    record Pass(double cpuMicros, double perSecond, double failed) {}

    /** Measures a server, and returns the passes of each row. */
    Map<String, List<Pass>> run(AlternatingRuns.Server server) throws Exception {
        boolean isActd = !server.name().equals("etcd");
        var dns = isActd ? "127.0.0.1:" + Ports.free() : "none";
        var first = isActd ? List.of(server.launcher(), "--listen-dns-urls=dns://" + dns) : List.of(server.launcher());
        try (var target = new ServerUnderTest(server.name(), members, tls, workDir)) {
            target.start(member -> member == 0 ? first : List.of(server.launcher()), server.flags());
            var pki = "-pki=" + (tls ? workDir : "");
            var process = KubernetesBenchmark.startGenerator(target, ServerUnderTest.Members.ALL, "breadth", 0, pki);
            try (var generator = new StepGenerator(process);
                    var programs = new ProgramRows(target, server.launcher(), isActd)) {
                var rows = new LinkedHashMap<String, Row>();
                generator
                        .execute("setup", scale, dns)
                        .forEach((name, number) -> rows.put(name, row(generator, number)));
                if (tls) return measure(rows, target);
                rows.putAll(programs.rows());
                try (var journal = new JournalRows(target.url(target.leaderPort()), scale)) {
                    rows.putAll(journal.rows());
                    return measure(rows, target);
                }
            }
        }
    }

    private static Row row(StepGenerator generator, double number) {
        return length -> {
            var figures = generator.execute("run", (int) number, length.toMillis());
            ToDoubleFunction<String> figure = title -> Objects.requireNonNull(figures.get(title));
            return new Count(
                    figure.applyAsDouble("succeeded"),
                    figure.applyAsDouble("failed"),
                    figure.applyAsDouble("seconds"),
                    0);
        };
    }

    private Map<String, List<Pass>> measure(Map<String, Row> rows, ServerUnderTest target) throws Exception {
        rows.keySet().removeIf(name -> !only.matcher(name).find());
        var results = new LinkedHashMap<String, List<Pass>>();
        for (int pass = 1; pass <= passes; pass++) {
            System.err.printf("%s: pass %d of %d%n", target.name, pass, passes);
            for (var row : rows.entrySet()) {
                var usage = target.usage();
                var count = row.getValue().run(length);
                double cpuSeconds = usage.totals().cpuSeconds() + count.clientCpuSeconds;
                if (count.succeeded == 0) throw new IOException(row.getKey() + " has failed on " + target.name);
                results.computeIfAbsent(row.getKey(), absent -> new ArrayList<>())
                        .add(new Pass(
                                cpuSeconds * 1e6 / count.succeeded, count.succeeded / count.seconds, count.failed));
            }
        }
        return results;
    }

    /** Returns a table for each row, and one for their geometric mean. */
    static List<Table> compare(Map<String, List<Pass>> ours, Map<String, List<Pass>> theirs) {
        var tables = new ArrayList<Table>();
        ours.forEach((name, passes) -> tables.add(table(name, passes, Objects.requireNonNull(theirs.get(name)))));
        if (!ours.isEmpty()) tables.add(table("geometric mean", mean(ours), mean(theirs)));
        return tables;
    }

    private static List<Pass> mean(Map<String, List<Pass>> rows) {
        var firsts = rows.values().stream().map(List::getFirst).toList();
        var lasts = rows.values().stream().map(List::getLast).toList();
        double failed =
                rows.values().stream().mapToDouble(BreadthBenchmark::failed).sum();
        return List.of(
                new Pass(mean(firsts, Pass::cpuMicros), mean(firsts, Pass::perSecond), failed),
                new Pass(mean(lasts, Pass::cpuMicros), mean(lasts, Pass::perSecond), 0));
    }

    private static double mean(List<Pass> passes, ToDoubleFunction<Pass> figure) {
        return Math.exp(
                passes.stream().mapToDouble(figure).map(Math::log).average().orElseThrow());
    }

    private static double failed(List<Pass> passes) {
        return passes.stream().mapToDouble(Pass::failed).sum();
    }

    private static Table table(String name, List<Pass> ours, List<Pass> theirs) {
        return Table.of(
                HEADER,
                List.of(
                        name,
                        Comparison.cell(ours.getLast().cpuMicros, theirs.getLast().cpuMicros),
                        Comparison.cell(ours.getFirst().cpuMicros, theirs.getFirst().cpuMicros),
                        Comparison.cell(ours.getLast().perSecond, theirs.getLast().perSecond),
                        (long) failed(ours) + " / " + (long) failed(theirs)));
    }
}
