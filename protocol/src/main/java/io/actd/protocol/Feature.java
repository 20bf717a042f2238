package io.actd.protocol;

/**
 * Behavior that a cluster enables only when all members support it: a new kind of replicated command, a changed effect
 * of an existing one, or a new peer message. This keeps the cluster working during a rolling upgrade.
 *
 * <p>Each constant is one level of the cluster's {@link ServerVersion}. Add new constants at the end, and never change
 * a level, because peers and logs identify features by it. When every member supports a feature, the leader raises
 * the cluster version through the log. From that entry on, {@code ClusterTable.allows} is permanently true on all
 * members.
 */
public enum Feature {
    /** What etcd has too, which every member supports. */
    ETCD(0, ""),
    /**
     * Everything that actd adds to etcd's commands: times, request IDs, prefix quotas, undo, and puts with a TTL or a
     * sequential key. Entries carry the minimum TTL and the learner limit, a lease records its grant, and an added member
     * is bound to its first disk. Earlier entries, including those of a WAL that etcd wrote, are applied as etcd does.
     * No release has the levels 1 to 6.
     */
    EXTENSIONS(7, "0.1.0"),
    /** The results of writes are kept for longer, so that request IDs are accepted after a clock was set back. */
    CLOCK_CORRECTIONS(8, "0.2.0"),
    /** Requests that are forwarded to the leader, and their responses, travel in batches. */
    BATCHED_FORWARDING(9, "0.2.0"),
    /** Quotas of roles, and limits on the history, leases and request IDs of tenants. The entry that grants a lease identifies its client. */
    TENANT_QUOTAS(10, "0.2.0"),
    /** Stores keep large values in blob files. */
    BLOB_FILES(11, "0.2.0"),
    /** The leader can manage the membership, and demote voters. */
    MANAGED_MEMBERSHIP(12, "0.2.0"),

    /** Members ask each other for their recent metrics and events, and forward leadership transfers. */
    MEMBER_REPORTS(13, "0.2.0");

    private final int level;
    private final String since;

    Feature(int level, String since) {
        this.level = level;
        this.since = since;
    }

    /** This feature's level in {@link ServerVersion}. */
    public int level() {
        return level;
    }

    /** The first release that has this feature, e.g. {@code 0.1.0}. */
    public String since() {
        return since;
    }

    /** The newest feature of this build. */
    static Feature latest() {
        return values()[values().length - 1];
    }
}
