package io.actd.actors.peer;

/** Metrics of peer traffic (spec operations.md §8.3). Peers are identified by member ID. Thread-safe and cheap. */
public interface PeerMetrics {

    /** Counts a message of this encoded size that was written to the socket. */
    default void sent(long peer, long bytes) {}

    /** Counts a decoded message of this encoded size. */
    default void received(long peer, long bytes) {}

    /**
     * Counts a message that will not arrive: the peer is unknown or unreachable, its queue is full, or the message is
     * too large.
     */
    default void sendFailed(long peer) {}

    /**
     * Counts a dropped message or handshake: from another cluster, for another member, corrupt, or of an unknown type.
     *
     * @param peer the sender; 0 for the handshake of an unknown member
     */
    default void receiveFailed(long peer) {}

    /** Records that this peer became reachable or unreachable. */
    default void reachable(long peer, boolean yes) {}

    /** Forgets the reachability of a member that is no longer a peer. */
    default void peerRemoved(long peer) {}
}
