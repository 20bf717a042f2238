package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.typesafe.config.Config;
import io.actd.client.AsyncStore;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.pekko.VersionCheck;
import io.actd.pekko.persistence.EventReader.Range;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * A journal that keeps events in the store, for moderate loads: {@code pekko.persistence.journal.plugin =
 * actd.journal}. It accepts a write only if it continues the stored events. So if two actors share a persistence ID,
 * one of them fails at once, and so does an actor whose entity {@link EventSourcedCleanup} has deleted.
 * {@link ActdReadJournal} queries the events.
 */
public final class ActdJournal extends AsyncWriteJournal {
    private static final String TRUST_OLD_SNAPSHOTS = "trust-old-snapshots";

    private final ActdStore shared;
    private final AsyncStore store;
    private final Serialization serialization;
    private final JournalKeys keys;
    private final EventReader reader;
    private final EventDeleter deleter;
    private final GroupCommit commits;
    private final OutageBreaker breaker;
    private final boolean trustsOldSnapshots;
    private final SequenceGaps gaps = new SequenceGaps();

    /** A restarted actor must recover the events that its predecessor is still writing. */
    private final PerIdSequencer sequencer = new PerIdSequencer();

    /** Called by Pekko. */
    public ActdJournal(Config config, String pluginId) {
        var system = context().system();
        VersionCheck.requirePluginSupported(system, "actd.journal");
        this.shared = ActdStore.forPlugin(system, pluginId, config.atPath(pluginId));
        shared.shutDownOnRestore();
        this.store = shared.store().async();
        this.serialization = SerializationExtension.get(system);
        this.keys = new JournalKeys(shared.prefix());
        this.reader = new EventReader(store, keys, serialization);
        this.deleter = new EventDeleter(store, keys);
        this.commits = new GroupCommit(store, keys);
        this.breaker = new OutageBreaker(system, pluginId, config, "pekko.persistence.journal-plugin-fallback");
        this.trustsOldSnapshots = config.hasPath(TRUST_OLD_SNAPSHOTS) && config.getBoolean(TRUST_OLD_SNAPSHOTS);
    }

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        return breaker.call(() -> writeMessages(messages));
    }

    private CompletionStage<Iterable<Optional<Exception>>> writeMessages(Iterable<AtomicWrite> messages) {
        var results = new ArrayList<Optional<Exception>>();
        var writes = new ArrayList<EventBatch.Write>();
        var first = messages.iterator().next();
        var id = first.persistenceId(); // the same in all messages
        long previous = MigratedEvent.in(first)
                .map(MigratedEvent::previous)
                .orElseGet(() -> gaps.previous(id, first.lowestSequenceNr()));
        long written = previous;
        for (var received : messages) {
            var migrated = MigratedEvent.in(received);
            var message = migrated.map(event -> event.unwrap(received)).orElse(received);
            long timeMillis =
                    migrated.map(event -> event.original().timestamp()).orElseGet(System::currentTimeMillis);
            try {
                writes.add(EventBatch.Write.of(message, serialization, timeMillis));
                written = message.highestSequenceNr();
                results.add(Optional.empty());
            } catch (Exception e) { // Scala also throws checked ones
                results.add(Optional.of(e)); // Pekko rejects these events, and continues
            }
            gaps.set(id, written, message.highestSequenceNr());
        }
        return writeAll(EventBatch.split(id, previous, writes), id).thenApply(done -> results);
    }

    private CompletionStage<@Nullable Void> writeAll(List<EventBatch> batches, String id) {
        var writer = Incarnation.ofSender(context(), id);
        return sequencer.then(id, () -> {
            CompletionStage<@Nullable Void> done = completedStage(null);
            for (var batch : batches) done = done.thenCompose(before -> write(batch, writer));
            return done;
        });
    }

    private CompletionStage<@Nullable Void> write(EventBatch batch, Incarnation writer) {
        shared.checkNotRestored();
        batch.require(writer.conditions(shared));
        return commits.commit(batch)
                .exceptionally(failure -> {
                    throw SizeLimits.explain(failure, "the events of " + batch.id(), batch.bytes());
                })
                .thenCompose(revision -> {
                    if (revision == 0) return onConflict(batch, writer);
                    if (batch.previous() == 0) writer.livesWhile(keys.lifeSince(batch.id(), revision));
                    return completedStage(null);
                });
    }

    private CompletionStage<@Nullable Void> onConflict(EventBatch batch, Incarnation writer) {
        var id = batch.id();
        var last = batch.lastWrite();
        return store.when(writer.conditions(shared).toArray(Condition[]::new))
                .then(
                        Op.get(Keys.key(keys.events(id).at(last.last()))),
                        Op.get(keys.highest(id)),
                        Op.get(keys.idEntry(id)))
                .commit()
                .thenCompose(found -> {
                    shared.checkNotRestored();
                    if (!found.succeeded()) {
                        throw new ConcurrentModificationException(
                                "cannot write the events of " + id + ": the entity was deleted");
                    }
                    // The key already has this value if the first response was lost.
                    if (found.getResult(0).first().map(KeyValue::value).equals(Optional.of(last.value()))) {
                        keys.life(id, found.getResult(1), found.getResult(2)).ifPresent(writer::livesWhile);
                        return completedStage(null);
                    }
                    long highest = JournalKeys.sequence(found.getResult(1));
                    if (highest == 0 && batch.previous() == 0) {
                        return deleter.deleteRemains(id).thenCompose(done -> write(batch, writer));
                    }
                    throw new ConcurrentModificationException("the journal of " + id + " ends at sequence number "
                            + highest + ", not at " + batch.previous() + ": "
                            + (highest > batch.previous()
                                    ? "another writer has written events"
                                    : "the entity was deleted, or the actor has skipped sequence numbers"));
                });
    }

    /** @param from the sequence number of the snapshot from which the actor recovers; 0 for none */
    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String id, long from) {
        var snapshot = Op.get(Keys.key(keys.snapshots(id).at(from))).countOnly();
        var read = store.when().then(Op.get(keys.highest(id)), snapshot, Op.get(keys.idEntry(id)));
        var actor = Incarnation.recovering(context(), shared, id, from);
        return breaker.call(() -> sequencer.then(id, read::commit).thenCompose(found -> {
            long highest = JournalKeys.sequence(found.getResult(0));
            if (highest == 0 && from > 0 && found.getResult(1).count() == 0) {
                throw new IllegalStateException(id + " has loaded a snapshot at sequence number " + from
                        + ", but actd has neither that snapshot nor any of its"
                        + " events. If the snapshot is from another"
                        + " plugin, copy the old journal with JournalMigration, or"
                        + " delete the snapshot if it is obsolete");
            }
            gaps.set(id, highest, from);
            found.getResult(0).first().ifPresent(stored -> commits.recovered(id, stored));
            keys.life(id, found.getResult(0), found.getResult(2)).ifPresent(actor::livesWhile);
            var loaded = actor.snapshot().orElse(null);
            if (loaded == null) return completedStage(highest);
            long born = found.getResult(2).first().map(KeyValue::modRevision).orElse(0L);
            if (loaded.store().equals(shared) && found.getResult(1).count() == 0 && born > loaded.revision()) {
                throw new ConcurrentModificationException(id + " was deleted during its recovery");
            }
            if (trustsOldSnapshots) return completedStage(highest);
            return loaded.requireOfThisLife(id, shared, reader, highest).thenApply(confirmed -> highest);
        }));
    }

    @Override
    public Future<@Nullable Void> doAsyncDeleteMessagesTo(String id, long to) {
        var life = Incarnation.ofSender(context(), id).conditions(shared);
        return breaker.call(() -> deleter.deleteTo(id, to, life, shared::checkNotRestored));
    }

    @Override
    public Future<@Nullable Void> doAsyncReplayMessages(
            String id, long from, long to, long max, Consumer<PersistentRepr> replay) {
        return FutureConverters.asScala(replay(id, 0, new Range(from, to), max, replay));
    }

    /**
     * Fails if the entity is deleted for good meanwhile. Pekko ends the range at the highest sequence number.
     *
     * @param created the create revision of the entity's highest sequence number; 0 for the first page
     */
    private CompletionStage<@Nullable Void> replay(
            String id, long created, Range range, long max, Consumer<PersistentRepr> replay) {
        if (range.isEmpty() || max <= 0) return completedStage(null);
        return reader.page(id, range).thenCompose(page -> {
            var highest = page.highest()
                    .filter(stored -> created == 0
                            ? JournalKeys.sequence(stored) >= range.to()
                            : stored.createRevision() == created)
                    .orElseThrow(() -> new ConcurrentModificationException(id + " was deleted during its recovery"));
            page.events().stream().limit(max).forEach(replay);
            return replay(
                    id,
                    highest.createRevision(),
                    page.rest(),
                    max - page.events().size(),
                    replay);
        });
    }
}
