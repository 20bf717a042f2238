package io.actd.protocol;

/**
 * Behaviour that the members of a cluster begin only when all of them know it: a new kind of replicated command, another effect
 * of a known one, a new message between members. So a cluster works while it is upgraded member by member.
 *
 * <p>Each row is one level of the cluster's {@link ServerVersion}. A new one is added at the end; none is moved or removed,
 * because members and logs speak of them by their place. When every member knows a feature, the leader raises the cluster's
 * version through the log, and from that entry on {@code MembershipView.allows} is true, on all members and for good.
 */
public enum Feature {
    /** The log alone says how long a lease lives and how many learners there may be, not the flags of each member. */
    LIMITS_IN_LOG("0.1.0"),
    /** A member whose disk was lost is replaced by one entry, which binds its new id to the new disk. */
    LOST_DISKS_REPLACED("0.1.0"),
    /** Users, roles and permissions. */
    USERS("0.1.0"),
    /** Members tell each other the hashes of their stores, and give theirs to one whose store is corrupt. */
    STORES_COMPARED("0.1.0"),
    /** A leader recognizes a proposal that another member passed on before and says again. */
    PROPOSALS_REPEATED("0.1.0"),
    /** An expiry or a checkpoint names the grant that it is for, and does not affect a later lease with the same ID. */
    LEASE_GRANT_IDS("0.1.0");

    private final String since;

    /** @param since the release that has it first */
    Feature(String since) {
        this.since = since;
    }

    /** From 1 on. */
    @SuppressWarnings("EnumOrdinal") // the order is part of the protocol
    public int level() {
        return ordinal() + 1;
    }

    /** The release that has it first, e.g. {@code 0.1.0}. */
    public String since() {
        return since;
    }

    /** The highest level this build knows. */
    static Feature latest() {
        return values()[values().length - 1];
    }
}
