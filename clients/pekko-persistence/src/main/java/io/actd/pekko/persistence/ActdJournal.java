package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.pekko.ActdStore;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * A journal that keeps events in the store, for moderate loads: {@code pekko.persistence.journal.plugin =
 * actd.journal}. It accepts a write only if its sequence numbers are higher than all earlier ones, so if two actors
 * share a persistence ID, one of them fails at once.
 */
public final class ActdJournal extends AsyncWriteJournal {
    /** etcd rejects transactions with more than 128 operations, and requests of more than 1.5 MiB. */
    private static final int MAX_WRITES_PER_TXN = 100;

    private static final int MAX_BYTES_PER_TXN = 1 << 20;
    private static final int PAGE_SIZE = 100;

    private record SerializedWrite(Bytes key, Bytes value, long first, long last) {}

    private final AsyncStore store;
    private final Serialization serialization;
    private final String prefix;

    /** Called by Pekko. */
    public ActdJournal() {
        var system = context().system();
        var shared = ActdStore.get(system);
        this.store = shared.store().async();
        this.serialization = SerializationExtension.get(system);
        this.prefix = shared.prefix() + "journal/";
    }

    /** Formats a number as 16 hex digits, so that keys sort numerically. */
    private static String number(long sequence) {
        return "%016x".formatted(sequence);
    }

    private static long number(KeyValue keyValue) {
        return Long.parseLong(keyValue.asString(), 16);
    }

    private Keys highest(String id) {
        return Keys.key(prefix + id + "\0highest");
    }

    private Keys deleted(String id) {
        return Keys.key(prefix + id + "\0deleted");
    }

    private String events(String id) {
        return prefix + id + "\0event/";
    }

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        var results = new ArrayList<Optional<Exception>>();
        var batches = new ArrayList<List<SerializedWrite>>();
        long bytes = 0;
        String id = "";
        for (var message : messages) {
            id = message.persistenceId();
            SerializedWrite written;
            try {
                var value = Bytes.of(serialization.serialize(message).get());
                var key = Bytes.of(events(id) + number(message.highestSequenceNr()));
                written = new SerializedWrite(key, value, message.lowestSequenceNr(), message.highestSequenceNr());
            } catch (Exception e) { // Scala also throws checked ones
                results.add(Optional.of(e)); // Pekko rejects these events, and continues
                continue;
            }
            results.add(Optional.empty());
            bytes += written.value.length();
            if (batches.isEmpty() || batches.getLast().size() == MAX_WRITES_PER_TXN || bytes > MAX_BYTES_PER_TXN) {
                batches.add(new ArrayList<>());
                bytes = written.value.length();
            }
            batches.getLast().add(written);
        }
        CompletionStage<?> done = CompletableFuture.completedStage(null);
        for (var batch : batches) {
            var writer = id;
            done = done.thenCompose(before -> write(writer, batch));
        }
        return FutureConverters.asScala(done.thenApply(all -> results));
    }

    private CompletionStage<Result.TxnResult> write(String id, List<SerializedWrite> batch) {
        var last = batch.getLast();
        var below = new Condition(
                highest(id),
                Condition.Target.VALUE,
                Condition.Operator.LESS,
                0,
                Bytes.of(number(batch.getFirst().first)));
        var ops = new ArrayList<Op>();
        for (var write : batch) ops.add(Op.put(write.key, write.value));
        ops.add(Op.put(highest(id).from(), Bytes.of(number(last.last))));
        return store.when(below)
                .then(ops.toArray(Op[]::new))
                .otherwise(Op.get(Keys.key(last.key)))
                .idempotent()
                .commit()
                .thenApply(done -> {
                    boolean alreadyWritten = !done.succeeded()
                            && done.getResult(0).first().map(KeyValue::value).equals(Optional.of(last.value));
                    if (done.succeeded() || alreadyWritten)
                        return done; // in the second case the first response was lost
                    throw new ConcurrentModificationException(
                            "another writer has written events of " + id + " from " + batch.getFirst().first + " on");
                });
    }

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String id, long from) {
        // Creates the key if it is missing, because each write compares with it.
        var key = highest(id);
        return FutureConverters.asScala(store.when(key.isAbsent())
                .then(Op.put(key.from(), Bytes.of(number(0))))
                .otherwise(Op.get(key))
                .idempotent()
                .commit()
                .thenApply(done -> done.succeeded()
                        ? 0L
                        : done.getResult(0).first().map(ActdJournal::number).orElse(0L)));
    }

    @Override
    public Future<@Nullable Void> doAsyncDeleteMessagesTo(String id, long to) {
        return FutureConverters.asScala(deleteTo(id, to));
    }

    private CompletionStage<@Nullable Void> deleteTo(String id, long to) {
        return store.when()
                .then(Op.get(highest(id)), Op.get(deleted(id)))
                .commit()
                .thenCompose(known -> {
                    long highest =
                            known.getResult(0).first().map(ActdJournal::number).orElse(0L);
                    long before =
                            known.getResult(1).first().map(ActdJournal::number).orElse(0L);
                    long end = Math.max(before, Math.min(to, highest));
                    var events = Keys.range(Bytes.of(events(id)), Bytes.of(events(id) + number(end + 1)));
                    long seen = known.getResult(1)
                            .first()
                            .map(KeyValue::modRevision)
                            .orElse(0L);
                    return store.when(deleted(id).hasModRevision(seen))
                            .then(Op.put(deleted(id).from(), Bytes.of(number(end))), Op.delete(events))
                            .idempotent()
                            .commit();
                })
                .thenCompose(done -> done.succeeded() ? CompletableFuture.completedStage(null) : deleteTo(id, to));
    }

    @Override
    public Future<@Nullable Void> doAsyncReplayMessages(
            String id, long from, long to, long max, Consumer<PersistentRepr> replay) {
        return FutureConverters.asScala(store.get(Op.get(deleted(id))).thenCompose(known -> {
            long first = Math.max(from, known.first().map(ActdJournal::number).orElse(0L) + 1);
            return first > to || max <= 0 ? CompletableFuture.completedStage(null) : page(id, first, to, max, replay);
        }));
    }

    /**
     * Replays events starting at {@code from}. A write's key ends in its last sequence number, so the first key at or
     * after {@code from} contains that event.
     */
    private CompletionStage<@Nullable Void> page(
            String id, long from, long to, long max, Consumer<PersistentRepr> replay) {
        var rest = Keys.range(Bytes.of(events(id) + number(from)), Bytes.of(events(id) + "g"));
        return store.get(Op.get(rest).limit(PAGE_SIZE)).thenCompose(page -> {
            long next = from;
            long left = max;
            for (var keyValue : page.keyValues()) {
                var write = serialization
                        .deserialize(keyValue.value().toByteArray(), AtomicWrite.class)
                        .get();
                for (var event : CollectionConverters.asJava(write.payload())) {
                    if (event.sequenceNr() < from) continue;
                    if (event.sequenceNr() > to || left == 0) return CompletableFuture.completedStage(null);
                    replay.accept(event);
                    left--;
                    next = event.sequenceNr() + 1;
                }
            }
            return page.hasMore() ? page(id, next, to, left, replay) : CompletableFuture.completedStage(null);
        });
    }
}
