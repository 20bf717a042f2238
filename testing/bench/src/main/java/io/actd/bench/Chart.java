package io.actd.bench;

import com.google.errorprone.annotations.FormatMethod;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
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

    /**
     * Draws a bar for each ratio of actd to etcd, on a logarithmic axis. Its colour is that of the server that needs
     * less.
     */
    static String ratios(List<String> titles, List<String> cells) {
        var chart = new Chart();
        int height = titles.size() * BAR_PITCH;
        chart.add("<g transform='translate(660 %d)'>", MARGIN);
        chart.add("<text x='-10' y='-8' text-anchor='end' fill='%s'>actd needs less</text>", ACTD);
        chart.add("<text x='10' y='-8' text-anchor='start' fill='%s'>etcd needs less</text>", ETCD);
        for (int i = 0; i < titles.size(); i++) chart.bar(i * BAR_PITCH, titles.get(i), Comparison.ratio(cells.get(i)));
        chart.add("<path d='M0 0v%d' stroke='black'/>", height);
        chart.add("<text y='%d'>the same; logarithmic scale</text>", height + 16);
        chart.add("</g>");
        return chart.svg(900, MARGIN + height + 30);
    }

    private void bar(int top, String title, double ratio) {
        double end = Math.clamp(Math.log10(ratio) * 110, -290, 180);
        boolean less = ratio < 1;
        add(
                "<text x='-640' y='%d' text-anchor='start'>%s</text>",
                top + 18, title.substring(0, title.lastIndexOf(',')));
        add(
                "<rect x='%.0f' y='%d' width='%.0f' height='18' fill='%s'/>",
                Math.min(0, end), top + 5, Math.abs(end), less ? ACTD : ETCD);
        add("<text x='%.0f' y='%d'>%s×</text>", end + (less ? -28 : 22), top + 18, StoreSizeResults.round(ratio, 2));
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
