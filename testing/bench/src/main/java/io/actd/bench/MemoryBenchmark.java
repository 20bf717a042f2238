package io.actd.bench;

import static io.actd.bench.Comparison.number;

import com.google.common.math.Quantiles;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.extension.StandbyState;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks that three members and their standby, each in its own cgroup, keep their leader under a
 * {@link KubernetesLoad}, and that their memory, disk space, open files and threads level off.
 */
final class MemoryBenchmark {
    private static final int MEMBERS = 3;
    private static final StoreSize STORE = new StoreSize(10_000, 4096);
    private static final Duration WATCH_LIFETIME = Duration.ofSeconds(2);

    /** @param tolerance the growth from the third to the last quarter that counts as level, as a part of the peak */
    private record Series(String title, Callable<Number> gauge, double tolerance, List<Double> samples) {
        Series(String title, Callable<Number> gauge, double tolerance) {
            this(title, gauge, tolerance, new ArrayList<>());
        }
    }

    private final int minutes;
    private final int limitMib;
    private final int updatesPerSecond;
    private final Duration compactionInterval;
    private final PrintStream out;
    private final List<Series> series = new ArrayList<>();
    private final Set<String> problems = ConcurrentHashMap.newKeySet();
    private final Latencies latencies = new Latencies();

    MemoryBenchmark(int minutes, int limitMib, int updatesPerSecond, Duration compactionInterval, PrintStream out) {
        if (minutes < 4) throw new IllegalArgumentException("--memory needs at least 4 minutes");
        this.minutes = minutes;
        this.limitMib = limitMib;
        this.updatesPerSecond = updatesPerSecond;
        this.compactionInterval = compactionInterval;
        this.out = out;
    }

    /** Prints a sample each minute, and returns whether the check has passed. Throws if a member exits. */
    boolean run(String launcher, List<String> flags, Path workDir) throws Exception {
        out.println("Each member has " + limitMib + " MiB. Their logs are in " + workDir + ".");
        var allFlags = new ArrayList<>(List.of("--log-level=info"));
        allFlags.addAll(flags);
        try (var cluster = new ServerUnderTest("member", MEMBERS, false, workDir);
                var standby = new ServerUnderTest("standby", 1, false, workDir)) {
            start(cluster, launcher, allFlags);
            var pods = new Pods(STORE);
            pods.write(cluster.leaderPort(), 1, failure -> out.println(failure.getMessage()));
            allFlags.addAll(List.of("--standby-of=" + cluster.urls(), "--standby-hash-interval=10m"));
            start(standby, launcher, allFlags);
            int port = cluster.ports(ServerUnderTest.Members.FOLLOWER).getFirst();
            try (var load = new KubernetesLoad(port, pods, latencies, this::report)) {
                load.start(updatesPerSecond, compactionInterval);
                measure(cluster, standby, pods.key(0));
                load.awaitWatch();
            }
        }
        out.println("\n" + latencies.drain().markdown() + "\n" + checkGrowth().markdown());
        out.println(problems.isEmpty() ? "PASSED" : "FAILED: " + String.join("; ", problems));
        return problems.isEmpty();
    }

    private void start(ServerUnderTest cluster, String launcher, List<String> flags)
            throws IOException, InterruptedException {
        var parent = MemoryCgroup.findParent(Path.of("/"));
        var ports = cluster.ports(ServerUnderTest.Members.ALL);
        var cgroups = new ArrayList<MemoryCgroup>();
        for (int port : ports) cgroups.add(parent.createChild("actd-bench-" + port, limitMib));
        cluster.start(index -> cgroups.get(index).command(launcher), flags);
        for (int i = 0; i < ports.size(); i++) {
            var name = cluster.name + " " + (i + 1) + ": ";
            var usage = cluster.usage(ports.get(i));
            var dataDir = cluster.dataDir(ports.get(i));
            series.add(new Series(name + "anonymous MiB", cgroups.get(i)::anonymousMib, 0.01));
            // These vary with the phase of the compactions.
            series.add(new Series(name + "disk MiB", () -> ServerUnderTest.bytesBelow(dataDir) >> 20, 0.1));
            series.add(new Series(name + "open files", usage::openFiles, 0.1));
            series.add(new Series(name + "threads", usage::threads, 0.1));
        }
    }

    private void measure(ServerUnderTest cluster, ServerUnderTest standby, ByteString watchedKey) throws Exception {
        var ports = new ArrayList<>(cluster.ports(ServerUnderTest.Members.ALL));
        ports.add(standby.leaderPort());
        long firstTerm = cluster.term();
        out.println("The samples are the anonymous MiB, disk MiB, open files and threads of each member in turn.");
        for (int minute = 1; minute <= minutes; minute++) {
            watchOnNewConnections(ports, watchedKey, Duration.ofMinutes(1));
            cluster.checkAlive();
            standby.checkAlive();
            for (var each : series) each.samples.add(each.gauge.call().doubleValue());
            var status = ServerUnderTest.standbyStatus(ports.getLast());
            out.printf(
                    "minute %d: %s, lag %d ms, hashes agreed at revision %d, %s%n",
                    minute,
                    series.stream()
                            .map(each -> Math.round(each.samples.getLast()))
                            .toList(),
                    status.getLagMillis(),
                    status.getState().getVerifiedRevision(),
                    latencies.progress());
            if (status.getState().getPhase() != StandbyState.Phase.FOLLOWING) {
                report("the standby has stopped: " + status.getState().getProblem());
            }
            if (cluster.term() != firstTerm) report("there was an election for term " + cluster.term());
        }
    }

    private static void watchOnNewConnections(List<Integer> ports, ByteString key, Duration time)
            throws InterruptedException {
        for (long start = System.nanoTime(); System.nanoTime() - start < time.toNanos(); ) {
            var channels = ports.stream().map(ServerUnderTest::channel).toList();
            channels.forEach(channel -> watch(channel, key));
            Thread.sleep(WATCH_LIFETIME);
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    /** Watches a key on a new stream until the channel is shut down, and discards the events. */
    private static void watch(ManagedChannel channel, ByteString key) {
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                .build());
    }

    private void report(String problem) {
        if (problems.add(problem)) out.println(problem);
    }

    /** Reports what still grows, and returns the median of each quarter. */
    private Table checkGrowth() {
        int quarter = minutes / 4;
        var rows = new ArrayList<List<String>>();
        for (var each : series) {
            var row = new ArrayList<>(List.of(each.title));
            for (int end = minutes - 3 * quarter; end <= minutes; end += quarter) {
                row.add(number(Quantiles.median().compute(each.samples.subList(end - quarter, end))));
            }
            double peak = Collections.max(each.samples);
            row.add(number(peak));
            rows.add(row);
            if (finalGrowth(each.samples) * quarter > each.tolerance * peak) report(each.title + " still grows");
        }
        return new Table(List.of("median", "first quarter", "second", "third", "last", "peak"), rows);
    }

    /**
     * The growth per sample from the third to the last quarter. It compares medians, because the JIT compiler takes
     * much memory for a few seconds at a time.
     */
    static double finalGrowth(List<Double> samples) {
        int quarter = samples.size() / 4;
        double last = Quantiles.median().compute(samples.reversed().subList(0, quarter));
        double third = Quantiles.median().compute(samples.reversed().subList(quarter, 2 * quarter));
        return (last - third) / quarter;
    }
}
