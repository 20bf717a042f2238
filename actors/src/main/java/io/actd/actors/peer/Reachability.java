package io.actd.actors.peer;

import java.util.List;

/**
 * The peers as Pekko Cluster sees them: a hint for operators, health pages and metrics. It never affects a quorum.
 *
 * @param joined whether this member has joined the Pekko cluster
 * @param peers sorted by member ID, compared as unsigned
 */
public record Reachability(boolean joined, List<Peer> peers) {
    /** The initial value, before this member has joined. */
    public static final Reachability NONE = new Reachability(false, List.of());

    public Reachability {
        peers = List.copyOf(peers);
    }

    /**
     * The status of one peer.
     *
     * @param address the address of its actor system
     * @param state Pekko's member status, or {@code Absent} if the Pekko cluster does not know it
     * @param reachable whether it is in the Pekko cluster and no node reports it as unreachable
     */
    public record Peer(long memberId, String address, String state, boolean reachable) {}

    /** Returns whether that member is known and reachable. */
    public boolean isReachable(long memberId) {
        for (var peer : peers) if (peer.memberId() == memberId) return peer.reachable();
        return false;
    }
}
