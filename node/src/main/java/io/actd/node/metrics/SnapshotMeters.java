package io.actd.node.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.nanosToSeconds;

import io.actd.actors.api.SnapshotMetrics;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.persistence.identity.MemberIds;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/** The metrics of snapshot transfers between members (spec operations.md §8.2, §8.3). */
final class SnapshotMeters extends Meters implements SnapshotMetrics {
    private final MetricFamily<CounterDataPoint> sent =
            registry.counters("etcd_network_snapshot_send_success", "Snapshots sent to a peer.", "To");
    private final MetricFamily<CounterDataPoint> notSent =
            registry.counters("etcd_network_snapshot_send_failures", "Snapshots that failed to be sent.", "To");
    private final MetricFamily<GaugeDataPoint> sending =
            registry.gauges("etcd_network_snapshot_send_inflights_total", "Snapshots being sent.", "To");
    private final MetricFamily<DistributionDataPoint> sendTime = registry.histograms(
            "etcd_network_snapshot_send_total_duration_seconds", "Time to send a snapshot.", HistogramBuckets.B4, "To");
    private final MetricFamily<CounterDataPoint> received =
            registry.counters("etcd_network_snapshot_receive_success", "Snapshots received from a peer.", "From");
    private final MetricFamily<CounterDataPoint> notReceived = registry.counters(
            "etcd_network_snapshot_receive_failures", "Snapshots that failed to be received.", "From");
    private final MetricFamily<GaugeDataPoint> receiving =
            registry.gauges("etcd_network_snapshot_receive_inflights_total", "Snapshots being received.", "From");
    private final MetricFamily<DistributionDataPoint> receiveTime = registry.histograms(
            "etcd_network_snapshot_receive_total_duration_seconds",
            "Time to receive a snapshot.",
            HistogramBuckets.B4,
            "From");
    private final DistributionDataPoint readTime = registry.histogram(
            "etcd_disk_backend_snapshot_duration_seconds", "Time to read a snapshot for a peer.", HistogramBuckets.B6);
    private final DistributionDataPoint saveTime = registry.histogram(
            "etcd_snap_db_save_total_duration_seconds", "Time to save a received snapshot.", HistogramBuckets.B4);
    private final DistributionDataPoint durableTime = registry.histogram(
            "etcd_snap_db_fsync_duration_seconds", "Time to fsync a received snapshot.", HistogramBuckets.B1);

    SnapshotMeters(MetricRegistry registry) {
        super(registry);
    }

    @Override
    public void onSendStarted(long peer) {
        sending.with(MemberIds.hex(peer)).inc();
    }

    @Override
    public void onSendSucceeded(long peer, long nanos) {
        sending.with(MemberIds.hex(peer)).dec();
        sent.with(MemberIds.hex(peer)).inc();
        sendTime.with(MemberIds.hex(peer)).observe(nanosToSeconds(nanos));
        readTime.observe(nanosToSeconds(nanos));
    }

    @Override
    public void onSendFailed(long peer) {
        sending.with(MemberIds.hex(peer)).dec();
        notSent.with(MemberIds.hex(peer)).inc();
    }

    @Override
    public void onReceiveStarted(long peer) {
        receiving.with(MemberIds.hex(peer)).inc();
    }

    @Override
    public void onReceiveSucceeded(long peer, long nanos, long durableNanos) {
        receiving.with(MemberIds.hex(peer)).dec();
        received.with(MemberIds.hex(peer)).inc();
        receiveTime.with(MemberIds.hex(peer)).observe(nanosToSeconds(nanos));
        saveTime.observe(nanosToSeconds(nanos));
        durableTime.observe(nanosToSeconds(durableNanos));
    }

    @Override
    public void onReceiveFailed(long peer) {
        receiving.with(MemberIds.hex(peer)).dec();
        notReceived.with(MemberIds.hex(peer)).inc();
    }
}
