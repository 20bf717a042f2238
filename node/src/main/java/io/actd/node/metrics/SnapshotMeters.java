package io.actd.node.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.nanosToSeconds;

import io.actd.actors.api.SnapshotMetrics;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricFamily;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.identity.MemberIds;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/** The metrics of snapshot transfers between members (spec operations.md §8.2, §8.3). */
final class SnapshotMeters implements SnapshotMetrics {
    private final MetricFamily<CounterDataPoint> sent;
    private final MetricFamily<CounterDataPoint> notSent;
    private final MetricFamily<GaugeDataPoint> sending;
    private final MetricFamily<DistributionDataPoint> sendTime;
    private final MetricFamily<CounterDataPoint> received;
    private final MetricFamily<CounterDataPoint> notReceived;
    private final MetricFamily<GaugeDataPoint> receiving;
    private final MetricFamily<DistributionDataPoint> receiveTime;
    private final DistributionDataPoint readTime;
    private final DistributionDataPoint saveTime;
    private final DistributionDataPoint durableTime;

    SnapshotMeters(MetricRegistry registry) {
        sent = registry.counters("etcd_network_snapshot_send_success", "Snapshots sent to a peer.", "To");
        notSent = registry.counters("etcd_network_snapshot_send_failures", "Snapshots that failed to be sent.", "To");
        sending = registry.gauges("etcd_network_snapshot_send_inflights_total", "Snapshots being sent.", "To");
        sendTime = registry.histograms(
                "etcd_network_snapshot_send_total_duration_seconds",
                "Time to send a snapshot.",
                HistogramBuckets.B4,
                "To");
        received =
                registry.counters("etcd_network_snapshot_receive_success", "Snapshots received from a peer.", "From");
        notReceived = registry.counters(
                "etcd_network_snapshot_receive_failures", "Snapshots that failed to be received.", "From");
        receiving =
                registry.gauges("etcd_network_snapshot_receive_inflights_total", "Snapshots being received.", "From");
        receiveTime = registry.histograms(
                "etcd_network_snapshot_receive_total_duration_seconds",
                "Time to receive a snapshot.",
                HistogramBuckets.B4,
                "From");
        readTime = registry.histogram(
                "etcd_disk_backend_snapshot_duration_seconds",
                "Time to read a snapshot for a peer.",
                HistogramBuckets.B6);
        saveTime = registry.histogram(
                "etcd_snap_db_save_total_duration_seconds", "Time to save a received snapshot.", HistogramBuckets.B4);
        durableTime = registry.histogram(
                "etcd_snap_db_fsync_duration_seconds", "Time to fsync a received snapshot.", HistogramBuckets.B1);
    }

    @Override
    public void onSendStarted(long peer) {
        sending.with(label(peer)).inc();
    }

    @Override
    public void onSendSucceeded(long peer, long nanos) {
        sending.with(label(peer)).dec();
        sent.with(label(peer)).inc();
        sendTime.with(label(peer)).observe(nanosToSeconds(nanos));
        readTime.observe(nanosToSeconds(nanos));
    }

    @Override
    public void onSendFailed(long peer) {
        sending.with(label(peer)).dec();
        notSent.with(label(peer)).inc();
    }

    @Override
    public void onReceiveStarted(long peer) {
        receiving.with(label(peer)).inc();
    }

    @Override
    public void onReceiveSucceeded(long peer, long nanos, long durableNanos) {
        receiving.with(label(peer)).dec();
        received.with(label(peer)).inc();
        receiveTime.with(label(peer)).observe(nanosToSeconds(nanos));
        saveTime.observe(nanosToSeconds(nanos));
        durableTime.observe(nanosToSeconds(durableNanos));
    }

    @Override
    public void onReceiveFailed(long peer) {
        receiving.with(label(peer)).dec();
        notReceived.with(label(peer)).inc();
    }

    private static String label(long peer) {
        return MemberIds.hex(peer);
    }
}
