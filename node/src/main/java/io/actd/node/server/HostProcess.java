package io.actd.node.server;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerNetwork;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import java.io.IOException;
import java.util.Optional;

/** The process that hosts a member: {@code bin/actd}, or an application that embeds it. */
public interface HostProcess {
    /** Returns Pekko settings that override the member's defaults. */
    default Config overrides() {
        return ConfigFactory.empty();
    }

    /**
     * Called when the member has opened its store, before it waits for a leader and opens its client ports.
     *
     * @param stop shuts the member down gracefully, and blocks until it has stopped
     */
    default void beforeServing(Runnable stop) {}

    /**
     * Exercises the code of a member until the calling thread is interrupted, so it always ends with an exception. The caller then deletes
     * {@link NodeConfig#warmUpDir}.
     *
     * @param memory the budgets of the member that waits for this
     * @throws IOException if the warm-up cannot begin or continue
     */
    default void warmUp(NodeConfig config, MemoryBudgets memory) throws IOException, InterruptedException {
        throw new IOException("an embedded member does not warm up");
    }

    /**
     * Returns the budgets of a scratch member of the warm-up; empty for any other member. A scratch member does not reduce the budgets of
     * the other members in its process. It also runs without Pekko Cluster, which would open a TCP port.
     */
    default Optional<MemoryBudgets> scratchMemory() {
        return Optional.empty();
    }

    /** Called at most once, when the member fails or is removed. Must not block. */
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
