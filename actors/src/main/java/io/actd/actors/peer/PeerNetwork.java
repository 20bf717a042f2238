package io.actd.actors.peer;

import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** Opens the {@link PeerTransport} of a member: over TCP, within one JVM for tests, or simulated. */
@FunctionalInterface
public interface PeerNetwork {
    /**
     * Connects this member to its peers.
     *
     * @param guardian the context of the member's guardian, which calls from its own thread; the network's actors
     *     become its children and stop with it
     * @param self this member's IDs
     * @param listener receives every message that arrives from now on
     */
    PeerTransport open(ActorContext<?> guardian, PeerIdentity self, PeerListener listener);
}
