package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.pekko.ActdStore;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/**
 * Deletes entities for good, without starting their actors. It is named after the tool of Pekko's JDBC, R2DBC and
 * Cassandra plugins. Thread-safe.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|42")
 * }</pre>
 */
public final class EventSourcedCleanup {
    private final EventDeleter events;

    /** Null if the snapshots are beside the events, and are deleted with them. */
    private final @Nullable SnapshotStorage separateSnapshots;

    private final DurableStateCleanup states;

    /**
     * Uses the stores of the actor system's default plugins. If the default journal is not actd's, {@code actd.journal}
     * takes its place. If another default plugin is not actd's, the journal's store takes its place.
     */
    public EventSourcedCleanup(ClassicActorSystemProvider system) {
        this(system, DefaultPlugins.journal(system));
    }

    private EventSourcedCleanup(ClassicActorSystemProvider system, String journalPluginId) {
        this(
                system,
                ActdStore.forPlugin(system, journalPluginId),
                ActdStore.forPlugin(system, DefaultPlugins.snapshotStore(system, journalPluginId)),
                ActdStore.forPlugin(system, DefaultPlugins.stateStore(system, journalPluginId)));
    }

    /**
     * Uses the stores of the given plugins. A durable state is deleted only in the journal's store.
     *
     * @param snapshotPluginId empty if the entities have no snapshots in actd
     * @throws com.typesafe.config.ConfigException if one of them is not a plugin of actd
     */
    public EventSourcedCleanup(ClassicActorSystemProvider system, String journalPluginId, String snapshotPluginId) {
        this(system, journalPluginId, snapshotPluginId, ConfigFactory.empty());
    }

    /**
     * Like {@link #EventSourcedCleanup(ClassicActorSystemProvider, String, String)}, for plugins that are configured at
     * run time.
     *
     * @param config has the plugins at the paths of their IDs, and falls back to the actor system's configuration
     */
    public EventSourcedCleanup(
            ClassicActorSystemProvider system, String journalPluginId, String snapshotPluginId, Config config) {
        this(
                system,
                ActdStore.forPlugin(system, journalPluginId, config),
                ActdStore.forPlugin(system, snapshotPluginId.isEmpty() ? journalPluginId : snapshotPluginId, config),
                ActdStore.forPlugin(system, journalPluginId, config));
    }

    private EventSourcedCleanup(
            ClassicActorSystemProvider system, ActdStore journal, ActdStore snapshots, ActdStore states) {
        this.events = new EventDeleter(journal.store().async(), new JournalKeys(journal.prefix()));
        this.separateSnapshots =
                snapshots.equals(journal) ? null : new SnapshotStorage(snapshots, new JournalKeys(snapshots.prefix()));
        this.states = new DurableStateCleanup(system, states);
    }

    /**
     * Deletes every key of a persistence ID: its events, their tags, its highest sequence number, its snapshots and its
     * durable state. The events and snapshots disappear in one transaction. An entity that is replaying its events at
     * that moment fails to recover. Snapshots in another store or under another prefix are deleted after the events,
     * and an entity that finds only a snapshot also fails to recover.
     *
     * <p>If the entity is running, its next write fails. An entity that starts later is empty, and its first event has
     * the sequence number 1.
     *
     * @return completes when no key remains, also if there was none. After a {@link io.actd.client.StoreException},
     *     call the method again.
     */
    public CompletionStage<Done> deleteAll(String persistenceId) {
        return events.deleteAll(persistenceId)
                .thenCompose(done -> deleteSeparateSnapshots(persistenceId))
                .thenCompose(done -> states.deleteState(persistenceId));
    }

    private CompletionStage<@Nullable Void> deleteSeparateSnapshots(String persistenceId) {
        if (separateSnapshots == null) return CompletableFuture.completedStage(null);
        return separateSnapshots.delete(persistenceId, 0, Long.MAX_VALUE);
    }
}
