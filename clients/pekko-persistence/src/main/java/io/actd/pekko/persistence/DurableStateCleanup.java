package io.actd.pekko.persistence;

import io.actd.pekko.ActdStore;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Deletes durable states for good. It is named after the tool of Pekko's R2DBC plugin. Thread-safe. */
public final class DurableStateCleanup {
    private final StateStore states;

    /**
     * Uses the store of the actor system's default plugin for durable state if that is actd's, or else of
     * {@code actd.state}.
     */
    public DurableStateCleanup(ClassicActorSystemProvider system) {
        this(system, DefaultPlugins.stateStore(system, "actd.state"));
    }

    /**
     * Uses the store of the given plugin.
     *
     * @throws com.typesafe.config.ConfigException if that is not a plugin of actd
     */
    public DurableStateCleanup(ClassicActorSystemProvider system, String pluginId) {
        this(system, ActdStore.forPlugin(system, pluginId));
    }

    DurableStateCleanup(ClassicActorSystemProvider system, ActdStore store) {
        this.states = new StateStore((ExtendedActorSystem) system.classicSystem(), store);
    }

    /**
     * Deletes a state, its revision and its tag in one transaction. Queries of changes do not report that.
     *
     * <p>If the entity is running, its next write fails. An entity that starts later is empty, and its first state has
     * the revision 1.
     *
     * @return completes when no key remains, also if there was none. After a {@link io.actd.client.StoreException},
     *     call the method again.
     */
    public CompletionStage<Done> deleteState(String persistenceId) {
        return states.deleteKeys(persistenceId);
    }
}
