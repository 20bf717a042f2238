package io.actd.cli.actdctl;

import com.google.common.math.Stats;
import com.google.protobuf.ByteString;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.cli.common.ProgressBar;
import io.actd.node.rpc.RpcClient;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.statemachine.kv.Range;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "check",
        description = "Runs load tests against a cluster.",
        subcommands = {CheckCommands.Perf.class, CheckCommands.Datascale.class})
final class CheckCommands extends CommandGroup {
    private static final int PREFIX_IN_USE = 3;
    private static final double SLOWEST_SECONDS = 0.5;
    private static final double DEVIATION_SECONDS = 0.1;

    /** @param limit number of keys for {@code datascale} */
    private record Load(int rate, int clients, int limit) {}

    private static final Map<String, Load> LOADS = Map.of(
            "s", new Load(150, 50, 10_000),
            "m", new Load(1000, 200, 100_000),
            "l", new Load(8000, 500, 1_000_000),
            "xl", new Load(15_000, 1000, 3_000_000));

    private abstract static class Check extends ClientCommand {
        @Option(names = "--load", description = "workload size: s, m, l or xl (default s)")
        String load = "s";

        @Option(names = "--auto-compact", description = "compacts the history after the test")
        boolean autoCompact;

        @Option(names = "--auto-defrag", description = "defragments after the test")
        boolean autoDefrag;

        final Load load() {
            var known = LOADS.get(load.toLowerCase(Locale.ROOT));
            if (known == null) throw new CommandException(CommandException.BAD_VALUE, "unknown load option " + load);
            return known;
        }

        final void requireEmpty(String prefix) {
            var request = Range.ofPrefix(prefix).get().setCountOnly(true).build();
            if (call(KVGrpc.getRangeMethod(), request).getCount() == 0) return;
            throw new CommandException(
                    PREFIX_IN_USE,
                    "prefix \"" + prefix + "\" has keys. Delete with 'actdctl del --prefix " + prefix + "' first.");
        }

        /** Puts random keys over many connections while {@code more} is true; returns how long each put took, in seconds. */
        final List<Double> puts(String prefix, int valueBytes, LongPredicate more) throws InterruptedException {
            var took = new ConcurrentLinkedQueue<Double>();
            var next = new AtomicLong();
            var threads = new ArrayList<Thread>();
            var problem = new @Nullable RpcException[1];
            var settings = flags().settings();
            var random = new SplittableRandom();
            for (int i = 0; i < load().clients; i++) {
                var own = random.split();
                threads.add(Thread.startVirtualThread(() -> {
                    try (var client = new RpcClient(settings)) {
                        while (problem[0] == null && more.test(next.getAndIncrement())) {
                            took.add(put(client, prefix, own, valueBytes));
                        }
                    } catch (RpcException e) {
                        problem[0] = e;
                    }
                }));
            }
            for (var thread : threads) thread.join();
            if (problem[0] != null) throw problem[0];
            return List.copyOf(took);
        }

