package io.actd.node.server;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerNetwork;
import io.actd.persistence.environment.Clock;
import java.util.Optional;

/** The program in which a member runs: {@code bin/actd}, or one that embeds the member. */
public interface HostProcess {
    /** Settings of Pekko that win over the member's own. */
    default Config overrides() {
        return ConfigFactory.empty();
    }

    /**
     * Called before the first client is let in.
     *
     * @param stop ends the member in good order and returns then
     */
    default void beforeServing(Runnable stop) {}

    /** The member ends by itself, at most once; must not block. */
    void ended(NodeExit exit, String reason);

    /** The loader through which Pekko finds classes; empty for the loader of actd itself. */
    default Optional<ClassLoader> classes() {
        return Optional.empty();
    }

    /** The clock by which leases and requests end. */
    default Clock clock() {
        return Clock.system();
    }

    /** The network to the other members, which a program may wrap. */
    default PeerNetwork network(PeerNetwork network) {
        return network;
    }
}
