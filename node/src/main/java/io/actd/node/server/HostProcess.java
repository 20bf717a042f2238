package io.actd.node.server;

import com.typesafe.config.Config;
import io.actd.actors.peer.PeerNetwork;
import io.actd.persistence.environment.Clock;
import java.util.Optional;

/** The process that hosts a member: {@code bin/actd}, or an application that embeds it. */
public interface HostProcess {
    /**
     * Returns Pekko settings that override the member's defaults. By default, these are the system properties that
     * begin with {@code actd.member.}, without that prefix.
     */
    default Config overrides() {
        return SystemProperties.forMember();
    }

    /** Returns whether all system properties are meant for the member, and none for an application. */
    default boolean ownsSystemProperties() {
        return false;
    }

    /**
     * Tells the host that the member has opened its store, before it waits for a leader and opens its client ports.
     *
     * @param stop shuts the member down gracefully, and blocks until it has stopped
     */
    default void beforeServing(Runnable stop) {}

    /** Tells the host, at most once, that the member has failed or was removed. Must not block. */
    void onExit(NodeExit exit, String reason);

    /** Returns the class loader for Pekko; empty for the loader of actd itself. */
    default Optional<ClassLoader> classLoader() {
        return Optional.empty();
    }

    /** Returns the clock that drives lease expiry and request timeouts. */
    default Clock clock() {
        return Clock.system();
    }

    /** Returns the peer network to use, which may wrap the given one. */
    default PeerNetwork network(PeerNetwork network) {
        return network;
    }
}
