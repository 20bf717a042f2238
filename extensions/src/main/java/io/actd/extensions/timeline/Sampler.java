package io.actd.extensions.timeline;

import io.actd.extensions.api.NodeStatus;
import io.actd.extensions.api.OpenedMember;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.Resources;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the member's metrics at regular intervals, and adds a sample for the console's charts to its history. Not
 * thread-safe.
 */
final class Sampler {
    private static final Logger log = LoggerFactory.getLogger(Sampler.class);
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(10);

    /** Tests shorten the interval with this setting of the actor system. */
    private static final String INTERVAL_SETTING = "actd.sample-interval";

    /**
     * The peers' samples are fetched after this many samples, so that they outlive a crash while no console is open.
     */
    private static final int SAMPLES_PER_FETCH = 3;

    /** These unary methods do not count as requests, because they wait by design or only observe the cluster. */
    private static final Set<String> UNCOUNTED =
            Set.of("Lock", "Campaign", "ClusterStatus", "Diagnose", "ClientActivity", "ReadLog");

    private record Totals(
            long nanos, double calls, double rejections, Latencies latencies, long fsyncs, double fsyncSeconds) {}

    private final Timeline timeline;
    private final OpenedMember opened;
    private final MetricRegistry metrics;
    private final Environment environment;
    private long samples;
    private Totals previous;

    Sampler(Timeline timeline, OpenedMember opened, MetricRegistry metrics, Environment environment) {
        this.timeline = timeline;
        this.opened = opened;
        this.metrics = metrics;
        this.environment = environment;
        this.previous = totals();
    }

    /** Takes samples until the member shuts down. */
    void start() {
        var system = opened.system();
        var settings = system.settings().config();
        var interval = settings.hasPath(INTERVAL_SETTING) ? settings.getDuration(INTERVAL_SETTING) : DEFAULT_INTERVAL;
        var blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        var timer =
                system.scheduler().scheduleWithFixedDelay(interval.dividedBy(10), interval, this::addSample, blocking);
        CoordinatedShutdown.get(system).addTask(CoordinatedShutdown.PhaseServiceStop(), "sampler", () -> {
            timer.cancel();
            return CompletableFuture.completedFuture(Done.getInstance());
        });
    }

    private void addSample() {
        try {
            var node = opened.nodeStatus().get();
            var resources = resources(node);
            var sample = sample().setConnections(node.connections()).setDbSize(resources.getDbSize());
            timeline.history().addSample(sample, resources);
            if (++samples % SAMPLES_PER_FETCH == 0) timeline.reports().fetchFromPeers();
        } catch (RuntimeException e) {
            // The store may just have been replaced or closed. An exception would cancel the timer.
            log.debug("skipped a sample of the metrics", e);
        }
    }

    private Totals totals() {
        double calls = metrics.read("grpc_server_started_total", CounterDataPointSnapshot.class)
                .filter(series -> "unary".equals(series.getLabels().get("grpc_type"))
                        && !UNCOUNTED.contains(series.getLabels().get("grpc_method")))
                .mapToDouble(CounterDataPointSnapshot::getValue)
                .sum();
        double rejections = metrics.read("actd_requests_rejected_total", CounterDataPointSnapshot.class)
                .mapToDouble(CounterDataPointSnapshot::getValue)
                .sum();
        var latencies = Latencies.of(histogram("etcd_server_request_duration_seconds"));
        var fsyncs = histogram("etcd_disk_wal_fsync_duration_seconds");
        return new Totals(
                environment.clock().nanoTime(),
                calls,
                rejections,
                latencies,
                fsyncs.stream().mapToLong(HistogramDataPointSnapshot::getCount).sum(),
                fsyncs.stream().mapToDouble(HistogramDataPointSnapshot::getSum).sum());
    }

    private List<HistogramDataPointSnapshot> histogram(String name) {
        return metrics.read(name, HistogramDataPointSnapshot.class).toList();
    }

    private MetricSample.Builder sample() {
        var before = previous;
        var now = totals();
        previous = now;
        var latencies = now.latencies.minus(before.latencies);
        double seconds = Math.max(1, now.nanos - before.nanos) / 1e9;
        double watchers = metrics.read("etcd_debugging_mvcc_watcher_total", GaugeDataPointSnapshot.class)
                .mapToDouble(GaugeDataPointSnapshot::getValue)
                .sum();
        var jvm = Runtime.getRuntime();
        return MetricSample.newBuilder()
                .setRequestsPerSecond((now.calls - before.calls) / seconds)
                .setRejectionsPerSecond((now.rejections - before.rejections) / seconds)
                .setP99Seconds(latencies.quantile(0.99))
                .setFsyncs(now.fsyncs - before.fsyncs)
                .setFsyncSeconds(now.fsyncSeconds - before.fsyncSeconds)
                .setWatchers((long) watchers)
                .setHeapBytes(jvm.totalMemory() - jvm.freeMemory());
    }

    private Resources resources(NodeStatus node) {
        var member = opened.api();
        var store = member.state().store();
        var heap = member.memory().of(MemoryBudgets.Budget.STATE);
        var resources = Resources.newBuilder()
                .setDbSize(member.state().maintenance().dbSizeBytes())
                .setDbSizeInUse(member.state().maintenance().dbSizeInUseBytes())
                .setDbSizeQuota(Math.max(0, opened.quotaBytes()))
                .setStateBytes(heap.usedBytes())
                .setStateLimitBytes(heap.limitBytes())
                .setMaxHeapBytes(Runtime.getRuntime().maxMemory())
                .setPendingFsyncMillis(node.pendingFsyncMillis())
                .setOldRecords(store.space().recordCount() - store.keyCount())
                .setDamagedRecords(store.damage().recordCount())
                .setLostRecords(store.damage().lostCount())
                .setCompactedRevision(store.compactedRevision())
                .setAutoCompaction(opened.compactsAutomatically())
                .addAllCertificates(node.certificates())
                .addAllKeyFileErrors(node.keyFileErrors());
        try {
            var disk = environment.disk();
            resources.setDiskFreeBytes(Math.min(disk.usableBytes(opened.dataDir()), disk.usableBytes(opened.walDir())));
            resources.setDiskReserveBytes(opened.diskReserveBytes(environment));
        } catch (IOException | UncheckedIOException e) {
            log.debug("cannot determine the free disk space", e);
        }
        return resources.build();
    }
}
