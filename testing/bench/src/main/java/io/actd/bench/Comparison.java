package io.actd.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** The medians of one workload on actd and on etcd. */
record Comparison(String workload, Sample ours, Sample theirs) {
    /** One run of the workload. */
    interface Run {
        Sample on(ServerUnderTest target) throws Exception;
    }

    /** Runs a workload on both servers in each round, and reports progress on standard error. */
    static Comparison measure(String workload, ServerUnderTest ours, ServerUnderTest theirs, int rounds, Run run)
            throws Exception {
        var our = new ArrayList<Sample>();
        var their = new ArrayList<Sample>();
        for (int round = 0; round < rounds; round++) {
            // The servers alternate in going first, in case the host becomes slower or faster over time.
            boolean oursFirst = round % 2 == 0;
            for (boolean isOurs : new boolean[] {oursFirst, !oursFirst}) {
                var target = isOurs ? ours : theirs;
                var sample = run.on(target);
                System.err.printf(
                        Locale.ROOT,
                        "%s: %s %.0f/s CPU %.0f us/op p50 %.0f us p99 %.0f us failed %d%n",
                        workload,
                        target.name,
                        sample.perSecond(),
                        sample.cpuMicrosPerOp(),
                        sample.p50Micros(),
                        sample.p99Micros(),
                        sample.failed());
                (isOurs ? our : their).add(sample);
            }
        }
        return new Comparison(workload, Sample.median(our), Sample.median(their));
    }

    /** actd's figure divided by etcd's. */
    double ratio(ToDoubleFunction<Sample> figure) {
        return figure.applyAsDouble(ours) / figure.applyAsDouble(theirs);
    }

    /** Formats a Markdown table, in which each cell is actd / etcd = ratio. */
    static String table(List<Comparison> rows) {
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
        return cell(figure.applyAsDouble(row.ours()), figure.applyAsDouble(row.theirs()));
    }

    static String cell(double ours, double theirs) {
        return String.format(Locale.ROOT, "%s / %s = **%.2f**", number(ours), number(theirs), ours / theirs);
    }

    static String number(double value) {
        return String.format(Locale.ROOT, value < 100 ? "%.1f" : "%.0f", value);
    }
}
