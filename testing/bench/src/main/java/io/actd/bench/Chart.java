package io.actd.bench;

import com.google.errorprone.annotations.FormatMethod;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Draws charts as SVG. */
final class Chart {
    private static final int MARGIN = 55;
    private static final String ACTD = "#0072b2";
    private static final String ETCD = "#d55e00";

    private static final int BAR_PITCH = 28;

    private static final int PANELS_PER_ROW = 3;
    private static final int PANEL_WIDTH = 220;
    private static final int PANEL_HEIGHT = 130;

    record Point(double x, double y) {}

    /** One line for each server, in ascending order of x. One of them may be empty. */
    record Panel(String title, List<Point> actd, List<Point> etcd) {}

    private final StringBuilder body = new StringBuilder();

    private Chart() {}

    /** Draws each workload's CPU time and memory, relative to etcd's. Both tables have the same workloads. */
    static String ratios(Table steady, Table first) {
        var chart = new Chart();
        var workloads = steady.column("workload");
        chart.add("<text x='890' y='20' text-anchor='end'>lower is better</text>");
        chart.add("<g transform='translate(0 %d)'>", MARGIN + 10);
        for (int i = 0; i < workloads.size(); i++) {
            chart.add("<text x='170' y='%d' text-anchor='end'>%s</text>", i * BAR_PITCH + 18, workloads.get(i));
        }
        chart.bars(180, "CPU per operation, steady state", steady.column(Comparison.CPU));
        chart.bars(420, "CPU per operation, after a start", first.column(Comparison.CPU));
        chart.bars(660, "peak RSS, steady state", steady.column(Comparison.RSS));
        chart.add("</g>");
        return chart.svg(900, MARGIN + 35 + workloads.size() * BAR_PITCH);
    }

    private void bars(int left, String title, List<String> cells) {
        var ratios = cells.stream().mapToDouble(Comparison::ratio).toArray();
        double unit = 180 / Arrays.stream(ratios).reduce(1, Math::max);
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

    /** Draws each panel with its own linear axes, which begin at 0. */
    static String lines(String xTitle, List<Panel> panels) {
        var chart = new Chart();
        int rowHeight = PANEL_HEIGHT + 75;
        chart.add("<text x='890' y='20' text-anchor='end'>lower is better</text>");
        for (int i = 0; i < panels.size(); i++) {
            int left = MARGIN + i % PANELS_PER_ROW * 300;
            chart.add("<g transform='translate(%d %d)'>", left, MARGIN + 10 + i / PANELS_PER_ROW * rowHeight);
            chart.panel(xTitle, panels.get(i));
            chart.add("</g>");
        }
        return chart.svg(900, MARGIN + Math.ceilDiv(panels.size(), PANELS_PER_ROW) * rowHeight);
    }

    private void panel(String xTitle, Panel panel) {
        var points = Stream.concat(panel.actd.stream(), panel.etcd.stream()).toList();
        var end = new Point(axisEnd(points, Point::x), axisEnd(points, Point::y));
        add("<text x='%d' y='-12' font-weight='bold'>%s</text>", PANEL_WIDTH / 2, panel.title);
        add("<text x='%d' y='%d'>%s</text>", PANEL_WIDTH / 2, PANEL_HEIGHT + 32, xTitle);
        for (int tick = 0; tick <= 2; tick++) {
            int y = PANEL_HEIGHT - tick * PANEL_HEIGHT / 2;
            add("<path d='M0 %dh%d' stroke='#ccc'/>", y, PANEL_WIDTH);
            add("<text x='-6' y='%d' text-anchor='end'>%s</text>", y + 4, StoreSizeResults.round(end.y * tick / 2, 2));
            add(
                    "<text x='%d' y='%d'>%s</text>",
                    tick * PANEL_WIDTH / 2, PANEL_HEIGHT + 16, StoreSizeResults.round(end.x * tick / 2, 2));
        }
        line(panel.etcd, end, ETCD);
        line(panel.actd, end, ACTD);
    }

    /** The largest coordinate, rounded up to one significant digit. */
    private static double axisEnd(List<Point> points, ToDoubleFunction<Point> coordinate) {
        double largest = points.stream().mapToDouble(coordinate).reduce(1e-6, Math::max);
        return BigDecimal.valueOf(largest)
                .round(new MathContext(1, RoundingMode.UP))
                .doubleValue();
    }

    private void line(List<Point> points, Point end, String color) {
        var path = new StringJoiner(" ");
        for (var point : points) {
            long x = Math.round(point.x / end.x * PANEL_WIDTH);
            long y = Math.round((1 - point.y / end.y) * PANEL_HEIGHT);
            path.add(x + "," + y);
            add("<circle cx='%d' cy='%d' r='3' fill='%s'/>", x, y, color);
        }
        add("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>", path, color);
    }

    @FormatMethod
    private void add(String format, Object... values) {
        body.append(String.format(Locale.ROOT, format, values)).append('\n');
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
