package io.actd.node.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.nanosToSeconds;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.SnapshotMetrics;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.node.tracing.Tracing;
import io.actd.persistence.identity.MemberIds;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metrics that a member's actors record (spec operations.md §8.1, §8.2, §8.4). */
public final class MemberMeters extends Meters implements MemberMetrics {
    /** The values of the {@code op} label that are exported from startup. */
    private static final List<String> OPS = List.of(
            "Put",
            "DeleteRange",
            "Txn",
            "Compaction",
            "LeaseGrant",
            "LeaseRevoke",
            "LeaseCheckpoint",
            "Alarm",
            "ClusterVersionSet",
            "ClusterMemberAttrSet",
            "DowngradeInfoSet",
            "unknown");

    private static final Logger log = LoggerFactory.getLogger(MemberMeters.class);

    private static final Duration SLOW_FSYNC = Duration.ofSeconds(1);

    private final DistributionDataPoint walFsync =
            registry.histogram("etcd_disk_wal_fsync_duration_seconds", "Latency of WAL fsyncs.", HistogramBuckets.B1);
    private final DistributionDataPoint walWrite =
            registry.histogram("etcd_disk_wal_write_duration_seconds", "Latency of WAL writes.", HistogramBuckets.B1);
    private final GaugeDataPoint walBytes =
            registry.gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the WAL.");
    private final DistributionDataPoint backendCommit = registry.histogram(
            "etcd_disk_backend_commit_duration_seconds", "Latency of backend commits.", HistogramBuckets.B1);
    private final MetricFamily<DistributionDataPoint> apply = registry.histograms(
            "etcd_server_apply_duration_seconds",
            "Time to apply a command.",
            HistogramBuckets.B3,
            "version",
            "op",
            "success");
    private final Map<String, DistributionDataPoint> applied = new HashMap<>();
    private final Map<MemberCounter, CounterDataPoint> counters = new EnumMap<>(MemberCounter.class);
    private final GaugeDataPoint watchers = registry.gauge("etcd_debugging_mvcc_watcher_total", "Active watchers.");
    private final GaugeDataPoint slowWatchers =
            registry.gauge("etcd_debugging_mvcc_slow_watcher_total", "Unsynced watchers.");
    private final GaugeDataPoint watchStreams =
            registry.gauge("etcd_debugging_mvcc_watch_stream_total", "Watch streams.");
    private final DistributionDataPoint compactions = registry.histogram(
            "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
            "Time to delete the revisions of a compaction.",
            HistogramBuckets.doubling(100, 14));
    private final DistributionDataPoint compactionBatches = registry.histogram(
            "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
            "Time for which one batch of a compaction delays flushes.",
            HistogramBuckets.doubling(1, 13));
    private final DistributionDataPoint indexCompactions = registry.histogram(
            "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
            "Time that a compaction spends on the key index.",
            HistogramBuckets.doubling(0.5, 14));
    private final GaugeDataPoint lastCompaction = registry.gauge(
            "etcd_debugging_mvcc_db_compaction_last", "Unix time of the last compaction; 0 if none since the start.");
    private final DistributionDataPoint defrags = registry.histogram(
            "etcd_disk_backend_defrag_duration_seconds", "Time to defragment the store.", HistogramBuckets.B5);
    private final AtomicInteger runningDefrags = new AtomicInteger();
    private final DistributionDataPoint leaseTtls = registry.histogram(
            "etcd_debugging_lease_ttl_total", "TTLs of granted leases, in seconds.", HistogramBuckets.doubling(1, 24));
    private final GaugeDataPoint installing =
            registry.gauge("etcd_server_snapshot_apply_in_progress_total", "1 while a snapshot is installed.");
    private final MetricFamily<DistributionDataPoint> roundTrips = registry.histograms(
            "etcd_network_peer_round_trip_time_seconds",
            "Round-trip time of heartbeats, measured by the leader.",
            HistogramBuckets.B2,
            "To");
    private final MetricFamily<CounterDataPoint> failedPromotions =
            registry.counters("etcd_server_learner_promote_failures", "Failed learner promotions.", "Reason");
    private final SnapshotMeters snapshots = new SnapshotMeters(registry);
    private final Duration slowApply;
    private final @Nullable Tracing tracing;

    /** 0 unless the WAL is being synced. */
    private volatile long fsyncStartNanos;

    /**
     * Registers the metrics that the member's actors report.
     *
     * @param slowApply applies that take longer are counted and logged (spec OP-91)
     * @param tracing null if tracing is disabled
     */
    MemberMeters(MetricRegistry registry, Duration slowApply, @Nullable Tracing tracing) {
        super(registry);
        this.tracing = tracing;
        this.slowApply = slowApply;
        for (var counter : MemberCounter.values()) {
            counters.put(counter, registry.counter(counter.metric, counter.help));
        }
        for (var op : OPS) applied.put(op, apply.with("v3", op, "true"));
        registry.gauge(
                "etcd_disk_defrag_inflight",
                "1 while the store is defragmented.",
                () -> Math.min(1, runningDefrags.get()));
    }

