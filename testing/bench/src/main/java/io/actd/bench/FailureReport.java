package io.actd.bench;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/** The tables and the charts of the {@link FailureBenchmark}. */
final class FailureReport {
    /** Four faults on actd and on etcd, and two on ZooKeeper. */
    private static final int SERIES_OF_FULL_CHART = 10;

    /** One round of a member's fault. {@code live} says whether a member whose store hangs passed {@code /livez} at the end. */
    record MemberResult(Calls calls, long leaderChanges, boolean live) {
        Calls requests() {
            return calls.of(Calls.Type.WRITE, Calls.Type.READ);
        }

        Calls writes() {
            return calls.of(Calls.Type.WRITE);
        }

        double pauseMillis() {
            return requests().longestPauseMillis();
        }
    }

    /** One round of a fault of the network. */
    record NetworkResult(int failed, double seconds, long bytes, long leaderChanges) {}

    private record Row(Fault fault, String server) {
        static final Comparator<Row> ORDER = Comparator.comparing(Row::fault).thenComparing(Row::server);

        String title() {
            return fault.title() + ": " + server;
        }
    }

    private final Map<Row, List<MemberResult>> members = new TreeMap<>(Row.ORDER);
    private final Map<Row, List<NetworkResult>> network = new TreeMap<>(Row.ORDER);

    void add(Fault fault, String server, MemberResult result) {
        var row = new Row(fault, server);
        members.computeIfAbsent(row, absent -> new ArrayList<>()).add(result);
        System.err.println(
                String.join(" | ", memberTable(row, List.of(result)).rows().getFirst()));
    }

    void add(Fault fault, String server, NetworkResult result) {
        var row = new Row(fault, server);
        network.computeIfAbsent(row, absent -> new ArrayList<>()).add(result);
        System.err.println(
                String.join(" | ", networkTable(row, List.of(result)).rows().getFirst()));
    }

    /** Prints the tables and draws the charts in {@code target}. If it {@code publishes}, it also updates the documentation. */
    void write(Path root, boolean publishes, PrintStream out) throws IOException {
        var results = new ResultsFile(root, publishes);
        for (var row : members.entrySet()) results.add("failures-members", memberTable(row.getKey(), row.getValue()));
        for (var row : network.entrySet()) results.add("failures-network", networkTable(row.getKey(), row.getValue()));
        results.print(out);
        for (boolean onLeader : List.of(true, false)) {
            var timelines = timelines(onLeader);
            if (timelines.isEmpty()) continue;
            boolean full = timelines.stream()
                            .mapToInt(timeline -> timeline.servers().size())
                            .sum()
                    == SERIES_OF_FULL_CHART;
            for (var directory : publishes && full ? List.of("target", "docs/benchmarks") : List.of("target")) {
                var file = Files.createDirectories(root.resolve(directory))
                        .resolve(onLeader ? "leader-failures.svg" : "follower-failures.svg");
                out.println("\nchart: " + Files.writeString(file, Chart.timelines(timelines)));
            }
        }
    }

    private List<Chart.Timeline> timelines(boolean onLeader) {
        var series = new TreeMap<Fault, Map<String, Chart.Series>>();
        members.forEach((row, rounds) -> series.computeIfAbsent(row.fault, absent -> new TreeMap<>())
                .put(
                        row.server,
                        median(rounds, MemberResult::pauseMillis).writes().series()));
        var timelines = new ArrayList<Chart.Timeline>();
        series.forEach((fault, servers) -> {
            if (fault.onLeader() == onLeader)
                timelines.add(
                        new Chart.Timeline(fault.title(), -OpenLoop.SECONDS_BEFORE, fault.kind().seconds, servers));
        });
        return timelines;
    }

    private static Table memberTable(Row row, List<MemberResult> rounds) {
        boolean hangs = row.fault.kind() == Fault.Kind.HANGING;
        var livez = median(rounds, round -> round.live ? 1 : 0).live ? "passes" : "fails";
        return Table.of(
                List.of(
                        "fault",
                        "failed requests",
                        "longest pause, ms",
                        "slowest request, ms",
                        "latency before, ms",
                        "latency after 5 s, ms",
                        "leader changes",
                        "failed keep-alives",
                        "`/livez`",
                        "measured"),
                List.of(
                        row.title(),
                        cell(rounds, 0, round -> round.requests().failed()),
                        cell(rounds, 0, MemberResult::pauseMillis),
                        cell(rounds, 0, round -> round.requests().slowestMillis()),
                        cell(rounds, 1, round -> round.writes().medianMillis(-OpenLoop.SECONDS_BEFORE, 0)),
                        cell(rounds, 1, round -> round.writes().medianMillis(5, Double.MAX_VALUE)),
                        cell(rounds, 0, MemberResult::leaderChanges),
                        hangs
                                ? cell(rounds, 0, round -> round.calls
                                        .of(Calls.Type.KEEP_ALIVE)
                                        .failed())
                                : "",
                        hangs ? livez : "",
                        measured(rounds)));
    }

    private static Table networkTable(Row row, List<NetworkResult> rounds) {
        return Table.of(
                List.of("fault", "failed", "time, s", "MB between members", "leader changes", "measured"),
                List.of(
                        row.title(),
                        cell(rounds, 0, NetworkResult::failed),
                        cell(rounds, 2, NetworkResult::seconds),
                        cell(rounds, 2, round -> round.bytes / 1e6),
                        cell(rounds, 0, NetworkResult::leaderChanges),
                        measured(rounds)));
    }

    private static String measured(List<?> rounds) {
        return Comparison.dated(rounds.size() == 1 ? "1 round" : rounds.size() + " rounds");
    }

    private static <T> String cell(List<T> rounds, int decimals, ToDoubleFunction<T> figure) {
        return String.format(Locale.ROOT, "%." + decimals + "f", figure.applyAsDouble(median(rounds, figure)));
    }

    /** The element with the median figure; of two, the one with the higher figure. */
    static <T> T median(List<T> elements, ToDoubleFunction<T> figure) {
        return elements.stream()
                .sorted(Comparator.comparingDouble(figure))
                .toList()
                .get(elements.size() / 2);
    }
}
