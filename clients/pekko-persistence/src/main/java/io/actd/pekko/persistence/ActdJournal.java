package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.EventReader.Range;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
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
 * actd.journal}. It accepts a write only if its sequence numbers are higher than all earlier ones, so if two actors
 * share a persistence ID, one of them fails at once. {@link ActdReadJournal} queries the events.
 */
public final class ActdJournal extends AsyncWriteJournal {
    /** etcd rejects transactions with more than 128 operations. */
    private static final int DELETES_PER_TXN = 100;

    private final AsyncStore store;
    private final Serialization serialization;
    private final JournalKeys keys;
    private final EventReader reader;

    /** A restarted actor must recover the events that its predecessor is still writing. */
    private final PerIdSequencer sequencer = new PerIdSequencer();

    /** Called by Pekko. */
    public ActdJournal() {
        var system = context().system();
        var shared = ActdStore.get(system);
        this.store = shared.store().async();
        this.serialization = SerializationExtension.get(system);
        this.keys = new JournalKeys(shared.prefix());
        this.reader = new EventReader(store, keys, serialization);
    }

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        var results = new ArrayList<Optional<Exception>>();
        var writes = new ArrayList<EventBatch.Write>();
        String id = ""; // the same in all messages
        for (var message : messages) {
            id = message.persistenceId();
            try {
                writes.add(EventBatch.Write.of(message, serialization, System.currentTimeMillis()));
                results.add(Optional.empty());
            } catch (Exception e) { // Scala also throws checked ones
                results.add(Optional.of(e)); // Pekko rejects these events, and continues
            }
        }
        return FutureConverters.asScala(writeAll(id, EventBatch.split(writes)).thenApply(done -> results));
    }

    private CompletionStage<@Nullable Void> writeAll(String id, List<EventBatch> batches) {
        return sequencer.then(id, () -> {
            CompletionStage<@Nullable Void> done = completedStage(null);
            for (var batch : batches) done = done.thenCompose(before -> write(id, batch, batch.firstSequence() == 1));
            return done;
        });
    }

    /** @param newId whether the ID is expected to have no events yet; a wrong guess costs a second transaction */
    private CompletionStage<@Nullable Void> write(String id, EventBatch batch, boolean newId) {
        var highest = keys.highest(id);
        long first = batch.firstSequence();
        var last = batch.lastWrite();
        // A comparison of the value fails if the key does not exist.
        var unwritten = newId
                ? highest.isAbsent()
                : new Condition(
                        highest, Condition.Target.VALUE, Condition.Operator.LESS, 0, Bytes.of(JournalKeys.hex(first)));
        return store.when(unwritten)
                .then(batch.puts(keys, id, newId))
                .otherwise(Op.get(Keys.key(keys.events(id).at(last.last()))), Op.get(highest))
                .idempotent()
                .commit()
                .thenCompose(done -> {
                    // The key already has this value if the first response was lost.
                    if (done.succeeded()
                            || done.getResult(0).first().map(KeyValue::value).equals(Optional.of(last.value())))
                        return completedStage(null);
                    var stored = done.getResult(1);
                    if (JournalKeys.sequence(stored) < first)
                        return write(id, batch, stored.first().isEmpty());
                    throw new ConcurrentModificationException(
                            "another writer has written events of " + id + " from " + first + " on");
                });
    }

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String id, long from) {
        return FutureConverters.asScala(sequencer.then(id, () -> reader.highest(id)));
    }

    @Override
    public Future<@Nullable Void> doAsyncDeleteMessagesTo(String id, long to) {
        return FutureConverters.asScala(deleteTo(id, to));
    }

    private CompletionStage<@Nullable Void> deleteTo(String id, long to) {
        var deleted = keys.deleted(id);
        return store.when()
                .then(Op.get(keys.highest(id)), Op.get(deleted))
                .commit()
                .thenCompose(known -> {
                    long highest = JournalKeys.sequence(known.getResult(0));
                    var before = known.getResult(1);
                    long end = Math.max(JournalKeys.sequence(before), Math.min(to, highest));
                    long seen = before.first().map(KeyValue::modRevision).orElse(0L);
                    return store.when(deleted.hasModRevision(seen))
                            .then(
                                    Op.put(deleted.from(), Bytes.of(JournalKeys.hex(end))),
                                    Op.delete(keys.events(id).between(0, end)))
                            .idempotent()
                            .commit()
                            .thenCompose(done -> done.succeeded() ? deleteTagEntries(id, end) : deleteTo(id, to));
                });
    }

    /** Deletes the lists of tags last, so that the next deletion completes one that was interrupted. */
    private CompletionStage<@Nullable Void> deleteTagEntries(String id, long to) {
        var tagLists = keys.tagsOf(id).between(0, to);
        return store.getAll(tagLists).thenCompose(found -> {
            CompletionStage<@Nullable Void> done = completedStage(null);
            if (found.keyValues().isEmpty()) return done;
            var entries = found.keyValues().stream()
                    .flatMap(list -> Stream.of(list.asString().split(JournalKeys.SEPARATOR, -1)))
                    .distinct()
                    .map(tag -> keys.tagIndex(tag, id).between(0, to));
            var deletes =
                    Stream.concat(entries, Stream.of(tagLists)).map(Op::delete).toList();
            for (int i = 0; i < deletes.size(); i += DELETES_PER_TXN) {
                var some = deletes.subList(i, Math.min(i + DELETES_PER_TXN, deletes.size()));
                var txn = store.when().then(some.toArray(Op[]::new)).idempotent();
                done = done.thenCompose(before -> txn.commit()).thenApply(result -> null);
            }
            return done;
        });
    }

    @Override
    public Future<@Nullable Void> doAsyncReplayMessages(
            String id, long from, long to, long max, Consumer<PersistentRepr> replay) {
        return FutureConverters.asScala(replay(id, new Range(from, to), max, replay));
    }

    private CompletionStage<@Nullable Void> replay(String id, Range range, long max, Consumer<PersistentRepr> replay) {
        if (range.isEmpty() || max <= 0) return completedStage(null);
        return reader.page(id, range).thenCompose(page -> {
            page.events().stream().limit(max).forEach(replay);
            return replay(id, page.rest(), max - page.events().size(), replay);
        });
    }
}