    /** Returns for how long the current sync of the WAL has been running; 0 if there is none. */
    public long pendingFsyncMillis() {
        long start = fsyncStartNanos;
        return start == 0 ? 0 : (System.nanoTime() - start) / 1_000_000;
    }

    @Override
    public void walFsyncStarted() {
        fsyncStartNanos = System.nanoTime();
    }

    @Override
    public void walFsync(long nanos) {
        fsyncStartNanos = 0;
        walFsync.observe(nanosToSeconds(nanos));
        if (nanos <= SLOW_FSYNC.toNanos()) return;
        log.atWarn() // spec OP-95, OP-105
                .addKeyValue("took", Duration.ofNanos(nanos))
                .addKeyValue("expected-duration", SLOW_FSYNC)
                .log("slow fdatasync");
    }

    @Override
    public void walWrite(long nanos) {
        walWrite.observe(nanosToSeconds(nanos));
    }

    @Override
    public void walBytes(long bytes) {
        walBytes.inc((double) bytes);
    }

    @Override
    public void backendCommit(long nanos) {
        backendCommit.observe(nanosToSeconds(nanos));
    }

    @Override
    public void applied(String op, boolean success, long nanos) {
        var usual = success ? applied.get(op) : null;
        (usual != null ? usual : apply.with("v3", op, Boolean.toString(success))).observe(nanosToSeconds(nanos));
        if (nanos > slowApply.toNanos()) logSlow(op, nanos);
    }

    /** Counts and logs a command that took too long to apply (spec OP-91). */
    private void logSlow(String op, long nanos) {
        count(MemberCounter.SLOW_APPLIES, 1);
        log.atWarn()
                .addKeyValue("took", Duration.ofNanos(nanos))
                .addKeyValue("expected-duration", slowApply)
                .addKeyValue("prefix", "")
                .addKeyValue("request", op)
                .log("apply request took too long");
    }

    @Override
    public void installing(boolean underWay) {
        installing.set(underWay ? 1 : 0);
    }

    @Override
    public void count(MemberCounter counter, long amount) {
        Objects.requireNonNull(counters.get(counter)).inc(amount);
    }

    @Override
    public void onEvent(MemberEvent event) {
        if (event instanceof MemberEvent.LeaderChanged(var status) && status.hasLeader()) {
            count(MemberCounter.LEADER_CHANGES, 1);
        }
        if (event instanceof MemberEvent.RecordsRepaired repaired) {
            count(MemberCounter.RECORDS_REPAIRED, repaired.count());
        }
        if (event instanceof MemberEvent.SnapshotInstalled(var wasCorrupt) && wasCorrupt) {
            count(MemberCounter.STORES_REPLACED, 1);
        }
    }

    @Override
    public void slowReadIndex() {
        count(MemberCounter.SLOW_READ_INDEXES, 1);
        log.warn("waiting for ReadIndex response took too long, retrying"); // spec OP-105
    }

    @Override
    public void leaseGranted(long ttlSeconds) {
        count(MemberCounter.LEASES_GRANTED, 1);
        leaseTtls.observe((double) ttlSeconds);
    }

    @Override
    public void applied(long requestId, long index) {
        if (tracing != null) tracing.applied(requestId, index);
    }

    @Override
    public void persisted(long index) {
        if (tracing != null) tracing.persisted(index);
    }

    @Override
    public void committed(long index) {
        if (tracing != null) tracing.committed(index);
    }

    @Override
    public void watchers(int all, int slow, int streams) {
        watchers.set(all);
        slowWatchers.set(slow);
        watchStreams.set(streams);
    }

    @Override
    public void compactedBatch(long records, long nanos) {
        count(MemberCounter.REVISIONS_COMPACTED, records);
        compactionBatches.observe(nanos / 1e6);
    }

    @Override
    public void compacted(long nanos, long indexNanos) {
        lastCompaction.set((double) Instant.now().getEpochSecond());
        indexCompactions.observe(indexNanos / 1e6);
        compactions.observe(nanos / 1e6);
    }

    @Override
    public void timeDefragmentation(Runnable defragmentation) {
        runningDefrags.incrementAndGet();
        try {
            defrags.time(defragmentation);
        } finally {
            runningDefrags.decrementAndGet();
        }
    }

    @Override
    public void roundTrip(long peer, long nanos) {
        roundTrips.with(MemberIds.hex(peer)).observe(nanosToSeconds(nanos));
    }

    @Override
    public void learnerNotPromoted(String reason) {
        failedPromotions.with(reason).inc();
    }

    @Override
    public SnapshotMetrics snapshots() {
        return snapshots;
    }
}
