package io.actd.bench;

import com.google.errorprone.annotations.FormatMethod;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Draws a bar chart as SVG. */
final class Chart {
    private static final int MARGIN = 55;
    private static final String ACTD = "#0072b2";
    private static final String ETCD = "#d55e00";

    private static final int BAR_PITCH = 28;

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
