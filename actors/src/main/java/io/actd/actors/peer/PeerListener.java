package io.actd.actors.peer;

import org.apache.pekko.actor.typed.ActorRef;

/**
 * Receives messages from peers, and reports of lost messages. Called on any thread, in order per peer and channel; must
 * not block.
 */
public interface PeerListener {
    /** Called for each inbound message, after its cluster, receiver and checksum were verified. */
    void onMessage(PeerMessage message);

    /**
     * Called when a message to this peer may have been lost, or the peer is unreachable; at most a few times per second
     * and peer. Messages may also be lost without this call.
     */
    void onUnreachable(long peer);

    /**
     * Called when the process of this peer has closed all connections, and its address has stopped accepting new ones.
     */
    default void onDown(long peer) {}

    /**
     * Called for a message that never left the process. Messages that were in a socket when it broke are not reported.
     */
    default void onUnsent(PeerMessage message) {}

    /** Called when Pekko Cluster's view of the peers has changed. */
    default void onReachability(Reachability reachability) {}

    /** Returns whether this ID belonged to a member that was permanently removed. Its new connections are rejected. */
    default boolean wasRemoved(long peer) {
        return false;
    }

    /** Called when the network has started an actor that is no child of the member, and that must not terminate. */
    default void onActorStarted(ActorRef<?> actor) {}

    /** Called before the network stops an actor that it has passed to {@link #onActorStarted}. */
    default void onActorStopping(ActorRef<?> actor) {}
}
