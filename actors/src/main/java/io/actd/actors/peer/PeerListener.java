package io.actd.actors.peer;

/**
 * Receives the messages of other members, and reports of lost ones. Called on any thread, in order per peer and
 * channel; must not block.
 */
public interface PeerListener {
    /** A message arrived; its cluster, receiver and checksum are right. */
    void onMessage(PeerMessage message);

    /**
     * A message to this peer was certainly lost, or the peer is known to be unreachable. Called at most a few times per
     * second and peer. Messages may be lost without this call.
     */
    void onUnreachable(long peer);

    /** This message never left the process. Messages that were in a socket when a connection broke are not reported. */
    default void onUnsent(PeerMessage message) {}
}
