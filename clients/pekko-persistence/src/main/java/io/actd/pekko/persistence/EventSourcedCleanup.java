package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Condition;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * Deletes entities, or their old events and snapshots, without starting their actors. Its methods are named after those
 * of pekko-persistence-r2dbc. Thread-safe.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|42")
 * }</pre>
 *
 * <p>Each method can be repeated, and should be after a {@link io.actd.client.StoreException}. A method that deletes
 * only a part of an entity fails with an {@link IllegalStateException}, and deletes nothing, if the entity would then
 * recover a wrong state. A method for a list works on eight IDs at a time, and fails with a {@link CleanupException}.
 */
public final class EventSourcedCleanup {
    private final ActdStore journal;
    private final EventDeleter events;

    /** Null if the snapshots are beside the events, and are deleted with them. */
    private final @Nullable SnapshotStorage separateSnapshots;

    private final DurableStateCleanup states;
    private final BulkCleanup bulk;
    private final RecoveryCheck recovery;
    private final boolean checksRecovery;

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
                ActdStore.forPlugin(system, DefaultPlugins.stateStore(system, journalPluginId)),
                !DefaultPlugins.snapshotStore(system, "").isEmpty());
    }

    /**
     * Uses the stores of the given plugins. A durable state is deleted only in the journal's store.
     *
     * @param snapshotPluginId empty if the entities have no snapshots in actd
     * @throws com.typesafe.config.ConfigException unless they are actd's journal and actd's snapshot store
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
                NamedPlugins.storeOf(system, journalPluginId, ActdJournal.class, config),
                snapshotPluginId.isEmpty()
                        ? ActdStore.forPlugin(system, journalPluginId, config)
                        : NamedPlugins.storeOf(system, snapshotPluginId, ActdSnapshotStore.class, config),
                ActdStore.forPlugin(system, journalPluginId, config),
                !snapshotPluginId.isEmpty());
    }

    private EventSourcedCleanup(
            ClassicActorSystemProvider system,
            ActdStore journal,
            ActdStore snapshots,
            ActdStore states,
            boolean snapshotsAreInActd) {
        var keys = new JournalKeys(journal.prefix());
        var storage = new SnapshotStorage(snapshots, new JournalKeys(snapshots.prefix()));
        var reader = new EventReader(journal.store().async(), keys, SerializationExtension.get(system.classicSystem()));
        this.journal = journal;
        this.events = new EventDeleter(journal.store().async(), keys);
        this.separateSnapshots = snapshots.equals(journal) ? null : storage;
        this.states = new DurableStateCleanup(system, states);
        this.bulk = new BulkCleanup(system);
        this.recovery = new RecoveryCheck(journal, reader, snapshotsAreInActd ? storage : null);
        this.checksRecovery = true;
    }

    private EventSourcedCleanup(EventSourcedCleanup checked) {
        this.journal = checked.journal;
        this.events = checked.events;
        this.separateSnapshots = checked.separateSnapshots;
        this.states = checked.states;
        this.bulk = checked.bulk;
        this.recovery = checked.recovery;
        this.checksRecovery = false;
    }

    /**
     * Returns a cleanup that also deletes the events and snapshots that a recovery needs, as that of
     * pekko-persistence-r2dbc does. Use it if the snapshots are in another plugin, or if the state does not depend on
     * old events.
     */
    public EventSourcedCleanup withoutRecoveryCheck() {
        return new EventSourcedCleanup(this);
    }

    /**
     * Deletes the events up to a sequence number, inclusive, and their tags. The entity may be running. It needs a
     * snapshot in actd that includes these events.
     */
    public CompletionStage<Done> deleteEventsTo(String persistenceId, long toSequenceNr) {
        if (toSequenceNr <= 0) return completedStage(Done.getInstance());
        if (!checksRecovery) return deleteTo(persistenceId, toSequenceNr, List.of());
        return recovery.read(persistenceId).thenCompose(entity -> {
            long to = Math.min(toSequenceNr, entity.highest());
            if (to > entity.replacedTo()) throw eventsNeeded(persistenceId, entity);
            return deleteTo(persistenceId, to, entity.life());
        });
    }

    /**
     * Deletes the events that the newest snapshot includes, and their tags; none if the entity has no snapshot. All
     * snapshots remain. The entity may be running. Fails if the snapshot store is not actd's.
     */
    public CompletionStage<Done> cleanupBeforeSnapshot(String persistenceId) {
        return recovery.read(persistenceId)
                .thenCompose(entity -> deleteTo(persistenceId, entity.replacedTo(), entity.life()));
    }

    /** Calls {@link #cleanupBeforeSnapshot(String)} for each ID. */
    public CompletionStage<Done> cleanupBeforeSnapshot(List<String> persistenceIds) {
        return bulk.forEach(persistenceIds, this::cleanupBeforeSnapshot);
    }

    /**
     * Deletes all events and their tags, but no snapshot. An entity without a snapshot is then empty, and its next
     * write fails if it is running. An entity with snapshots needs one that includes its last event, and must keep its
     * sequence number. Fails if the snapshot store is not actd's.
     *
     * @param resetSequenceNumber whether the next event has the number 1; otherwise it follows the deleted ones
     */
    public CompletionStage<Done> deleteAllEvents(String persistenceId, boolean resetSequenceNumber) {
        if (!checksRecovery) return endLife(persistenceId, resetSequenceNumber, false);
        return recovery.read(persistenceId).thenCompose(entity -> {
            if (entity.newestSnapshot().isEmpty()) {
                return deleteEntity(persistenceId, resetSequenceNumber); // it may be saving its first snapshot
            }
            if (resetSequenceNumber) throw RecoveryCheck.refusal(persistenceId, "its snapshots would remain");
            if (entity.highest() > entity.replacedTo()) throw eventsNeeded(persistenceId, entity);
            return deleteTo(persistenceId, entity.highest(), entity.life());
        });
    }

    /** Calls {@link #deleteAllEvents(String, boolean)} for each ID. */
    public CompletionStage<Done> deleteAllEvents(List<String> persistenceIds, boolean resetSequenceNumber) {
        return bulk.forEach(persistenceIds, id -> deleteAllEvents(id, resetSequenceNumber));
    }

    /**
     * Deletes all snapshots of an entity, but no event. If it has had events, it must still have the first. Fails if
     * the snapshot store is not actd's.
     */
    public CompletionStage<Done> deleteSnapshot(String persistenceId) {
        return deleteSnapshots(persistenceId, 0, Long.MAX_VALUE);
    }

    /**
     * Deletes the snapshot at one sequence number. If that is the newest, the events after the one before must exist.
     */
    public CompletionStage<Done> deleteSnapshot(String persistenceId, long sequenceNr) {
        return deleteSnapshots(persistenceId, sequenceNr, sequenceNr);
    }

    /** Calls {@link #deleteSnapshot(String)} for each ID. */
    public CompletionStage<Done> deleteSnapshots(List<String> persistenceIds) {
        return bulk.forEach(persistenceIds, this::deleteSnapshot);
    }

    /**
     * Deletes every key of a persistence ID: its events, their tags, its highest sequence number, its snapshots and its
     * durable state. The events and snapshots disappear in one transaction. An entity that is replaying its events at
     * that moment fails to recover. Snapshots in another store or under another prefix are deleted after the events,
     * and an entity that finds only a snapshot also fails to recover.
     *
     * <p>If the entity is running, its next write of events or of a snapshot fails. An entity that starts later is
     * empty, and its first event has the sequence number 1.
     *
     * @return completes when no key remains, also if there was none. After a {@link io.actd.client.StoreException},
     *     call the method again.
     */
    public CompletionStage<Done> deleteAll(String persistenceId) {
        return deleteAll(persistenceId, true);
    }

    /**
     * Like {@link #deleteAll(String)}, but can keep the sequence number and the revision of a durable state.
     *
     * @param resetSequenceNumber whether the next event has the number 1. Otherwise it follows the deleted ones, and
     *     three keys remain. Keeping it is refused if the snapshots are in another store or under another prefix,
     *     because an entity that starts during the call could recover from one.
     */
    public CompletionStage<Done> deleteAll(String persistenceId, boolean resetSequenceNumber) {
        if (checksRecovery && !resetSequenceNumber && separateSnapshots != null) {
            return failedStage(new IllegalStateException("nothing was deleted, because " + persistenceId
                    + " could recover from a snapshot while that is deleted after its events. Reset the sequence number,"
                    + " or keep the entity stopped until the call has succeeded and use withoutRecoveryCheck()"));
        }
        return deleteEntity(persistenceId, resetSequenceNumber)
                .thenCompose(done -> states.deleteState(persistenceId, resetSequenceNumber));
    }

    /** Calls {@link #deleteAll(String, boolean)} for each ID. */
    public CompletionStage<Done> deleteAll(List<String> persistenceIds, boolean resetSequenceNumber) {
        return bulk.forEach(persistenceIds, id -> deleteAll(id, resetSequenceNumber));
    }

    private CompletionStage<Done> deleteEntity(String id, boolean resetSequenceNumber) {
        return endLife(id, resetSequenceNumber, true)
                .thenCompose(done -> deleteSeparateSnapshots(id, resetSequenceNumber));
    }

    private CompletionStage<Done> deleteSeparateSnapshots(String id, boolean resetSequenceNumber) {
        if (separateSnapshots == null) return completedStage(Done.getInstance());
        // If the sequence number has remained, an actor may have recovered from a snapshot in the meantime.
        return separateSnapshots
                .delete(Incarnation.none(), id, 0, Long.MAX_VALUE)
                .thenCompose(
                        done -> resetSequenceNumber ? completedStage(Done.getInstance()) : endLife(id, false, true));
    }

    private CompletionStage<Done> endLife(String id, boolean resetSequenceNumber, boolean withSnapshots) {
        var deleted = resetSequenceNumber
                ? events.deleteAll(id, withSnapshots)
                : events.deleteAllButSequence(id, withSnapshots);
        return deleted.thenApply(done -> Done.getInstance());
    }

    private CompletionStage<Done> deleteTo(String id, long to, List<Condition> life) {
        if (to == 0) return completedStage(Done.getInstance());
        return events.deleteTo(id, to, life, journal::checkNotRestored).thenApply(done -> Done.getInstance());
    }

    private CompletionStage<Done> deleteSnapshots(String id, long first, long last) {
        return completedStage(id)
                .thenCompose(start ->
                        checksRecovery ? recovery.requireRedundantSnapshots(id, first, last) : completedStage(null))
                .thenCompose(checked -> recovery.storage(id).delete(Incarnation.none(), id, first, last))
                .thenApply(done -> Done.getInstance());
    }

    private static IllegalStateException eventsNeeded(String id, RecoveryCheck.Entity entity) {
        return RecoveryCheck.refusal(id, "no snapshot includes event " + (entity.replacedTo() + 1));
    }
}
