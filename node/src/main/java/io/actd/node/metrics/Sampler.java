package io.actd.node.metrics;

import io.actd.actors.maintenance.SpaceMonitor;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.CertificateValidity;
import io.actd.protocol.peer.PeerProto.Resources;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the metrics into a sample of the member's recent history. Not thread-safe. */
final class Sampler implements Runnable {
    private static final Logger log = LoggerFactory.getLogger(Sampler.class);

    /** The peers' samples are fetched after this many, so that they outlive a crash while no console is open. */
    private static final int SAMPLES_PER_FETCH = 3;

    private record Counters(long nanos, long calls, long rejections, long fsyncs, double fsyncSeconds) {}

    private final ApiMeters api;
    private final MemberMeters meters;
    private final MemberApi member;
    private final MemberConfig config;
    private final IntSupplier connections;
    private final Supplier<List<CertificateValidity>> certificates;
    private long samples;
    private Counters previous;
    private long[] previousLatencies = new long[HistogramBuckets.B1.bounds().size() + 1];

    Sampler(
            ApiMeters api,
            MemberMeters meters,
            MemberApi member,
            MemberConfig config,
            IntSupplier connections,
            Supplier<List<CertificateValidity>> certificates) {
        this.api = api;
        this.meters = meters;
        this.member = member;
        this.config = config;
        this.connections = connections;
        this.certificates = certificates;
        this.previous = counters();
    }

    @Override
    public void run() {
        try {
            var resources = resources();
            member.events().history().addSample(sample().setDbSize(resources.getDbSize()), resources);
            if (++samples % SAMPLES_PER_FETCH == 0) member.reports().fetchFromPeers();
        } catch (RuntimeException e) { // it would cancel the timer; the store may just have been replaced or closed
            log.debug("skipped a sample of the metrics", e);
        }
    }

    private Counters counters() {
        return new Counters(
                System.nanoTime(),
                api.calls(),
                api.rejectedCalls(),
                meters.fsyncs().getCount(),
                meters.fsyncs().getSum());
    }

    private MetricSample.Builder sample() {
        var now = counters();
        var latencies = api.latencies();
        var added = new long[latencies.length];
        Arrays.setAll(added, i -> latencies[i] - previousLatencies[i]);
        double seconds = Math.max(1, now.nanos - previous.nanos) / 1e9;
        var jvm = Runtime.getRuntime();
        var sample = MetricSample.newBuilder()
                .setRequestsPerSecond((now.calls - previous.calls) / seconds)
                .setRejectionsPerSecond((now.rejections - previous.rejections) / seconds)
                .setP99Seconds(HistogramBuckets.B1.quantile(0.99, added))
                .setFsyncs(now.fsyncs - previous.fsyncs)
                .setFsyncSeconds(now.fsyncSeconds - previous.fsyncSeconds)
                .setWatchers(meters.watcherCount())
                .setConnections(connections.getAsInt())
                .setHeapBytes(jvm.totalMemory() - jvm.freeMemory());
        previous = now;
        previousLatencies = latencies;
        return sample;
    }

    private Resources resources() {
        var store = member.state().store();
        var heap = member.memory().of(MemoryBudgets.Budget.STATE);
        var resources = Resources.newBuilder()
                .setDbSize(member.state().maintenance().dbSizeBytes())
                .setDbSizeInUse(member.state().maintenance().dbSizeInUseBytes())
                .setDbSizeQuota(Math.max(0, config.quotaBytes()))
                .setStateBytes(heap.usedBytes())
                .setStateLimitBytes(heap.limitBytes())
                .setMaxHeapBytes(Runtime.getRuntime().maxMemory())
                .setDiskReserveBytes(SpaceMonitor.reserveBytes(config))
                .setPendingFsyncMillis(meters.pendingFsyncMillis())
                .setOldRecords(store.recordCount() - store.keyCount())
                .setCompactedRevision(store.compactedRevision())
                .setAutoCompaction(!(config.autoCompaction() instanceof MemberConfig.AutoCompaction.Off))
                .addAllCertificates(certificates.get());
        try {
            var disk = new SystemDisk();
            resources.setDiskFreeBytes(Math.min(disk.usableBytes(config.dataDir()), disk.usableBytes(config.walDir())));
        } catch (IOException e) {
            log.debug("cannot determine the free disk space", e);
        }
        return resources.build();
    }
}
