package io.actd.bench;

import com.google.common.base.Splitter;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.primitives.Doubles;
import io.actd.testkit.fault.Fault;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The tables of the {@link FailureBenchmark}, in which each cell has the figures of actd and of the other server. */
final class FailureReport {
    private static final String WORSE = " **worse**";
    private static final String SEPARATOR = " / ";

    /** A table with a column for each client. */
    private enum Measure {
        /** A Put and a Get may be at the member when it fails, and round robin sends it only about a third. */
        CALLS(2, 1.1, client -> client.calls().size()),
        /** An election timeout is random, and a client sends a call of each type only every 0.2 s. */
        PAUSES(0.3, 1.1, Outcome.OfClient::pauseSeconds),
        WATCHES(0, 1, client -> client.watches().size()),
        LOCKS(0, 1, client -> client.locks().size());

        final double allowance;
        final double factor;

        @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
        final ToDoubleFunction<Outcome.OfClient> figure;

        Measure(double allowance, double factor, ToDoubleFunction<Outcome.OfClient> figure) {
            this.allowance = allowance;
            this.factor = factor;
            this.figure = figure;
        }

        double of(Outcome outcome, ClientUnderTest.Kind kind) {
            var figures = outcome.of(kind).mapToDouble(figure);
            return this == PAUSES ? figures.max().orElse(0) : figures.sum();
        }

        String section() {
            return "failures-" + name().toLowerCase(Locale.ROOT);
        }
    }

    private final String other;
    private final PrintStream out;
    private final Set<FailureRow> failures = new LinkedHashSet<>();
    private final ListMultimap<FailureRow, Outcome> ours = ArrayListMultimap.create();
    private final ListMultimap<FailureRow, Outcome> theirs = ArrayListMultimap.create();

    FailureReport(String other, PrintStream out) {
        this.other = other;
        this.out = out;
    }

    /** Adds one round, and prints its errors. */
    void add(FailureRow failure, String server, Outcome outcome) {
        failures.add(failure);
        (server.equals(other) ? theirs : ours).put(failure, outcome);
        out.printf("  elections: %d, dead leases that live on: %d%n", outcome.elections(), outcome.deadLeases());
        for (var kind : ClientUnderTest.Kind.values()) {
            out.printf("  %s: longest pause %s s%n", kind.title, format(Measure.PAUSES.of(outcome, kind)));
            var timesByReason = outcome.of(kind)
                    .flatMap(client -> Stream.of(client.calls(), client.watches(), client.locks()))
                    .flatMap(List::stream)
                    .collect(Collectors.groupingBy(
                            Outcome.Loss::reason, TreeMap::new, Collectors.summarizingDouble(Outcome.Loss::seconds)));
            timesByReason.forEach((reason, times) -> out.printf(
                    Locale.ROOT,
                    "    %3d from %5.2f to %5.2f s: %s%n",
                    times.getCount(),
                    times.getMin(),
                    times.getMax(),
                    reason));
        }
    }

    /** Prints the tables. If it {@code publishes}, it replaces the rows that were measured on both servers. */
    void write(Path root, boolean publishes) throws IOException {
        var results = new ResultsFile(root, publishes);
        var tables = new LinkedHashMap<String, Table>();
        for (var failure : failures) {
            for (var row : rows(failure).entrySet()) {
                tables.merge(row.getKey(), row.getValue(), Table::merge);
                if (ours.containsKey(failure) && theirs.containsKey(failure)) results.add(row.getKey(), row.getValue());
            }
        }
        tables.forEach((section, table) -> out.printf("%n%s, actd / %s%n%n%s", section, other, table.markdown()));
        if (Collections.disjoint(ours.keySet(), theirs.keySet())) return;
        out.print(summary(tables));
        if (!publishes) return;
        for (var table : tables.entrySet()) table.setValue(results.table(table.getKey()));
        results.replace("failures-summary", summary(tables));
    }

    /** The fault's row in each section. */
    private Map<String, Table> rows(FailureRow failure) {
        var rows = new LinkedHashMap<String, Table>();
        for (var measure : Measure.values()) {
            var header = new ArrayList<>(List.of("fault"));
            var row = new ArrayList<>(List.of(failure.name()));
            for (var kind : ClientUnderTest.Kind.values()) {
                if (measure == Measure.WATCHES && kind == ClientUnderTest.Kind.PATRONI) continue;
                header.add(kind.title);
                row.add(cell(failure, measure, outcome -> measure.of(outcome, kind)));
            }
            if (measure == Measure.LOCKS) {
                header.add("dead leases");
                row.add(cell(failure, measure, Outcome::deadLeases));
            } else if (measure == Measure.CALLS) {
                int rounds =
                        Math.max(ours.get(failure).size(), theirs.get(failure).size());
                header.add("measured");
                row.add(rounds == 1 ? "1 round" : rounds + " rounds");
            }
            rows.put(measure.section(), Table.of(header, row));
        }
        return rows;
    }

    private String cell(FailureRow failure, Measure measure, ToDoubleFunction<Outcome> figure) {
        double our = median(ours.get(failure), figure);
        double their = median(theirs.get(failure), figure);
        return format(our)
                + SEPARATOR
                + format(their)
                + (our > their * measure.factor + measure.allowance ? WORSE : "");
    }

    private static double median(List<Outcome> rounds, ToDoubleFunction<Outcome> figure) {
        return rounds.isEmpty() ? Double.NaN : figure.applyAsDouble(Table.median(rounds, figure));
    }

    /** Reads the figures from the tables, because the published ones may have rows of earlier runs. */
    private String summary(Map<String, Table> tables) {
        var calls = Objects.requireNonNull(tables.get(Measure.CALLS.section()));
        double our = 0;
        double their = 0;
        for (var failure : FailureRow.select(Pattern.compile(""))) {
            for (var kind : ClientUnderTest.Kind.values()) {
                if (failure.fault().kind() == Fault.Kind.PAUSE || !kind.knowsAllMembers()) continue;
                var figures = Splitter.on(' ')
                        .splitToStream(calls.cell(failure.name(), kind.title))
                        .map(Doubles::tryParse)
                        .filter(Objects::nonNull)
                        .toList();
                if (figures.size() < 2) continue;
                our += figures.getFirst();
                their += figures.getLast();
            }
        }
        long worse = tables.values().stream()
                .flatMap(table -> table.rows().stream())
                .flatMap(List::stream)
                .filter(cell -> cell.endsWith(WORSE))
                .count();
        var ratio = their == 0 ? "" : String.format(Locale.ROOT, ", a ratio of **%.3f**", our / their);
        return "\nSilence aside, the clients that know all members lost %s calls on actd and %s on %s%s.\n"
                        .formatted(format(our), format(their), other, ratio)
                + "actd is worse in " + worse + " of the cells.\n\n";
    }

    private static String format(double figure) {
        return Double.isNaN(figure)
                ? "-"
                : new DecimalFormat("0.##", DecimalFormatSymbols.getInstance(Locale.ROOT)).format(figure);
    }
}
