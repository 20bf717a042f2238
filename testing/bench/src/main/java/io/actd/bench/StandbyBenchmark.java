package io.actd.bench;

import static io.actd.bench.Comparison.number;

import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * How fast a standby follows etcd, and for how long its takeover pauses the writes.
 *
 * @param members of the standby; in {@link #follow} also of the source and of the mirror
 */
record StandbyBenchmark(String actd, String etcd, int members, Path workDir) {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final int WARM_UP_PUTS = 100;
    private static final ClosedLoop PEAK = new ClosedLoop(500);

    /** Puts as fast as the source can, first with a standby and then with a mirror. */
    Table follow(int warmUpSeconds, int seconds) throws Exception {
        double written;
        double applied;
        double lagSeconds;
        try (var source = startEtcd(members);
                var standby = startStandby(source)) {
            PEAK.run(source, warmUpSeconds);
            long first = awaitCopy(source, standby);
            long startNanos = System.nanoTime();
            PEAK.run(source, seconds);
            double loadSeconds = secondsSince(startNanos);
            long revisions = awaitCopy(source, standby) - first;
            lagSeconds = secondsSince(startNanos) - loadSeconds;
            written = revisions / loadSeconds;
            applied = revisions / (loadSeconds + lagSeconds);
        }
        double mirrored = mirrorRate(seconds);
        return Table.of(
                List.of(
                        "members",
                        "source, revisions/s",
                        "standby, revisions/s",
                        "its lag at the end, s",
                        "make-mirror, revisions/s",
                        "ratio",
                        "measured"),
                List.of(
                        "" + members,
                        number(written),
                        number(applied),
                        number(lagSeconds),
                        number(mirrored),
                        number(applied / mirrored),
                        seconds + " s"));
    }

    private double mirrorRate(int seconds) throws Exception {
        try (var source = startEtcd(members);
                var target = startEtcd(members)) {
            long empty = revision(target);
            var mirror = Commands.start(
                    etcd + "ctl", "--endpoints=" + source.urls(), "make-mirror", target.url(target.leaderPort()));
            try {
                awaitRevision(target, empty + 1);
                long first = revision(target);
                long startNanos = System.nanoTime();
                PEAK.run(source, seconds);
                return (revision(target) - first) / secondsSince(startNanos);
            } finally {
                mirror.destroyForcibly();
            }
        }
    }

    /** Moves a store of this size to actd in both ways. */
    Table takeover(StoreSize size) throws Exception {
        double takeover;
        try (var source = filled(3, size);
                var standby = startStandby(source)) {
            takeover = pauseOfTakeover(standby);
        }
        // On separate hosts all members import at the same time, so one member gives the time of a cluster.
        try (var source = filled(1, size);
                var imported = new ServerUnderTest("actd", 1, false, workDir)) {
            var from = source.dataDir(source.leaderPort());
            long startNanos = System.nanoTime();
            source.process(0).terminate();
            Commands.run(
                    "env",
                    "ACTD_NO_REBUILD=1",
                    actd + "utl",
                    "import",
                    from,
                    "--data-dir",
                    imported.dataDir(imported.ports(ServerUnderTest.Members.ALL).getFirst()));
            imported.start(actd, List.of());
            double offline = secondsSince(startNanos);
            return Table.of(
                    List.of("store", "takeover, ms", "stop, import and start, ms", "ratio", "measured"),
                    List.of(
                            size.title(),
                            number(1000 * takeover),
                            number(1000 * offline),
                            String.format(Locale.ROOT, "%.3f", takeover / offline),
                            "standby of " + members));
        }
    }

    /** Returns the longest time between two Puts of a client that has moved to the standby, in seconds. */
    private static double pauseOfTakeover(ServerUnderTest standby) {
        int port = standby.leaderPort();
        var channel = ServerUnderTest.channel(port);
        try {
            for (int i = 0; i < WARM_UP_PUTS; i++) {
                ServerUnderTest.call(channel, KVGrpc.getPutMethod(), Workloads.HOT_PUT);
            }
            var promote =
                    StandbyChangeRequest.newBuilder().setAction(Action.PROMOTE).build();
            var command = CompletableFuture.supplyAsync(
                    () -> ServerUnderTest.call(port, ExtensionGrpc.getStandbyChangeMethod(), promote));
            double longest = 0;
            while (!command.isDone()) {
                long startNanos = System.nanoTime();
                ServerUnderTest.call(channel, KVGrpc.getPutMethod(), Workloads.HOT_PUT);
                longest = Math.max(longest, secondsSince(startNanos));
            }
            command.join().getNotesList().forEach(System.err::println);
            return longest;
        } finally {
            channel.shutdownNow();
        }
    }

    private ServerUnderTest startEtcd(int size) throws IOException, InterruptedException {
        return new ServerUnderTest("etcd", size, false, workDir).start(etcd, List.of());
    }

    private ServerUnderTest filled(int count, StoreSize size) throws Exception {
        var source = startEtcd(count);
        new Pods(size).write(source.leaderPort(), 1, failure -> System.err.println(failure.getMessage()));
        return source;
    }

    private ServerUnderTest startStandby(ServerUnderTest source) throws IOException, InterruptedException {
        return new ServerUnderTest("standby", members, false, workDir)
                .start(actd, List.of("--standby-of=" + source.urls(), "--standby-forward-writes"));
    }

    private static long awaitCopy(ServerUnderTest source, ServerUnderTest standby) {
        return awaitRevision(standby, revision(source));
    }

    private static long awaitRevision(ServerUnderTest cluster, long wanted) {
        return Polling.await(
                "revision " + wanted, ServerUnderTest.TIMEOUT, POLL_INTERVAL, () -> Optional.of(revision(cluster))
                        .filter(reached -> reached >= wanted));
    }

    private static long revision(ServerUnderTest cluster) {
        return ServerUnderTest.status(cluster.leaderPort()).getHeader().getRevision();
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
