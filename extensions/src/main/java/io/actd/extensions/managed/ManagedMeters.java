package io.actd.extensions.managed;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of managed membership. The gauges are read at each scrape, and are 0 until the member has opened its
 * store.
 */
final class ManagedMeters {
    private final MetricRegistry registry;
    private final MetricFamily<CounterDataPoint> changes;
    private volatile @Nullable MemberApi member;

    ManagedMeters(MetricRegistry registry) {
        this.registry = registry;
        this.changes =
                registry.counters("actd_cluster_changes_total", "Changes of managed membership.", "action", "cause");
        changes.with("demote", "silent"); // an alert must see its first increase
        gauge("actd_cluster_voters_wanted", "Wanted voters; 0 if the membership is manual.", m -> settings(m)
                .getVoters());
        gauge(
                "actd_cluster_paused",
                "Whether managed membership is paused.",
                m -> settings(m).getPaused() ? 1 : 0);
        gauge("actd_cluster_replicas", "Replicas.", m -> replicas(m).count());
        gauge("actd_cluster_replicas_connected", "Replicas that this member is, or is connected to.", m -> replicas(m)
                .filter(id -> id == m.memberId() || m.connections().isConnected(id))
                .count());
    }

    void bind(MemberApi opened) {
        member = opened;
    }

    void count(MembershipEvent event) {
        changes.with(
                        event.getAction().name().toLowerCase(Locale.ROOT),
                        event.getCause().name().toLowerCase(Locale.ROOT))
                .inc();
    }

    private void gauge(String name, String help, ToLongFunction<MemberApi> read) {
        registry.gauge(name, help, () -> {
            var opened = member;
            return opened == null ? 0 : (double) read.applyAsLong(opened);
        });
    }

    private static MembershipSettings settings(MemberApi member) {
        return ManagedTable.of(member).get().getSettings();
    }

    private static Stream<Long> replicas(MemberApi member) {
        return member.state().membership().learners().stream()
                .filter(member.state().members()::isReplica);
    }
}
