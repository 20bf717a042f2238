package io.actd.actors.api;

/** The counters without labels, which {@link MemberMetrics#count} increases (spec operations.md §8.1, §8.4). */
public enum MemberCounter {
    PROPOSALS_FAILED("etcd_server_proposals_failed_total", "Proposals that failed or timed out."),
    READ_INDEXES_FAILED("etcd_server_read_indexes_failed_total", "ReadIndex requests that failed."),
    LEASES_REVOKED("etcd_debugging_lease_revoked_total", "Leases revoked."),
    LEASES_RENEWED("etcd_debugging_lease_renewed_total", "Leases renewed, seen by the leader."),
    LEASES_EXPIRED("etcd_debugging_server_lease_expired_total", "Leases expired."),
    WATCH_EVENTS_SENT("etcd_debugging_mvcc_events_total", "Watch events sent."),
    LATE_HEARTBEATS("etcd_server_heartbeat_send_failures_total", "Heartbeats that could not be sent in time."),
    LEADER_CHANGES("etcd_server_leader_changes_seen_total", "Leader changes seen."),
    SLOW_READ_INDEXES("etcd_server_slow_read_indexes_total", "ReadIndex requests that were retried."),
    LEASES_GRANTED("etcd_debugging_lease_granted_total", "Leases granted."),
    REVISIONS_COMPACTED("etcd_debugging_mvcc_db_compaction_keys_total", "Revisions removed by compactions."),
    RECORDS_REPAIRED("actd_store_repaired_records_total", "Damaged records that were fetched from a peer."),
    STORES_REPLACED("actd_store_replacements_total", "Corrupt stores that a snapshot has replaced."),
    SLOW_APPLIES("etcd_server_slow_apply_total", "Applies that took too long."),
    LEARNERS_PROMOTED("etcd_server_learner_promote_successes", "Learners promoted.");

    /** The name in {@code /metrics}. */
    public final String metric;

    /** The description in {@code /metrics}. */
    public final String help;

    MemberCounter(String metric, String help) {
        this.metric = metric;
        this.help = help;
    }
}
