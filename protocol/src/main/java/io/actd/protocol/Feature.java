package io.actd.protocol;

/**
 * Behavior that a cluster enables only when all members support it: a new kind of replicated command, a changed effect
 * of an existing one, or a new peer message. This keeps the cluster working during a rolling upgrade.
 *
 * <p>Each constant is one level of the cluster's {@link ServerVersion}. Add new constants at the end and never move or
 * remove one, because peers and logs identify them by position. When every member supports a feature, the leader raises
 * the cluster version through the log. From that entry on, {@code MembershipView.allows} is permanently true on all
 * members.
 */
public enum Feature {
    /** Lease TTLs and the learner limit come from the log entry, not from each member's flags. */
    LIMITS_IN_LOG("0.1.0"),
    /** A member whose disk was lost is replaced by one entry, which binds its new id to the new disk. */
    LOST_DISKS_REPLACED("0.1.0"),
    /** Users, roles and permissions. */
    USERS("0.1.0"),
    /** Members compare store hashes and send a snapshot to a member whose store is corrupt. */
    STORES_COMPARED("0.1.0"),
    /** The leader deduplicates proposals that a follower resends. */
    PROPOSALS_REPEATED("0.1.0"),
    /** An expiry or a checkpoint identifies its grant, so it does not affect a later lease with the same ID. */
    LEASE_GRANT_IDS("0.1.0"),
    /** Commands carry their time. Request IDs, prefix quotas, undo, status queries between members, and puts with a TTL or a sequential key. */
    EXTENSIONS("0.1.0"),
    /** The results of writes are kept for longer, so that request IDs are accepted after a clock was set back. */
    CLOCK_CORRECTIONS("0.1.1");

    private final String since;

    Feature(String since) {
        this.since = since;
    }

    /** This feature's level in {@link ServerVersion}, starting at 1. */
    @SuppressWarnings("EnumOrdinal") // the order is part of the protocol
    public int level() {
        return ordinal() + 1;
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
