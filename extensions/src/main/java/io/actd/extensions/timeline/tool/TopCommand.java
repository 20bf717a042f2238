package io.actd.extensions.timeline.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.quota.tool.UsageCommand;
import io.actd.extensions.quota.tool.UsageReport;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.UsageRequest;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "top",
        customSynopsis = "[PREFIX]",
        description = "Shows live key counts, sizes and write rates by prefix. Needs actd.",
        footer = {
            "",
            "Examples:",
            "  actdctl top                           # until q or Ctrl-C",
            "  actdctl top /registry/ --depth 1",
            "  actdctl top --clients                 # who causes the load",
            "  actdctl top --once -w json            # space usage only"
        })
public final class TopCommand extends ClientCommand {
    /** Slows down the refresh for a large store, so that the scans take at most a fifth of a server thread. */
    private static final int IDLE_PER_BUSY_TIME = 4;

    @Option(names = "--depth", description = "number of /-terminated segments per prefix (default ${DEFAULT-VALUE})")
    int depth = 2;

    @Option(names = "--rows", description = "maximum number of rows shown (default ${DEFAULT-VALUE})")
    int rows = 20;

    @Option(names = "--interval", description = "refresh interval (default ${DEFAULT-VALUE})")
    String interval = "1s";

    @Option(names = "--once", description = "prints the current usage and exits")
    boolean once;

    @Option(names = "--clients", description = "shows the busiest clients and the slowest requests of all members")
    boolean clients;

    /** Null if reports are printed one after the other. */
    private @Nullable Screen screen;

    private boolean started;

    @Override
    protected void run() throws InterruptedException {
        requireArgs(0, 1, "top takes at most one argument: a prefix");
        requireFormat("simple", "json");
        if (clients) requireArgs(0, 0, "top --clients takes no prefix");
        if (rows < 0) throw badArguments("--rows must not be negative");
        var settings = flags().settings(); // may prompt for a password, so it comes before the screen
        boolean interactive = Boolean.getBoolean("actd.screen") && !once && format().equals("simple");
        try (var opened = interactive ? Screen.open(flags().out) : null) {
            screen = opened;
            if (clients) reportClients(settings);
            else report(settings);
        } catch (RpcException | RpcClient.AuthenticationException | InterruptedException e) {
            if (!hasQuit()) throw e;
        }
    }

    private boolean hasQuit() {
        return screen != null && screen.hasQuit();
    }

    /** With {@code --once}, the exit status tells whether all members have responded. */
    private void reportClients(RpcClient.Settings settings) throws InterruptedException {
        long everyNanos = GoText.duration("interval", interval).toNanos();
        var pollers = pollers(settings);
        try {
            while (!hasQuit()) {
                pollers.forEach(ActivityPoller::request);
                long nextNanos = System.nanoTime() + everyNanos;
                var reports = new ArrayList<ActivityPoller.Report>();
                for (var poller : pollers) {
                    reports.add(poller.await(started ? nextNanos - System.nanoTime() : Long.MAX_VALUE));
                }
                long failed = reports.stream()
                        .filter(report -> !report.error().isEmpty())
                        .count();
                if (!started && failed == reports.size()) {
                    throw CommandException.error(reports.getFirst().error());
                }
                show(format().equals("json") ? ActivityFormat.json(reports) : ActivityFormat.tables(reports, rows));
                if (once && failed > 0) exitStatus = CommandException.ERROR;
                if (once) return;
                TimeUnit.NANOSECONDS.sleep(nextNanos - System.nanoTime());
            }
        } finally {
            pollers.forEach(ActivityPoller::close);
        }
    }

    /** A single endpoint is also used for its own member, whose advertised URLs may be unreachable from here. */
    private List<ActivityPoller> pollers(RpcClient.Settings settings) {
        try (var client = new RpcClient(settings)) {
            var list = client.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
            var pollers = new ArrayList<ActivityPoller>();
            for (var member : list.getMembersList()) {
                boolean isEndpoint = settings.endpoints().size() == 1
                        && member.getID() == list.getHeader().getMemberId();
                var urls = isEndpoint
                        ? settings.endpoints()
                        : member.getClientURLsList().stream().map(flags()::url).toList();
                if (!urls.isEmpty()) pollers.add(new ActivityPoller(member.getName(), settings.withEndpoints(urls)));
            }
            if (pollers.isEmpty()) throw CommandException.error("no member has a client URL");
            return pollers;
        }
    }

    private void report(RpcClient.Settings settings) throws InterruptedException {
        var prefix = bytes(args.isEmpty() ? "" : args.getFirst());
        long everyNanos = Math.max(1, GoText.duration("interval", interval).toNanos());
        while (!hasQuit()) {
            try (var client = new RpcClient(settings)) {
                poll(client, prefix, everyNanos);
                if (once) return;
            } catch (RpcException e) {
                if (!started || e.code() != Code.UNAVAILABLE) throw e;
                if (screen == null) printError(e.text() + "; retrying");
                else screen.show(List.of("retrying; press q to quit", e.text()));
            }
        }
    }

    private void poll(RpcClient client, ByteString prefix, long everyNanos) throws InterruptedException {
        var order = once ? UsageRequest.Order.LIVE_BYTES : UsageRequest.Order.WRITES;
        while (!hasQuit()) {
            long startNanos = System.nanoTime();
            printReport(UsageReport.read(client, prefix, depth, rows, order, flags().scanTimeout()));
            if (once) return;
            TimeUnit.NANOSECONDS.sleep(Math.max(everyNanos, IDLE_PER_BUSY_TIME * (System.nanoTime() - startNanos)));
        }
    }

    private void printReport(UsageReport report) {
        var total = report.total();
        var lines = new ArrayList<String>();
        if (format().equals("simple")) {
            lines.add(String.format(
                    Locale.ROOT,
                    "revision %d, %d keys, %s, %.0f writes/s%s",
                    report.revision(),
                    total.getKeys(),
                    ByteSizes.text(total.getLiveBytes()),
                    total.getWritesPerSecond(),
                    screen == null ? "" : "; press q to quit"));
            lines.add(UsageCommand.heading("PREFIX"));
        }
        for (var usage : report.rows().subList(0, Math.min(rows, report.rows().size()))) {
            var name = usage.getPrefix().isEmpty() ? "(others)" : GoText.printable(usage.getPrefix());
            lines.add(format().equals("simple") ? UsageCommand.row(usage, name) : json(usage, report.revision()));
        }
        show(lines);
    }

    private void show(List<String> lines) {
        started = true;
        if (screen != null) screen.show(lines);
        else lines.forEach(this::println);
        flush();
    }

    private static String json(PrefixUsage usage, long revision) {
        return String.format(
                Locale.ROOT,
                "{\"revision\":%d,\"prefix\":%s,\"keys\":%d,\"bytes\":%d,\"historyBytes\":%d,\"writesPerSecond\":%.1f}",
                revision,
                GoJson.of(usage.getPrefix().toStringUtf8()),
                usage.getKeys(),
                usage.getLiveBytes(),
                usage.getHistoryBytes(),
                usage.getWritesPerSecond());
    }
}
