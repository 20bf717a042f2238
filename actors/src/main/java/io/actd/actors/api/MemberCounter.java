package io.actd.actors.api;

/** The counters without labels that the actors increase with {@link MemberMetrics#count} (spec operations.md §8.1, §8.4). */
public enum MemberCounter {
    PROPOSALS_FAILED("etcd_server_proposals_failed_total", "Proposals that failed or timed out."),
    READ_INDEXES_FAILED("etcd_server_read_indexes_failed_total", "ReadIndex requests that failed."),
    LEASES_REVOKED("etcd_debugging_lease_revoked_total", "Leases revoked."),
    LEASES_RENEWED("etcd_debugging_lease_renewed_total", "Leases renewed, seen by the leader."),
    LEASES_EXPIRED("etcd_debugging_server_lease_expired_total", "Leases expired."),
    WATCH_EVENTS_SENT("etcd_debugging_mvcc_events_total", "Watch events sent."),
    LATE_HEARTBEATS("etcd_server_heartbeat_send_failures_total", "Heartbeats that could not be sent in time."),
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
