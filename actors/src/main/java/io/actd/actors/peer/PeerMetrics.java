package io.actd.actors.peer;

/** Metrics of the messages between members (spec operations.md §8.3). Peers are member ids. Thread-safe and cheap. */
public interface PeerMetrics {
    /** Records nothing. */
    PeerMetrics NONE = new PeerMetrics() {};

    default void sent(long peer, long bytes) {}

    default void received(long peer, long bytes) {}

    /** A message will not arrive: the peer's address is unknown, its queue is full, or the message is too long. */
    default void sendFailed(long peer) {}

    /**
     * A message or handshake was dropped: it was of another cluster, for another member, damaged, or of an unknown type.
     *
     * @param peer the sender; 0 for the handshake of an unknown member
     */
    default void receiveFailed(long peer) {}

    /** This peer became reachable or unreachable. */
    default void reachable(long peer, boolean yes) {}

    /** This member is no peer any more: forget whether it is reachable. */
    default void peerRemoved(long peer) {}
}