        private static double put(RpcClient client, String prefix, SplittableRandom random, int valueBytes) {
            var key = new byte[Math.max(1, 256 - prefix.length())];
            random.nextBytes(key);
            var put = PutRequest.newBuilder()
                    .setKey(bytes(prefix).concat(ByteString.copyFrom(key)))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]));
            long started = System.nanoTime();
            client.call(KVGrpc.getPutMethod(), put.build());
            return (System.nanoTime() - started) / 1e9;
        }

        final void cleanUp(String prefix) {
            var delete = Range.ofPrefix(prefix).delete().build();
            long revision = client().call(KVGrpc.getDeleteRangeMethod(), delete, Duration.ofMinutes(1))
                    .getHeader()
                    .getRevision();
            if (autoCompact) {
                var compact = CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build();
                client().call(KVGrpc.getCompactMethod(), compact, Duration.ZERO);
            }
            if (autoDefrag) {
                client().call(
                                MaintenanceGrpc.getDefragmentMethod(),
                                DefragmentRequest.getDefaultInstance(),
                                Duration.ZERO);
            }
        }

        static String seconds(double seconds) {
            return String.format(Locale.ROOT, "%fs", seconds);
        }
    }

    @Command(
            name = "perf",
            description = "Writes keys at a fixed rate for a minute, and checks throughput and latency.")
    static final class Perf extends Check {
        private static final int SECONDS = 60;

        @Option(names = "--prefix", description = "prefix of the test keys")
        String prefix = "/etcdctl-check-perf/";

        @Override
        int run() throws InterruptedException {
            var load = load();
            requireEmpty(prefix);
            long started = System.nanoTime();
            List<Double> took;
            try (var progress = new ProgressBar("putting", (long) SECONDS * load.rate * 1024)) {
                took = puts(prefix, 1024, number -> {
                    synchronized (progress) {
                        progress.add(1024);
                    }
                    return await(started + number * 1_000_000_000 / load.rate)
                            && System.nanoTime() - started < SECONDS * 1e9;
                });
            }
            cleanUp(prefix);
            var stats = Stats.of(took);
            double deviation = stats.populationStandardDeviation();
            double slowest = stats.max();
            long rate = Math.round((double) took.size() / SECONDS);
            boolean fast = rate >= load.rate * 0.9;
            boolean steady = slowest <= SLOWEST_SECONDS && deviation <= DEVIATION_SECONDS;
            println(
                    fast
                            ? "PASS: Throughput is " + rate + " writes/s"
                            : "FAIL: Throughput too low: " + rate + " writes/s");
            println((slowest <= SLOWEST_SECONDS
                            ? "PASS: Slowest request took "
                            : "FAIL: Slowest request took too long: ")
                    + seconds(slowest));
            println((deviation <= DEVIATION_SECONDS ? "PASS: Stddev is " : "FAIL: Stddev too high: ")
                    + seconds(deviation));
            println(fast && steady ? "PASS" : "FAIL");
            return fast && steady ? 0 : CommandException.ERROR;
        }

        private static boolean await(long nanos) {
            try {
                long left = nanos - System.nanoTime();
                if (left > 0) Thread.sleep(Duration.ofNanos(left));
                return true;
            } catch (InterruptedException e) {
                return false;
            }
        }
    }

    @Command(name = "datascale", description = "Writes many keys, and reports how much server memory they use.")
    static final class Datascale extends Check {
        @Option(names = "--prefix", description = "prefix of the test keys")
        String prefix = "/etcdctl-check-datascale/";

        @Override
        int run() throws InterruptedException {
            var load = load();
            requireEmpty(prefix);
            double before = residentBytes();
            println("Start data scale check for work load [" + load.limit
                    + " key-value pairs, 1024 bytes per key-value, " + load.clients + " concurrent clients].");
            flush();
            puts(prefix, 1024 - 256, number -> number < load.limit);
            double after = residentBytes();
            cleanUp(prefix);
            println(String.format(
                    Locale.ROOT, "PASS: Approximate system memory used : %.2f MB.", Math.max(0, after - before) / 1e6));
            return 0;
        }

        /** The resident memory of all endpoints together, from their metrics. */
        private double residentBytes() throws InterruptedException {
            double bytes = 0;
            for (var endpoint : flags().urls()) bytes += residentBytes(endpoint);
            return bytes;
        }

        private static double residentBytes(URI endpoint) throws InterruptedException {
            try (var client = HttpClient.newHttpClient()) {
                var request =
                        HttpRequest.newBuilder(endpoint.resolve("/metrics")).build();
                return client.send(request, HttpResponse.BodyHandlers.ofString())
                        .body()
                        .lines()
                        .filter(line -> line.startsWith("process_resident_memory_bytes "))
                        .mapToDouble(line -> Double.parseDouble(line.split(" ")[1]))
                        .findFirst()
                        .orElseThrow(() ->
                                CommandException.error(endpoint + "/metrics has no process_resident_memory_bytes"));
            } catch (IOException e) {
                throw CommandException.error("cannot read " + endpoint + "/metrics: " + e.getMessage());
            }
        }
    }
}
