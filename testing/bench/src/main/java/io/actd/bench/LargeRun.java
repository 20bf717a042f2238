package io.actd.bench;

import static com.google.common.base.Preconditions.checkState;

import io.actd.bench.ServerUnderTest.Members;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.FutureTask;

/**
 * Three members under the load of a very large Kubernetes cluster ({@code kubernetes-load/churn.go}), through
 * compactions, the return of a killed follower, and its replacement. All updates go to the first leader.
 */
final class LargeRun {
    /**
     * @param history the number of old revisions for each object, which the compactions keep
     * @param stepSeconds of each step that does not wait for a member
     */
    record Settings(
            StoreSize size,
            double history,
            int updatesPerSecond,
            int compactionSeconds,
            int warmUpSeconds,
            int stepSeconds,
            int downSeconds) {
        int oldRevisions() {
            return (int) (history * size.keys());
        }

        /** Like the API server, a compaction also keeps the updates of the last period. */
        int keptRevisions() {
            return oldRevisions() + updatesPerSecond * compactionSeconds;
        }

        /** The store at its largest, if compactions free their space at once. */
        StoreSize withHistory() {
            int uncompactedSeconds = Math.max(warmUpSeconds + stepSeconds, 2 * compactionSeconds);
            return new StoreSize(
                    size.keys() + oldRevisions() + updatesPerSecond * uncompactedSeconds, size.valueBytes());
        }

        /** Three stores and a snapshot without compression, each with a tenth of overhead and a write-ahead log. */
        long neededDiskBytes() {
            return 4 * (withHistory().dataBytes() * 11 / 10 + 600_000_000);
        }

        String describe() {
            return "%s, %d old revisions, %d updates a second, and a compaction every %d s"
                    .formatted(size.title(), oldRevisions(), updatesPerSecond, compactionSeconds);
        }
    }

    private interface Work {
        void run() throws Exception;
    }

    /** The length of a step, and the follower's peak of anonymous memory during it. */
    private record Step(double seconds, double followerMib) {}

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(100);

    /** The run ends before it fills the disk, which other programs may need. */
    private static final long MIN_FREE_BYTES = 1_000_000_000;

    private final Settings settings;
    private final ServerUnderTest cluster;
    private final StepGenerator generator;
    private final AlternatingRuns.Recorder recorder;
    private final int leader;

    /** The client port of the member that is killed and replaced. */
    private int follower;

    private LargeRun(
            Settings settings, ServerUnderTest cluster, StepGenerator generator, AlternatingRuns.Recorder recorder) {
        this.settings = settings;
        this.cluster = cluster;
        this.generator = generator;
        this.recorder = recorder;
        this.leader = cluster.leaderPort();
        this.follower = chooseFollower();
    }

    static AlternatingRuns.Benchmark benchmark(Settings settings) {
        return (server, cluster, recorder) -> {
            var flags = new ArrayList<>(List.of(settings.withHistory().quotaFlag(), "--log-level=info"));
            flags.addAll(server.flags());
            cluster.start(server.launcher(), flags);
            try (var generator =
                    new StepGenerator(KubernetesBenchmark.startGenerator(cluster, Members.LEADER, "churn", 1))) {
                new LargeRun(settings, cluster, generator, recorder).run(server.launcher());
            }
        };
    }

    static long freeBytes(Path directory) throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }

    private void run(String launcher) throws Exception {
        var size = settings.size;
        measure("fill", () -> generator.execute("fill", size.keys(), size.valueBytes(), settings.oldRevisions()));
        for (int port : cluster.ports(Members.ALL)) generator.execute("watch", cluster.url(port));
        generator.execute("update", settings.updatesPerSecond);
        measureFor("warm-up", settings.warmUpSeconds);
        measureFor("steady", settings.stepSeconds);
        generator.execute("compact", settings.compactionSeconds, settings.keptRevisions());
        var usual = measureFor("compacting", settings.stepSeconds);

        follower = chooseFollower();
        int member = cluster.ports(Members.ALL).indexOf(follower);
        cluster.crash(member);
        measureFor("a follower is down", settings.downSeconds);
        cluster.relaunchWithoutWaiting(member);
        measureCatchUp("the follower returns", usual, this::awaitFollower);
        measureFor("afterwards", settings.stepSeconds);

        cluster.remove(follower);
        follower = cluster.addLearner(List.of(launcher));
        measureCatchUp("a new member joins", usual, () -> {
            awaitFollower();
            cluster.promote(follower);
        });
    }

    /** Returns a member that neither takes the updates nor leads, which differ after an election. */
    private int chooseFollower() {
        var ports = new ArrayList<>(cluster.ports(Members.ALL));
        ports.removeAll(List.of(leader, cluster.leaderPort()));
        return ports.getFirst();
    }

    /** Waits until the follower lacks at most the updates of one second. */
    private void awaitFollower() {
        cluster.awaitStatus(
                follower,
                status -> status.getHeader().getRevision() + settings.updatesPerSecond
                        >= ServerUnderTest.status(leader).getHeader().getRevision());
    }

    /** The follower's process must have just started, because its counters are read since its start. */
    private void measureCatchUp(String name, Step usual, Work work) throws Exception {
        var step = measure(name, work);
        var figures = new LinkedHashMap<String, Double>();
        figures.put("s", step.seconds);
        figures.put("peak anonymous MiB", step.followerMib);
        figures.put("otherwise MiB", usual.followerMib);
        figures.put(
                "snapshots",
                cluster.metric(follower, "etcd_network_snapshot_receive_success")
                        .sum());
        figures.put("written MB", cluster.usage(follower).writtenBytes() / 1e6);
        recorder.add("the member that catches up", name, figures);
    }

    private Step measureFor(String name, int seconds) throws Exception {
        return measure(name, () -> Thread.sleep(Duration.ofSeconds(seconds)));
    }

    private Step measure(String name, Work work) throws Exception {
        generator.execute("report"); // discards what has happened between the steps
        var members = cluster.usage();
        var followerUsage = cluster.isCrashed(follower) ? new ResourceUsage(List.of()) : cluster.usage(follower);
        long startNanos = System.nanoTime();
        var task = new FutureTask<>(() -> {
            work.run();
            return (System.nanoTime() - startNanos) / 1e9;
        });
        Thread.ofPlatform().daemon().start(task);
        long peakMib = 0;
        long followerMib = 0;
        do {
            Thread.sleep(SAMPLE_INTERVAL);
            cluster.checkAlive();
            checkState(freeBytes(cluster.dataDir(leader)) > MIN_FREE_BYTES, "the disk is nearly full");
            peakMib = Math.max(peakMib, members.anonymousMib());
            followerMib = Math.max(followerMib, followerUsage.anonymousMib());
        } while (!task.isDone());
        double seconds = task.get();

        var clients = new LinkedHashMap<String, Double>();
        clients.put("s", seconds);
        clients.putAll(generator.execute("report"));
        recorder.add("clients", name, clients);
        var used = new LinkedHashMap<String, Double>();
        used.put("cores", members.totals().cpuSeconds() / seconds);
        used.put("peak anonymous MiB", (double) peakMib);
        used.put("read from disk MB", members.readBytes() / 1e6);
        used.put("dbSize MB", ServerUnderTest.status(leader).getDbSize() / 1e6);
        used.put("disk MB", ServerUnderTest.bytesBelow(cluster.dataDir(leader)) / 1e6);
        recorder.add("members", name, used);
        return new Step(seconds, (double) followerMib);
    }
}
