package io.actd.bench;

import com.google.errorprone.annotations.FormatMethod;
import java.util.List;
import java.util.Locale;

/** Draws the README's chart as SVG. */
final class Chart {
    private static final int MARGIN = 55;
    private static final String ACTD = "#0072b2";
    private static final String ETCD = "#d55e00";

    private static final int BAR_PITCH = 28;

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
