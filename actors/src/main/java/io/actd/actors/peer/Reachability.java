package io.actd.actors.peer;

import java.util.List;

/**
 * The other members as Pekko Cluster sees them: a hint for people, health pages and metrics. It never counts for a
 * quorum.
 *
 * @param joined this member takes part in the Pekko cluster
 * @param peers the other members, in the order of their ids as unsigned numbers
 */
public record Reachability(boolean joined, List<Peer> peers) {
    /** Before anything is known. */
    public static final Reachability NONE = new Reachability(false, List.of());

    public Reachability {
        peers = List.copyOf(peers);
    }

    /**
     * Another member.
     *
     * @param address address of its actor system
     * @param state Pekko's name of its state, {@code Absent} if the Pekko cluster does not know it
     * @param reachable it is part of the Pekko cluster, and no node reports it as unreachable
     */
    public record Peer(long memberId, String address, String state, boolean reachable) {}

    /** Whether that member is seen and reachable. */
    public boolean isReachable(long memberId) {
        for (var peer : peers) if (peer.memberId() == memberId) return peer.reachable();
        return false;
    }
}
