package io.actd.node.metrics;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.mvcc.OperationCounters;
import io.actd.protocol.ServerVersion;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The state of the member, read at each scrape; 0 until the member is running (spec operations.md §8.1, §8.2, §8.4).
 */
final class MemberGauges {
    private final MetricRegistry registry;
    private final AtomicReference<@Nullable MemberApi> member = new AtomicReference<>();

    MemberGauges(MetricRegistry registry, NodeConfig config) {
        this.registry = registry;
        registry.gauge("etcd_server_quota_backend_bytes", "Backend quota in bytes.")
                .set((double) config.member().quotaBytes());
        registry.info(
                "etcd_server_version",
                "The etcd version that this server is compatible with.",
                "server_version",
                ServerVersion.ETCD);
        var gates =
                registry.gauges("etcd_server_feature_enabled", "Whether the feature gate is enabled.", "name", "stage");
        config.flags().gates().forEach((gate, on) -> gates.with(
                        gate.name(), gate.stage().name())
                .set(on ? 1 : 0));
        registerRaftGauges();
        registerMembershipGauges();
        registerStoreGauges();
    }

    private void registerRaftGauges() {
        registerGauge(
                "etcd_server_has_leader",
                "Whether a leader is known.",
                m -> m.status().hasLeader() ? 1 : 0);
        registerGauge(
                "etcd_server_is_leader",
                "Whether this member is the leader.",
                m -> m.status().isLeader() ? 1 : 0);
        registerGauge("etcd_server_is_learner", "Whether this member is a learner.", m -> m.isLearner() ? 1 : 0);
        registerGauge("etcd_server_proposals_committed_total", "Commit index.", m -> m.status()
                .commitIndex());
        registerGauge("etcd_server_proposals_applied_total", "Applied index.", m -> m.state()
                .appliedIndex());
        registerGauge("etcd_server_proposals_pending", "Proposals waiting for commit.", MemberApi::pendingProposals);
    }

    private void registerMembershipGauges() {
        registerGauge(
                "actd_out_of_service",
                "Whether this member rejects clients because it is corrupt or degraded, installs a large snapshot, or is out of space.",
                m -> m.serviceStatus().isOutOfService() ? 1 : 0);
        registerGauge(
                "actd_store_damaged_records",
                "Damaged records that are not repaired yet, up to 4096.",
                m -> m.state().store().damage().recordCount());
        registerGauge(
                "actd_cluster_voters",
                "Voters.",
                m -> m.state().membership().voters().size());
        registerGauge(
                "actd_cluster_voters_connected",
                "Voters that this member is, or is connected to.",
                m -> connected(m, m.state().membership().voters()));
    }

    private static long connected(MemberApi member, Set<Long> ids) {
        return ids.stream()
                .filter(id -> id == member.memberId() || member.connections().isConnected(id))
                .count();
    }

    private void registerStoreGauges() {
        registerCounter("etcd_mvcc_range_total", "Ranges read.", OperationCounters::ranges);
        registerCounter("etcd_mvcc_put_total", "Puts applied.", OperationCounters::puts);
        registerCounter("etcd_mvcc_delete_total", "Deletions applied.", OperationCounters::deletes);
        registerCounter("etcd_mvcc_txn_total", "Reads and writes of more than one operation.", OperationCounters::txns);
        registerGauge(
                "etcd_debugging_mvcc_total_put_size_in_bytes",
                "Total size of the keys and values put.",
                m -> m.state().store().operations().putBytes());
        registerGauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store on disk.", m -> m.state()
                .maintenance()
                .dbSizeBytes());
        registerGauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "Size of the store that is logically in use.",
                m -> m.state().maintenance().dbSizeInUseBytes());
        registry.gauge("etcd_mvcc_db_open_read_transactions", "Always 0: reads do not open backend transactions.");
        registerGauge("etcd_debugging_mvcc_keys_total", "Live keys.", m -> m.state()
                .store()
                .keyCount());
        registerGauge("etcd_debugging_mvcc_current_revision", "Current revision.", m -> m.state()
                .store()
                .revision());
        registerGauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.", m -> m.state()
                .store()
                .compactedRevision());
        registerGauge("etcd_debugging_auth_revision", "Current auth revision.", m -> m.state()
                .auth()
                .revision());
        registry.gauge("etcd_debugging_mvcc_pending_events_total", "Always 0: pending watch events are not counted.");
        registry.histogram(
                "etcd_snap_fsync_duration_seconds",
                "Always empty: actd writes no snapshot files.",
                HistogramBuckets.B1);
    }

    void bind(MemberApi running) {
        member.set(running);
        registry.info("etcd_server_id", "ID of this member.", "server_id", MemberIds.hex(running.memberId()));
        new StateGauges(registry).register(running);
    }

    private void registerCounter(String name, String help, ToLongFunction<OperationCounters> count) {
        registry.counter(
                name, help, fromMember(m -> count.applyAsLong(m.state().store().operations())));
    }

    private void registerGauge(String name, String help, ToLongFunction<MemberApi> read) {
        registry.gauge(name, help, fromMember(read));
    }

    private DoubleSupplier fromMember(ToLongFunction<MemberApi> read) {
        return () -> {
            var running = member.get();
            return running == null ? 0 : (double) read.applyAsLong(running);
        };
    }
}
