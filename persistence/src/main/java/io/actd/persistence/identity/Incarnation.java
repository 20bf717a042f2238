package io.actd.persistence.identity;

import java.util.Map;

/**
 * Identifies one incarnation of a cluster: everything it has committed since its first entry. After disaster recovery
 * two incarnations can have the same cluster id, and their logs must never be mixed.
 *
 * @param id 0 if unknown
 * @param sinceMillis when it began by the reporting member's clock, 0 if unknown
 * @param initialDisks the disk id of each initial member, by member id; empty if they were not reported
 * @param origin the id that the cluster had before it first {@linkplain #afterReset discarded its data}; 0 if it never
 *     has
 */
public record Incarnation(long id, long sinceMillis, Map<Long, Long> initialDisks, long origin) {
    /** The incarnation of a member that has none yet, or does not report it. */
    public static final Incarnation UNKNOWN = new Incarnation(0, 0, Map.of());

    public Incarnation {
        initialDisks = Map.copyOf(initialDisks);
    }

    /** Creates the incarnation of a cluster that has never discarded its data. */
    public Incarnation(long id, long sinceMillis, Map<Long, Long> initialDisks) {
        this(id, sinceMillis, initialDisks, 0);
    }

    /**
     * Returns the next incarnation of a cluster that discards its data but keeps its members, as a standby does to be
     * seeded again.
     */
    public Incarnation afterReset(long nextId) {
        return new Incarnation(nextId, sinceMillis, initialDisks, firstId());
    }

    /** Returns whether it began with {@link #afterReset}. */
    public boolean isReset() {
        return origin != 0;
    }

    /** Returns the id that the bootstrap or the recovery has chosen, which a reset does not change. */
    public long firstId() {
        return isReset() ? origin : id;
    }

    /**
     * Returns whether it began with a restore, a conversion or {@code --force-new-cluster}, and so continues older
     * data.
     */
    public boolean isRecovered() {
        return sinceMillis != 0 && initialDisks.isEmpty();
    }

    /**
     * Returns the incarnation of a cluster that has not chosen one, such as a cluster that continues from etcd's data.
     */
    public static Incarnation ofClusterId(long clusterId) {
        return new Incarnation(clusterId, 0, Map.of());
    }

    /**
     * Returns a new incarnation for a member that continues alone after a disaster. Former peers that return still
     * belong to the old one.
     */
    public static Incarnation forced(long random, long nowMillis) {
        return new Incarnation(random == 0 ? 1 : random, nowMillis, Map.of());
    }

    /**
     * Returns the Raft term from which a member continues older data. Clients such as Patroni reject a term below one
     * that they have seen with the same cluster ID. The data does not know of later elections or recoveries, but the
     * clock is ahead of them all, because a cluster holds fewer than one election per millisecond. Members need not
     * agree, because Raft adopts the highest term.
     *
     * @param knownTerm the highest term in the data
     * @param nowMillis since the Unix epoch
     */
    public static long recoveryTerm(long knownTerm, long nowMillis) {
        return Math.max(knownTerm + 1, nowMillis);
    }
}
