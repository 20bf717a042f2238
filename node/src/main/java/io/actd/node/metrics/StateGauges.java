package io.actd.node.metrics;

import static io.actd.persistence.identity.MemberIds.hex;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.api.AlarmType;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The metrics whose series follow the state of a running member, read at each scrape (spec operations.md §8.1, §8.3,
 * §8.4).
 */
record StateGauges(MetricRegistry registry) {
    void register(MemberApi member) {
        indicator(
                "etcd_cluster_version", "Version of the cluster.", List.of("cluster_version"), () -> Stream.ofNullable(
                                member.state().members().clusterVersion())
                        .map(full -> List.of(full.substring(0, full.lastIndexOf('.')))));
        indicator(
                "etcd_debugging_server_alarms",
                "Whether the alarm is active (1) or cleared (0).",
                List.of("server_id", "alarm_type"),
                () -> member.state().alarms().active(AlarmType.NONE).stream()
                        .map(alarm -> List.of(
                                hex(alarm.getMemberID()), alarm.getAlarm().name())));
        registerPeers(member);
        registerMemory(member.memory());
    }

    /** Reports 1 for the current label values, and 0 for those of earlier scrapes. */
    private void indicator(String name, String help, List<String> labels, Supplier<Stream<List<String>>> current) {
        Set<List<String>> seen = ConcurrentHashMap.newKeySet();
        registry.gauges(name, help, labels, series -> {
            var now = current.get().limit(MetricFamily.MAX_SERIES).collect(Collectors.toSet());
            if (seen.size() > MetricFamily.MAX_SERIES) seen.retainAll(now); // clients choose the member IDs of alarms
            seen.addAll(now);
            for (var values : Set.copyOf(seen)) {
                series.call(now.contains(values) ? 1 : 0, values.toArray(String[]::new));
            }
        });
    }

    /**
     * Registers the metrics of known, active and disconnected peers. Removed members report 0. As in etcd, a member is
     * one of its own known peers.
     */
    private void registerPeers(MemberApi member) {
        var labels = List.of("Local", "Remote");
        var local = hex(member.memberId());
        LongPredicate isMember = id -> member.state().members().find(id) != null;
        Set<Long> seen = ConcurrentHashMap.newKeySet();
        Supplier<Set<Long>> peers = () -> {
            for (var other : member.state().members().all()) {
                if (other.getID() != member.memberId()) seen.add(other.getID());
            }
            return seen;
        };
        registry.gauges("etcd_network_known_peers", "Whether the peer is a member of the cluster.", labels, series -> {
            series.call(1, local, local);
            for (long id : peers.get()) series.call(isMember.test(id) ? 1 : 0, local, hex(id));
        });
        registry.gauges("etcd_network_active_peers", "Whether the peer is connected.", labels, series -> {
            for (long id : peers.get()) {
                series.call(isMember.test(id) && member.connections().isConnected(id) ? 1 : 0, local, hex(id));
            }
        });
        registry.counters("etcd_network_disconnected_peers_total", "Disconnections of the peer.", labels, series -> {
            for (long id : peers.get()) {
                series.call((double) member.connections().disconnects(id), local, hex(id));
            }
        });
    }

    /** Registers the usage and the limit of each memory budget. */
    void registerMemory(MemoryBudgets memory) {
        var labels = List.of("holder");
        registry.gauges("actd_memory_held_bytes", "Bytes currently charged to the memory budget.", labels, series -> {
            for (var budget : Budget.values()) {
                series.call((double) memory.of(budget).usedBytes(), budget.label());
            }
        });
        registry.gauges("actd_memory_limit_bytes", "Limit of the memory budget in bytes.", labels, series -> {
            for (var budget : Budget.values()) {
                series.call((double) memory.of(budget).limitBytes(), budget.label());
            }
        });
    }
}
