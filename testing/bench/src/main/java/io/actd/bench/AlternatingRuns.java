package io.actd.bench;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Throwables;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs a benchmark on three new members of each server in turn, and reports the median of each figure. A run that fails
 * keeps the figures that it has measured, and does not prevent the other runs.
 */
final class AlternatingRuns {
    /** @param flags in addition to those of the benchmark */
    record Server(String name, String launcher, List<String> flags) {}

    interface Benchmark {
        /** Starts the members of the cluster, and measures them. */
        void run(Server server, ServerUnderTest cluster, Recorder recorder) throws Exception;
    }

    interface Recorder {
        /** Prints one row and adds it to a table, which is identified by the title of its first column. */
        void add(String table, String row, Map<String, Double> figures);
    }

    private record Key(String server, String table, String row, String column) {}

    private final List<Server> servers;
    private final Path workDir;
    private final PrintStream out;
    private final SetMultimap<String, String> rowsByTable = LinkedHashMultimap.create();
    private final SetMultimap<String, String> columnsByTable = LinkedHashMultimap.create();
    private final ListMultimap<Key, Double> values = ArrayListMultimap.create();
    private final List<String> failures = new ArrayList<>();
    private int rounds;

    /** @param servers one or two */
    AlternatingRuns(List<Server> servers, Path workDir, PrintStream out) {
        this.servers = servers;
        this.workDir = workDir;
        this.out = out;
    }

    /** Runs the benchmark once on each server, in the opposite order to that of the previous round. */
    void runRound(Benchmark benchmark) {
        rounds++;
        for (var server : rounds % 2 == 1 ? servers : servers.reversed()) {
            try (var cluster = new ServerUnderTest(server.name, 3, false, workDir)) {
                benchmark.run(server, cluster, (table, row, figures) -> add(server, table, row, figures));
            } catch (Exception | AssertionError e) {
                out.println(server.name + " has FAILED. Its logs are in " + workDir + ".");
                e.printStackTrace(out);
                var cause = Throwables.getRootCause(e);
                var reason = String.valueOf(cause.getMessage()).replace(workDir + "/", "");
                failures.add("Run %d of %s ended early: %s.".formatted(rounds, server.name, reason));
            }
        }
    }

    boolean hasFailed() {
        return !failures.isEmpty();
    }

    private void add(Server server, String table, String row, Map<String, Double> figures) {
        rowsByTable.put(table, row);
        columnsByTable.putAll(table, figures.keySet());
        figures.forEach((column, value) -> values.put(new Key(server.name, table, row, column), value));
        out.println(figures.entrySet().stream()
                .map(figure -> figure.getKey() + " " + StoreSizeResults.number(figure.getValue()))
                .collect(joining(", ", server.name + ", " + row + ": ", "")));
    }

    /** The tables and the failures as Markdown. A dash stands for a figure that was not measured. */
    String report(String conditions) {
        var text = new StringBuilder("\nMeasured with %s.\nEach cell is %s, from %s.\n\n"
                .formatted(
                        conditions,
                        servers.stream().map(Server::name).collect(joining(" / ")),
                        rounds == 1 ? "one run" : "the median of " + rounds + " runs"));
        rowsByTable.keySet().forEach(title -> text.append(table(title).markdown() + "\n"));
        failures.forEach(failure -> text.append(failure + "\n\n"));
        return text.toString();
    }

    private Table table(String title) {
        var header = new ArrayList<>(List.of(title));
        header.addAll(columnsByTable.get(title));
        var rows = new ArrayList<List<String>>();
        for (var row : rowsByTable.get(title)) {
            var cells = new ArrayList<>(List.of(row));
            columnsByTable.get(title).forEach(column -> cells.add(cell(title, row, column)));
            rows.add(cells);
        }
        return new Table(header, rows);
    }

    private String cell(String table, String row, String column) {
        var first = figure(new Key(servers.getFirst().name, table, row, column));
        if (servers.size() == 1) return first == null ? "–" : StoreSizeResults.number(first);
        return StoreSizeResults.cell(first, figure(new Key(servers.getLast().name, table, row, column)));
    }

    /** Failures are summed over all runs, because a median would hide those of a single run. */
    private @Nullable Double figure(Key key) {
        var runs = values.get(key);
        if (runs.isEmpty()) return null;
        if (key.column.endsWith("failed")) return runs.stream().reduce(0.0, Double::sum);
        return Table.median(runs, Double::doubleValue);
    }
}
