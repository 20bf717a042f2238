package io.actd.bench;

import com.google.errorprone.annotations.FormatMethod;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleUnaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Draws charts as SVG. An instance is a grid of small line charts: a row for each scaled dimension, a column for each metric,
 * and logarithmic axes. {@link #ratios} draws a bar chart.
 */
final class Chart {
    private static final int CELL_WIDTH = 250;
    private static final int CELL_HEIGHT = 180;
    private static final int WIDTH = 170;
    private static final int HEIGHT = 110;
    private static final int MARGIN = 55;
    private static final String ACTD = "#0072b2";
    private static final String ETCD = "#d55e00";

    private static final int BAR_PITCH = 28;

    private final List<String> metrics;
    private final StringBuilder body = new StringBuilder();
    private int rows;

    Chart(List<String> metrics) {
        this.metrics = metrics;
    }

    /** Draws a bar for each workload's CPU time and rate, relative to etcd's. */
    static String ratios(List<Comparison> workloads) {
        var chart = new Chart(List.of());
        chart.add("<g transform='translate(0 %d)'>", MARGIN + 10);
        for (int i = 0; i < workloads.size(); i++) {
            chart.add(
                    "<text x='210' y='%d' text-anchor='end'>%s</text>",
                    i * BAR_PITCH + 18, workloads.get(i).workload());
        }
        chart.bars(220, "server CPU time per operation (lower is better)", workloads, Sample::cpuMicrosPerOp);
        chart.bars(560, "operations per second (higher is better)", workloads, Sample::perSecond);
        chart.add("</g>");
        return chart.svg(900, MARGIN + 35 + workloads.size() * BAR_PITCH);
    }

    private void bars(int left, String title, List<Comparison> workloads, ToDoubleFunction<Sample> figure) {
        var ratios = workloads.stream().mapToDouble(row -> row.ratio(figure)).toArray();
        double unit = 270 / Arrays.stream(ratios).reduce(1, Math::max);
        int height = ratios.length * BAR_PITCH;
        add("<g transform='translate(%d 0)' text-anchor='start'>", left);
        add("<text y='-12' font-weight='bold'>%s</text>", title);
        for (int i = 0; i < ratios.length; i++) {
            add("<rect y='%d' width='%.0f' height='18' fill='%s'/>", i * BAR_PITCH + 5, ratios[i] * unit, ACTD);
            add("<text x='%.0f' y='%d'>%.2f×</text>", Math.max(1, ratios[i]) * unit + 6, i * BAR_PITCH + 18, ratios[i]);
        }
        add("<path d='M%.0f 0v%d' stroke='%s' stroke-width='2'/>", unit, height, ETCD);
        add("<text x='%.0f' y='%d' fill='%s' text-anchor='middle'>etcd = 1</text>", unit, height + 14, ETCD);
        add("</g>");
    }

    /** Each server has a list of metric values for each size. The last metrics may be missing. */
    void addRow(String name, List<Integer> sizes, List<List<Double>> actd, List<List<Double>> etcd) {
        for (int column = 0; column < actd.getFirst().size(); column++) {
            add("<g transform='translate(%d %d)'>", MARGIN + column * CELL_WIDTH, MARGIN + rows * CELL_HEIGHT);
            add("<text x='%d' y='-10' font-weight='bold'>%s</text>", WIDTH / 2, metrics.get(column));
            add("<text x='%d' y='%d'>%s</text>", WIDTH / 2, HEIGHT + 32, name);
            draw(sizes, column(actd, column), column(etcd, column));
            add("</g>");
        }
        rows++;
    }

    private static List<Double> column(List<List<Double>> steps, int column) {
        return steps.stream().map(step -> Math.max(1, step.get(column))).toList();
    }

    private void draw(List<Integer> sizes, List<Double> actd, List<Double> etcd) {
        var exponents = Stream.concat(actd.stream(), etcd.stream())
                .mapToDouble(Math::log10)
                .summaryStatistics();
        int low = (int) exponents.getMin();
        int high = (int) exponents.getMax() + 1;
        DoubleUnaryOperator x = size ->
                WIDTH * Math.log(size / sizes.getFirst()) / Math.log((double) sizes.getLast() / sizes.getFirst());
        DoubleUnaryOperator y = value -> HEIGHT * (high - Math.log10(value)) / (high - low);
        for (int exponent = low; exponent <= high; exponent++) {
            double value = Math.pow(10, exponent);
            add("<path d='M0 %.0fh%d' stroke='#ddd'/>", y.applyAsDouble(value), WIDTH);
            add(
                    "<text x='-6' y='%.0f' text-anchor='end'>%s</text>",
                    y.applyAsDouble(value) + 4, label(Math.round(value)));
        }
        for (int size : sizes) add("<text x='%.0f' y='%d'>%s</text>", x.applyAsDouble(size), HEIGHT + 16, label(size));
        line(sizes, actd, x, y, ACTD);
        line(sizes, etcd, x, y, ETCD);
    }

    private void line(
            List<Integer> sizes, List<Double> values, DoubleUnaryOperator x, DoubleUnaryOperator y, String color) {
        var points = new StringBuilder();
        for (int i = 0; i < sizes.size(); i++) {
            points.append(String.format(
                    Locale.ROOT, "%.0f,%.0f ", x.applyAsDouble(sizes.get(i)), y.applyAsDouble(values.get(i))));
        }
        add("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>", points, color);
    }

    private static String label(long number) {
        if (number >= 1_000_000) return number / 1_000_000 + " M";
        return number >= 1000 ? number / 1000 + " k" : Long.toString(number);
    }

    @FormatMethod
    private void add(String format, Object... values) {
        body.append(String.format(Locale.ROOT, format, values)).append('\n');
    }

    String svg() {
        return svg(metrics.size() * CELL_WIDTH, rows * CELL_HEIGHT + MARGIN / 2);
    }

    private String svg(int width, int height) {
        return String.format(Locale.ROOT, """
                <svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12' text-anchor='middle'>
                <rect width='100%%' height='100%%' fill='white'/>
                <text x='70' y='20' font-size='15' fill='%s'>— actd</text>
                <text x='150' y='20' font-size='15' fill='%s'>— etcd</text>
                %s</svg>
                """, width, height, ACTD, ETCD, body);
    }
}
