package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.ProgressBar;
import io.actd.node.rpc.RpcClient;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.UsageRequest;
import io.actd.statemachine.kv.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "top",
        description = {
            "Shows live key counts, sizes and write rates by prefix: top [PREFIX].",
            "",
            "actd reports the figures itself. With etcd, top reads all keys once, and then watches for changes."
        },
        footer = {
            "",
            "Examples:",
            "  actdctl top                           # until q or Ctrl-C",
            "  actdctl top /registry/ --depth 1",
            "  actdctl top --clients                 # who causes the load",
            "  actdctl top --once -w json            # space usage only"
        })
final class TopCommand extends ClientCommand {
    private static final long PAGE_BYTES = 2 << 20;
    private static final long MAX_PAGE_KEYS = 1000;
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
    int run() throws InterruptedException {
        requireArgs(0, 1, "top takes at most one argument: a prefix");
        requireFormat("simple", "json");
        if (clients) requireArgs(0, 0, "top --clients takes no prefix");
        if (rows < 0) throw badArguments("--rows must not be negative");
        var settings = flags().settings(); // may prompt for a password, so it comes before the screen
        boolean interactive = Boolean.getBoolean("actd.screen") && !once && format().equals("simple");
        try (var opened = interactive ? Screen.open(flags().out) : null) {
            screen = opened;
            if (clients) return reportClients(settings);
            report(settings);
        } catch (RpcException | RpcClient.AuthenticationException | InterruptedException e) {
            if (!hasQuit()) throw e;
        }
        return 0;
    }

    private boolean hasQuit() {
        return screen != null && screen.hasQuit();
    }

    /** Returns the exit status, which with {@code --once} tells whether all members have responded. */
    private int reportClients(RpcClient.Settings settings) throws InterruptedException {
        long everyNanos = GoText.duration("interval", interval).toNanos();
        var pollers = pollers(settings);
        try {
            while (!hasQuit()) {
                pollers.forEach(ActivityPoller::request);
                long nextNanos = System.nanoTime() + everyNanos;
                var reports = new ArrayList<ActivityPoller.Report>();
                for (var poller : pollers)
                    reports.add(poller.await(started ? nextNanos - System.nanoTime() : Long.MAX_VALUE));
                long failed = reports.stream()
                        .filter(report -> !report.error().isEmpty())
                        .count();
                if (!started && failed == reports.size())
                    throw CommandException.error(reports.getFirst().error());
                show(format().equals("json") ? ActivityFormat.json(reports) : ActivityFormat.tables(reports, rows));
                if (once) return failed == 0 ? 0 : CommandException.ERROR;
                TimeUnit.NANOSECONDS.sleep(nextNanos - System.nanoTime());
            }
            return 0;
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

    private void report(RpcClient.Settings settings) {
        var prefix = bytes(args.isEmpty() ? "" : args.getFirst());
        long everyNanos = Math.max(1, GoText.duration("interval", interval).toNanos());
        while (!hasQuit()) {
            try (var client = new RpcClient(settings)) {
                if (!poll(client, prefix, everyNanos)) scan(client, prefix, everyNanos);
                if (once) return;
            } catch (RpcException e) {
                if (!started || e.code() != RpcException.UNAVAILABLE) throw e;
                if (screen == null) printError(e.text() + "; retrying");
                else screen.show(List.of("retrying; press q to quit", e.text()));
            }
        }
    }

    /** Prints the server's reports. Returns false if it has none, as with etcd. */
    private boolean poll(RpcClient client, ByteString prefix, long everyNanos) {
        var order = once ? UsageRequest.Order.LIVE_BYTES : UsageRequest.Order.WRITES;
        try {
            while (!hasQuit()) {
                long startNanos = System.nanoTime();
                printReport(UsageReport.read(client, prefix, depth, rows, order));
                if (once) break;
                TimeUnit.NANOSECONDS.sleep(Math.max(everyNanos, IDLE_PER_BUSY_TIME * (System.nanoTime() - startNanos)));
            }
        } catch (InterruptedException e) {
            if (!hasQuit()) throw new RpcException(RpcException.CANCELLED, "context canceled");
        } catch (RpcException e) {
            if (e.code() == RpcException.UNIMPLEMENTED || e.text().equals(EtcdError.NOT_CAPABLE.text())) return false;
            throw e;
        }
        return true;
    }

    /** Computes the reports in the client. */
    private void scan(RpcClient client, ByteString prefix, long everyNanos) {
        var range = Range.of(args.isEmpty() ? List.of("") : args, true, false);
        var prefixes = new PrefixStats(prefix.size(), depth);
        long revision = readAll(client, range, prefixes);
        printReport(prefixes.report(revision, 1));
        if (!once) follow(client, range, prefixes, revision, everyNanos);
    }

    /** Counts all keys at one revision, and returns that revision. */
    private static long readAll(RpcClient client, Range range, PrefixStats prefixes) {
        var request = range.get().setLimit(20);
        try (var progress = new ProgressBar("reading", 0)) {
            while (true) {
                var page = client.call(KVGrpc.getRangeMethod(), request.build());
                if (request.getRevision() == 0)
                    request.setRevision(page.getHeader().getRevision());
                page.getKvsList().forEach(prefixes::add);
                if (!page.getMore()) return request.getRevision();
                long bytes = page.getSerializedSize();
                progress.add(bytes);
                request.setKey(page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1])));
                request.setLimit(Math.clamp(PAGE_BYTES * page.getKvsCount() / bytes, 1, MAX_PAGE_KEYS));
            }
        }
    }

    private void follow(RpcClient client, Range range, PrefixStats prefixes, long from, long everyNanos) {
        var watch = range.watch().setStartRevision(from + 1).setPrevKv(true);
        long revision = from;
        try (var stream = client.stream(WatchGrpc.getWatchMethod())) {
            stream.send(WatchRequest.newBuilder().setCreateRequest(watch).build(), false);
            for (long printed = System.nanoTime(); !hasQuit(); ) {
                long left = printed + everyNanos - System.nanoTime();
                var response = left <= 0 ? null : stream.poll(left);
                if (response != null) {
                    if (response.getCanceled())
                        throw new RpcException(RpcException.UNAVAILABLE, "the watch was canceled");
                    response.getEventsList().forEach(prefixes::add);
                    revision = Math.max(revision, response.getHeader().getRevision());
                    continue;
                }
                long now = System.nanoTime();
                printReport(prefixes.report(revision, (now - printed) / 1e9));
                prefixes.resetWrites();
                printed = now;
            }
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
                "{\"revision\":%d,\"prefix\":%s,\"keys\":%d,\"bytes\":%d,%s\"writesPerSecond\":%.1f}",
                revision,
                GoJson.of(usage.getPrefix().toStringUtf8()),
                usage.getKeys(),
                usage.getLiveBytes(),
                usage.getHistoryBytes() < 0 ? "" : "\"historyBytes\":" + usage.getHistoryBytes() + ",",
                usage.getWritesPerSecond());
    }
}
