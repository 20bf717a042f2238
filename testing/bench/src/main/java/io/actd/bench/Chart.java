package io.actd.bench;

import com.google.errorprone.annotations.FormatMethod;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Stream;

/**
 * Draws a grid of small line charts as SVG: a row for each scaled dimension, a column for each metric. All axes are
 * logarithmic.
 */
final class Chart {
    private static final int CELL_WIDTH = 250;
    private static final int CELL_HEIGHT = 180;
    private static final int WIDTH = 170;
    private static final int HEIGHT = 110;
    private static final int MARGIN = 55;
    private static final String ACTD = "#0072b2";
    private static final String ETCD = "#d55e00";

    private final List<String> metrics;
    private final StringBuilder body = new StringBuilder();
    private int rows;

    Chart(List<String> metrics) {
        this.metrics = metrics;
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
        return String.format(
                Locale.ROOT, """
                <svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12' text-anchor='middle'>
                <rect width='100%%' height='100%%' fill='white'/>
                <text x='70' y='20' font-size='15' fill='%s'>— actd</text>
                <text x='150' y='20' font-size='15' fill='%s'>— etcd</text>
                %s</svg>
                """, metrics.size() * CELL_WIDTH, rows * CELL_HEIGHT + MARGIN / 2, ACTD, ETCD, body);
    }
}
