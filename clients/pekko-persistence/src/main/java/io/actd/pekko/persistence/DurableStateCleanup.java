package io.actd.pekko.persistence;

import com.typesafe.config.ConfigFactory;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Deletes durable states for good. It is named after the tool of Pekko's R2DBC plugin. Thread-safe. */
public final class DurableStateCleanup {
    private final StateStore states;
    private final BulkCleanup bulk;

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
     * @throws com.typesafe.config.ConfigException unless that is actd's plugin for durable state
     */
    public DurableStateCleanup(ClassicActorSystemProvider system, String pluginId) {
        this(system, NamedPlugins.storeOf(system, pluginId, ActdStateStoreProvider.class, ConfigFactory.empty()));
    }

    DurableStateCleanup(ClassicActorSystemProvider system, ActdStore store) {
        this.states = new StateStore((ExtendedActorSystem) system.classicSystem(), store);
        this.bulk = new BulkCleanup(system);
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

    /**
     * Like {@link #deleteState(String)}, but can keep the revision.
     *
     * @param resetRevisionNumber whether the next state has the revision 1. Otherwise the deletion takes the next
     *     revision, as if the entity had deleted its state: its keys remain, and queries of changes report it.
     * @return fails with a {@link java.util.ConcurrentModificationException} if the revision is kept and the entity
     *     writes at the same time
     */
    public CompletionStage<Done> deleteState(String persistenceId, boolean resetRevisionNumber) {
        if (resetRevisionNumber) return deleteState(persistenceId);
        return states.read(persistenceId)
                .thenCompose(stored -> stored.payload().isEmpty()
                        ? CompletableFuture.completedStage(Done.getInstance())
                        : states.deleteObject(persistenceId, stored.revision() + 1));
    }

    /**
     * Calls {@link #deleteState(String, boolean)} for each ID, for eight at a time.
     *
     * @return fails with a {@link CleanupException}, which names the ID
     */
    public CompletionStage<Done> deleteStates(List<String> persistenceIds, boolean resetRevisionNumber) {
        return bulk.forEach(persistenceIds, id -> deleteState(id, resetRevisionNumber));
    }
}
