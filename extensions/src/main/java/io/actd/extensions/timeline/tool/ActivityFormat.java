package io.actd.extensions.timeline.tool;

import static io.actd.extensions.api.tool.GoText.printable;

import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.timeline.tool.ActivityPoller.Report;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.extension.ClientLoad;
import io.actd.protocol.extension.SlowRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** The output of {@code top --clients}. */
final class ActivityFormat {
    private static final String CLIENT_ROW = "%-10s %5s %7s %10s %8s %8s %8s  %s";
    private static final String REQUEST_ROW = "%-10s %5s %8s %8s %10s %8s %8s  %s";
    private static final int MAX_REQUESTS = 10;

    private record Row(double rank, String text) {}

    private ActivityFormat() {}

    /** One line for each member. */
    static List<String> json(List<Report> reports) {
        return reports.stream()
                .map(report -> {
                    var json = GoJson.object(report.activity(), false).put("member", report.member());
                    return (report.error().isEmpty() ? json : json.put("error", report.error())).toString();
                })
                .toList();
    }

    /**
     * Ranks clients by their share times their member's load, because the only client of an idle member has all of it.
     */
    static List<String> tables(List<Report> reports, int rows) {
        var lines = new ArrayList<String>();
        var clients = new ArrayList<Row>();
        var requests = new ArrayList<Row>();
        for (var report : reports) {
            var activity = report.activity();
            var member = printable(report.member());
            if (!report.error().isEmpty()) lines.add(member + ": " + report.error());
            for (var load : activity.getClientsList()) {
                clients.add(new Row(
                        load.getShare() * activity.getCost() / activity.getSeconds(),
                        row(member, load, activity.getSeconds())));
            }
            for (var request : activity.getSlowestList()) {
                requests.add(new Row(request.getSeconds(), row(member, request)));
            }
        }
        lines.add(CLIENT_ROW.formatted("MEMBER", "SHARE", "REQ/S", "REJECTED/S", "QUEUE", "IN/S", "OUT/S", "CLIENT"));
        lines.addAll(highest(clients, rows));
        lines.add("");
        lines.add(REQUEST_ROW.formatted(
                "MEMBER", "AGO", "TIME", "QUEUE", "READ INDEX", "LOG", "READ", "SLOWEST REQUESTS"));
        lines.addAll(highest(requests, Math.min(rows, MAX_REQUESTS)));
        return lines;
    }

    private static List<String> highest(List<Row> rows, int limit) {
        return rows.stream()
                .sorted(Comparator.comparingDouble(Row::rank).reversed())
                .limit(limit)
                .map(Row::text)
                .toList();
    }

    private static String row(String member, ClientLoad load, double seconds) {
        return CLIENT_ROW.formatted(
                member,
                Math.round(100 * load.getShare()) + "%",
                decimal(load.getRequests() / seconds),
                decimal(load.getRejections() / seconds),
                time(load.getQueueSeconds() / Math.max(1, load.getRequests())),
                ByteSizes.text(Math.round(load.getReceivedBytes() / seconds)),
                ByteSizes.text(Math.round(load.getSentBytes() / seconds)),
                printable(load.getClient()));
    }

    private static String row(String member, SlowRequest request) {
        var what = printable(request.getClient()) + " " + request.getMethod()
                + (request.getKey().isEmpty() ? "" : " " + printable(request.getKey()))
                + (request.getCode().equals("OK") ? "" : " (" + request.getCode() + ")");
        return REQUEST_ROW.formatted(
                member,
                Math.round(request.getAgeSeconds()) + "s",
                time(request.getSeconds()),
                time(request.getQueueSeconds()),
                time(request.getReadIndexSeconds()),
                time(request.getLogSeconds()),
                time(request.getReadSeconds()),
                what);
    }

    private static String time(double seconds) {
        return seconds < 1 ? decimal(1000 * seconds) + "ms" : decimal(seconds) + "s";
    }

    private static String decimal(double number) {
        return String.format(Locale.ROOT, "%.1f", number);
    }
}
