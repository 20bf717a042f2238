package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.ByteSizes;
import io.actd.cli.common.ProgressBar;
import io.actd.cli.rpc.RpcClient;
import io.actd.cli.rpc.RpcException;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "top",
        description = {
            "Shows live key counts, sizes and write rates by prefix: top [PREFIX].",
            "",
            "Reads all keys once, then watches for changes. Reads are not counted, because servers do not report them."
        },
        footer = {
            "",
            "Examples:",
            "  actdctl top                           # until q or Ctrl-C",
            "  actdctl top /registry/ --depth 1",
            "  actdctl top --once -w json            # space usage only"
        })
final class TopCommand extends ClientCommand {
    private static final long PAGE_BYTES = 2 << 20;
    private static final long MAX_PAGE_KEYS = 1000;

    @Option(names = "--depth", description = "number of /-terminated segments per prefix (default ${DEFAULT-VALUE})")
    int depth = 2;

    @Option(names = "--rows", description = "maximum number of prefixes shown (default ${DEFAULT-VALUE})")
    int rows = 20;

    @Option(names = "--interval", description = "refresh interval (default ${DEFAULT-VALUE})")
    String interval = "1s";

    @Option(names = "--once", description = "prints the current usage and exits")
    boolean once;

    /** Null if reports are printed one after the other. */
    private @Nullable Screen screen;

    @Override
    int run() {
        requireArgs(0, 1, "top takes at most one argument: a prefix");
        requireFormat("simple", "json");
        if (rows < 0) throw badArguments("--rows must not be negative");
        var settings = flags().settings(); // may prompt for a password, so it comes before the screen
        boolean interactive = Boolean.getBoolean("actd.screen") && !once && format().equals("simple");
        try (var opened = interactive ? Screen.open(flags().out) : null) {
            screen = opened;
            report(settings);
        } catch (RpcException | RpcClient.AuthenticationException e) {
            if (!hasQuit()) throw e;
        }
        return 0;
    }

    private boolean hasQuit() {
        return screen != null && screen.hasQuit();
    }

    private void report(RpcClient.Settings settings) {
        var range = Range.of(args.isEmpty() ? List.of("") : args, true, false);
        int given = args.isEmpty() ? 0 : bytes(args.getFirst()).size();
        boolean started = false;
        while (!hasQuit()) {
            try (var client = new RpcClient(settings)) {
                var prefixes = new PrefixStats(given, depth);
                long revision = readAll(client, range, prefixes);
                started = true;
                if (once) {
                    printStats(prefixes, revision, 0);
                    return;
                }
                follow(client, range, prefixes, revision);
            } catch (RpcException e) {
                if (!started || e.code() != RpcException.UNAVAILABLE) throw e;
                if (screen == null) printError(e.text() + "; retrying");
                else screen.show(List.of("retrying; press q to quit", e.text()));
            }
        }
    }

    /** Counts all keys at one revision, and returns that revision. */
    private static long readAll(RpcClient client, Range range, PrefixStats prefixes) {
        long revision = 0;
        long limit = 20;
        var from = range.key();
        try (var progress = new ProgressBar("reading", 0)) {
            while (true) {
                var page = client.call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder()
                                .setKey(from)
                                .setRangeEnd(range.end())
                                .setRevision(revision)
                                .setLimit(limit)
                                .build());
                if (revision == 0) revision = page.getHeader().getRevision();
                page.getKvsList().forEach(prefixes::add);
                if (!page.getMore()) return revision;
                long bytes = page.getSerializedSize();
                progress.add(bytes);
                from = page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1]));
                limit = Math.clamp(PAGE_BYTES * page.getKvsCount() / bytes, 1, MAX_PAGE_KEYS);
            }
        }
    }

    private void follow(RpcClient client, Range range, PrefixStats prefixes, long from) {
        var watch = WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setStartRevision(from + 1)
                .setPrevKv(true)
                .setFragment(true);
        long everyNanos = Math.max(1, GoText.duration("interval", interval).toNanos());
        long revision = from;
        try (var stream = client.stream(WatchGrpc.getWatchMethod())) {
            stream.send(WatchRequest.newBuilder().setCreateRequest(watch).build(), false);
            printStats(prefixes, revision, 0);
            for (long printed = System.nanoTime(); !hasQuit(); ) {
                long left = printed + everyNanos - System.nanoTime();
                var response = left <= 0 ? null : BackupRecorder.next(stream, left);
                if (response != null) {
                    if (response.getCanceled())
                        throw new RpcException(RpcException.UNAVAILABLE, "the watch was canceled");
                    response.getEventsList().forEach(prefixes::add);
                    revision = Math.max(revision, response.getHeader().getRevision());
                    continue;
                }
                long now = System.nanoTime();
                printStats(prefixes, revision, (now - printed) / 1e9);
                prefixes.resetWrites();
                printed = now;
            }
        }
    }

    /**
     * @param seconds the interval over which the writes were counted
     */
    private void printStats(PrefixStats prefixes, long revision, double seconds) {
        var all = prefixes.sorted();
        double per = seconds > 0 ? 1 / seconds : 0;
        long keys = all.stream().mapToLong(count -> count.keys).sum();
        long bytes = all.stream().mapToLong(count -> count.bytes).sum();
        long writes = all.stream().mapToLong(count -> count.writes).sum();
        var lines = new ArrayList<String>();
        if (format().equals("simple")) {
            lines.add(String.format(
                    Locale.ROOT,
                    "revision %d, %d keys, %s, %.0f writes/s%s",
                    revision,
                    keys,
                    ByteSizes.text(bytes),
                    writes * per,
                    screen == null ? "" : "; press q to quit"));
            lines.add(String.format("%10s %8s %9s %9s  %s", "KEYS", "SIZE", "WRITES/S", "BYTES/S", "PREFIX"));
        }
        for (var count : all.subList(0, Math.min(rows, all.size()))) {
            lines.add(format().equals("simple") ? row(count, per) : json(count, revision, per));
        }
        if (screen != null) screen.show(lines);
        else lines.forEach(this::println);
        flush();
    }

    private static String row(PrefixStats.Count count, double per) {
        var prefix = count.prefix.isEmpty() ? "(others)" : GoText.quote(count.prefix);
        return String.format(
                Locale.ROOT,
                "%10d %8s %9.0f %9s  %s",
                count.keys,
                ByteSizes.text(count.bytes),
                count.writes * per,
                ByteSizes.text((long) (count.writtenBytes * per)),
                prefix.startsWith("\"") ? prefix.substring(1, prefix.length() - 1) : prefix);
    }

    private static String json(PrefixStats.Count count, long revision, double per) {
        return String.format(
                Locale.ROOT,
                "{\"revision\":%d,\"prefix\":%s,\"keys\":%d,\"bytes\":%d,\"writesPerSecond\":%.1f,\"bytesPerSecond\":%.0f}",
                revision,
                GoJson.string(count.prefix.toStringUtf8()),
                count.keys,
                count.bytes,
                count.writes * per,
                count.writtenBytes * per);
    }
}
