package io.actd.persistence.identity;

import io.actd.persistence.state.MemberIds;
import java.util.Map;
import java.util.TreeMap;

/**
 * Names the history of a cluster: all that it has agreed on since its first entry. After a disaster two histories may have the
 * same cluster id; their logs must never mix.
 *
 * @param id 0 if unknown: a member of a version that does not tell it
 * @param sinceMillis when it began by the clock of the member that tells it, 0 if unknown
 * @param initialDisks the disk of each founding member by member id; empty if they did not tell
 */
public record Incarnation(long id, long sinceMillis, Map<Long, Long> initialDisks) {
    public static final Incarnation UNKNOWN = new Incarnation(0, 0, Map.of());

    public Incarnation {
        initialDisks = Map.copyOf(initialDisks);
    }

    /** The history of a new cluster: each founder computes the same id. */
    public static Incarnation bootstrapped(Map<Long, Long> initialDisks, long nowMillis) {
        return new Incarnation(MemberIds.cluster(new TreeMap<>(initialDisks).values()), nowMillis, initialDisks);
    }

    /** The history of a cluster whose founders did not know histories yet. */
    public static Incarnation legacy(long clusterId) {
        return new Incarnation(clusterId, 0, Map.of());
    }

    /**
     * The new history of a member that goes on alone after a disaster. The others, should they come back, belong to the old one.
     */
    public static Incarnation forced(long random, long nowMillis) {
        return new Incarnation(random == 0 ? 1 : random, nowMillis, Map.of());
    }
}
