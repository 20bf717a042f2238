package io.actd.node.metrics;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.metrics.HistogramBuckets;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.OperationCounters.Count;
import io.actd.protocol.ServerVersion;

/** The state of a running member, read at each scrape (spec operations.md §8.1, §8.2, §8.4). */
record MemberGauges(MetricRegistry registry, MemberApi member) {
    void register(NodeConfig config) {
        registry.info("etcd_server_id", "ID of this member.", "server_id", MemberIds.hex(member.memberId()));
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
        registry.gauge(
                "etcd_server_has_leader",
                "Whether a leader is known.",
                () -> member.status().hasLeader() ? 1 : 0);
        registry.gauge(
                "etcd_server_is_leader",
                "Whether this member is the leader.",
                () -> member.status().isLeader() ? 1 : 0);
        registry.gauge("etcd_server_is_learner", "Whether this member is a learner.", () -> member.isLearner() ? 1 : 0);
        registry.gauge("etcd_server_proposals_committed_total", "Commit index.", () -> member.status()
                .commitIndex());
        registry.gauge("etcd_server_proposals_applied_total", "Applied index.", () -> member.state()
                .appliedIndex());
        registry.gauge("etcd_server_proposals_pending", "Proposals waiting for commit.", member::pendingProposals);
    }

    private void registerMembershipGauges() {
        registry.gauge(
                "actd_out_of_service",
                "Whether this member is not ready because it is corrupt or degraded,"
                        + " installs a large snapshot, or is out of space.",
                () -> member.serviceStatus().fitness().whyNotReady() != null ? 1 : 0);
        registry.gauge(
                "actd_store_damaged_records",
                "Damaged records that are not repaired yet, up to 4096.",
                () -> store().damage().recordCount());
        registry.gauge(
                "actd_cluster_voters",
                "Voters.",
                () -> member.state().membership().voters().size());
        registry.gauge(
                "actd_cluster_voters_connected",
                "Voters that this member is, or is connected to.",
                this::connectedVoters);
    }

    private long connectedVoters() {
        return member.state().membership().voters().stream()
                .filter(id -> id == member.memberId() || member.connections().isConnected(id))
                .count();
    }

    private void registerStoreGauges() {
        registerCounter("etcd_mvcc_range_total", "Ranges read.", Count.RANGES);
        registerCounter("etcd_mvcc_put_total", "Puts applied.", Count.PUTS);
        registerCounter("etcd_mvcc_delete_total", "Deletions applied.", Count.DELETES);
        registerCounter("etcd_mvcc_txn_total", "Reads and writes of more than one operation.", Count.TXNS);
        registry.gauge(
                "etcd_debugging_mvcc_total_put_size_in_bytes",
                "Total size of the keys and values put.",
                () -> store().operations().get(Count.PUT_BYTES));
        registry.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store before compression.", () -> member.state()
                .maintenance()
                .dbSizeBytes());
        registry.gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "Size of the store that is logically in use.",
                () -> member.state().maintenance().dbSizeInUseBytes());
        registry.gauge("etcd_mvcc_db_open_read_transactions", "Always 0: reads do not open backend transactions.");
        registry.gauge("etcd_debugging_mvcc_keys_total", "Live keys.", () -> store().keyCount());
        registry.gauge("etcd_debugging_mvcc_current_revision", "Current revision.", () -> store().revision());
        registry.gauge(
                "etcd_debugging_mvcc_compact_revision",
                "Revision of the last compaction.",
                () -> store().compactedRevision());
        registry.gauge("etcd_debugging_auth_revision", "Current auth revision.", () -> member.state()
                .auth()
                .revision());
        registry.gauge("etcd_debugging_mvcc_pending_events_total", "Always 0: pending watch events are not counted.");
        registry.histogram(
                "etcd_snap_fsync_duration_seconds",
                "Always empty: actd writes no snapshot files.",
                HistogramBuckets.B1);
    }

    private void registerCounter(String name, String help, Count count) {
        registry.counter(name, help, () -> store().operations().get(count));
    }

    /** Returns the current store. A snapshot replaces the store, so each scrape asks for it again. */
    private MvccStore store() {
        return member.state().store();
    }
}
