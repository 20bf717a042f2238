package io.actd.node.metrics;

import io.actd.actors.member.MemberApi;
import io.actd.persistence.state.MemberIds;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.util.HashSet;
import java.util.Set;

/** The known and the connected peers, read at each scrape (spec operations.md §8.3). */
final class PeerGauges {
    private final MetricFamily<GaugeDataPoint> active;
    private final MetricFamily<GaugeDataPoint> known;
    private final MetricFamily<CounterDataPoint> disconnects;
    private final Set<Long> exported = new HashSet<>();

    PeerGauges(MetricRegistry registry) {
        active = registry.gauges("etcd_network_active_peers", "Whether the peer is connected.", "Local", "Remote");
        disconnects = registry.counters(
                "etcd_network_disconnected_peers_total", "Disconnections of the peer.", "Local", "Remote");
        known = registry.gauges(
                "etcd_network_known_peers", "Whether the peer is a member of the cluster.", "Local", "Remote");
    }

    /** Removed members report 0. As in etcd, a member is one of its own known peers. */
    synchronized void update(MemberApi member) {
        var local = MemberIds.hex(member.memberId());
        known.with(local, local).set(1);
        var now = new HashSet<Long>();
        for (var other : member.state().members().all()) {
            if (other.getID() != member.memberId()) now.add(other.getID());
        }
        exported.addAll(now);
        for (long peer : exported) {
            var remote = MemberIds.hex(peer);
            known.with(local, remote).set(now.contains(peer) ? 1 : 0);
            var disconnectCount = disconnects.with(local, remote);
            disconnectCount.inc(Math.max(0, member.connections().disconnects(peer) - disconnectCount.getLongValue()));
            boolean connected = now.contains(peer) && member.connections().isConnected(peer);
            active.with(local, remote).set(connected ? 1 : 0);
        }
    }
}
