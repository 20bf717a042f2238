package io.actd.node.metrics;

import io.actd.actors.peer.PeerMetrics;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.persistence.identity.MemberIds;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The metrics of the peer network (spec operations.md §8.3). */
final class PeerMeters extends Meters implements PeerMetrics {

    private final MetricFamily<CounterDataPoint> sentBytes =
            registry.counters("etcd_network_peer_sent_bytes_total", "Bytes sent to a peer.", "To");
    private final MetricFamily<CounterDataPoint> sentFailures = registry.counters(
            "etcd_network_peer_sent_failures_total", "Messages that could not be sent to a peer.", "To");
    private final MetricFamily<CounterDataPoint> receivedBytes =
            registry.counters("etcd_network_peer_received_bytes_total", "Bytes received from a peer.", "From");
    private final MetricFamily<CounterDataPoint> receivedFailures = registry.counters(
            "etcd_network_peer_received_failures_total", "Messages from a peer that were dropped.", "From");
    private final MetricFamily<GaugeDataPoint> reachable =
            registry.gauges("actd_cluster_peer_reachable", "1 if Pekko Cluster reaches this peer.", "To");
    private final Map<Long, String> labels = new ConcurrentHashMap<>();

    PeerMeters(MetricRegistry registry) {
        super(registry);
    }

    @Override
    public void sent(long peer, long bytes) {
        sentBytes.with(label(peer)).inc(bytes);
    }

    @Override
    public void received(long peer, long bytes) {
        receivedBytes.with(label(peer)).inc(bytes);
    }

    @Override
    public void sendFailed(long peer) {
        sentFailures.with(label(peer)).inc();
    }

    @Override
    public void receiveFailed(long peer) {
        receivedFailures.with(label(peer)).inc();
    }

    @Override
    public void reachable(long peer, boolean yes) {
        reachable.with(MemberIds.hex(peer)).set(yes ? 1 : 0);
    }

    @Override
    public void peerRemoved(long peer) {
        reachable.remove(MemberIds.hex(peer));
    }

    /** Returns the label of a peer. All its counters are exported from the first call on. */
    private String label(long peer) {
        return labels.computeIfAbsent(peer, id -> {
            var label = MemberIds.hex(id);
            for (var counters : List.of(sentBytes, sentFailures, receivedBytes, receivedFailures)) counters.with(label);
            return label;
        });
    }
}
