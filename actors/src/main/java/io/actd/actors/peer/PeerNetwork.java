package io.actd.actors.peer;

import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** Opens the {@link PeerTransport} of a member: over TCP, within one JVM for tests, or simulated. */
@FunctionalInterface
public interface PeerNetwork {
    /**
     * Connects this member to the others.
     *
     * @param guardian the guardian of the member's actor system, calling from its own thread; actors that receive
     *     become its children, and end with it
     * @param self the ids of this member
     * @param listener gets every message that arrives from now on
     */
    PeerTransport open(ActorContext<?> guardian, PeerIdentity self, PeerListener listener);

    /** For the only member of a cluster. */
    PeerNetwork NONE = (guardian, self, listener) -> PeerTransport.NONE;
}
