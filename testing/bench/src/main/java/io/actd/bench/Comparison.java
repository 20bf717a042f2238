package io.actd.bench;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * One workload on actd and on etcd.
 *
 * @param conditions for how long it was measured
 */
record Comparison(String workload, Sample ours, Sample theirs, String conditions) {
    static final String CPU = "server CPU µs/op";
    static final String RSS = "peak RSS MiB";

    /** A table with this one row. */
    Table table() {
        return Table.of(
                List.of("workload", "operations/s", CPU, "p99 ms", RSS, "failed", "JIT %", "measured"),
                List.of(
                        workload,
                        cell(Sample::perSecond),
                        cell(Sample::cpuMicrosPerOp),
                        cell(sample -> sample.p99Micros() / 1000),
                        cell(Sample::peakResidentMib),
                        ours.failed() + " / " + theirs.failed(),
                        number(100 * ours.compilerShare()),
                        conditions));
    }

    private String cell(ToDoubleFunction<Sample> figure) {
        return cell(figure.applyAsDouble(ours), figure.applyAsDouble(theirs));
    }

    /** The ratio in a {@link #cell}. */
    static double ratio(String cell) {
        return Double.parseDouble(cell.substring(cell.indexOf('=') + 1).replace("*", ""));
    }

    static String cell(double ours, double theirs) {
        return String.format(Locale.ROOT, "%s / %s = **%.2f**", number(ours), number(theirs), ours / theirs);
    }

    static String number(double value) {
        return String.format(Locale.ROOT, value < 100 ? "%.1f" : "%.0f", value);
    }
}
