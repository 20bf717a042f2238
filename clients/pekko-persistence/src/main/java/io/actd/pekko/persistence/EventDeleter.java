package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the events of a persistence ID. One transaction deletes the events, and later ones delete their entries in
 * the tag index. The lists of tags name those entries, and are deleted last. A deletion that was interrupted is
 * therefore completed by the next one.
 */
record EventDeleter(AsyncStore store, JournalKeys keys) {
    private static final int LISTS_PER_PAGE = 1000;

    /**
     * Deletes the events up to a sequence number, inclusive. The highest sequence number remains.
     *
     * @param life nothing is deleted unless these conditions hold
     * @param checkNotRestored runs after a read, because a restore may have removed the snapshot that replaces the
     *     events
     */
    CompletionStage<@Nullable Void> deleteTo(String id, long to, List<Condition> life, Runnable checkNotRestored) {
        var deleted = keys.deleted(id);
        return store.when(life.toArray(Condition[]::new))
                .then(Op.get(keys.highest(id)), Op.get(deleted))
                .commit()
                .thenCompose(known -> {
                    checkNotRestored.run();
                    if (!known.succeeded()) return completedStage(null);
                    var highest = known.getResult(0).first();
                    if (highest.isEmpty()) return completedStage(null);
                    var sameEntity = keys.sameEntity(id, highest.get());
                    var before = known.getResult(1);
                    long end =
                            Math.max(JournalKeys.sequence(before), Math.min(to, JournalKeys.sequence(highest.get())));
                    long seen = before.first().map(KeyValue::modRevision).orElse(0L);
                    return store.when(sameEntity, deleted.hasModRevision(seen))
                            .then(
                                    Op.put(deleted.from(), Bytes.of(JournalKeys.hex(end))),
                                    Op.delete(keys.events(id).between(0, end)))
                            .idempotent()
                            .commit()
                            .thenCompose(done -> done.succeeded()
                                    ? deleteTagEntries(id, 0, end, sameEntity)
                                    : deleteTo(id, to, life, checkNotRestored));
                });
    }

    /**
     * Deletes all keys that the journal has for the ID. The transaction has a condition and is not idempotent, because
     * neither a delayed request nor a retry may delete a new entity with the same ID.
     *
     * @param withSnapshots whether the same transaction deletes the snapshots in this store
     */
    CompletionStage<@Nullable Void> deleteAll(String id, boolean withSnapshots) {
        var highest = keys.highest(id);
        return store.get(Op.get(highest))
                .thenCompose(found -> store.when(found.first()
                                .map(stored -> keys.sameEntity(id, stored))
                                .orElse(highest.isAbsent()))
                        .then(Op.delete(highest), Op.delete(keys.deleted(id)), Op.delete(keys.idEntry(id)))
                        .then(deleteContent(id, withSnapshots))
                        .commit())
                .thenCompose(done -> done.succeeded() ? completeDeleteAll(id) : deleteAll(id, withSnapshots));
    }

    /** Like {@link #deleteAll}, but the entity's next life continues after its highest sequence number. */
    CompletionStage<@Nullable Void> deleteAllButSequence(String id, boolean withSnapshots) {
        var highest = keys.highest(id);
        return store.get(Op.get(highest)).thenCompose(found -> {
            long end = JournalKeys.sequence(found);
            if (end == 0) return deleteAll(id, withSnapshots);
            var stored = found.first().orElseThrow();
            var sameEntity = keys.sameEntity(id, stored);
            var endLife = Op.put(keys.idEntry(id).from(), Bytes.EMPTY);
            return store.when(highest.hasModRevision(stored.modRevision()))
                    .then(endLife, Op.put(keys.deleted(id).from(), stored.value()))
                    .then(deleteContent(id, withSnapshots))
                    // This stops a busy actor, which could otherwise get ahead of every attempt.
                    .otherwise(new Op.Txn(List.of(sameEntity), List.of(endLife), List.of()))
                    .commit()
                    .thenCompose(done -> done.succeeded()
                            ? deleteTagEntries(id, 0, end, sameEntity)
                            : deleteAllButSequence(id, withSnapshots));
        });
    }

    private Op[] deleteContent(String id, boolean withSnapshots) {
        var events = keys.events(id).all();
        var ranges = withSnapshots
                ? Stream.of(events, keys.snapshots(id).all(), keys.snapshotChunks(id, 0, Long.MAX_VALUE))
                : Stream.of(events);
        return ranges.map(Op::delete).toArray(Op[]::new);
    }

    /**
     * Deletes what keeps an ID without events from getting its first one. Besides the tags of a deleted entity, that is
     * the highest sequence number 0, which the first release stored at each recovery.
     */
    CompletionStage<@Nullable Void> deleteRemains(String id) {
        var highest = keys.highest(id);
        return store.when(highest.hasValue(JournalKeys.hex(0)))
                .then(Op.delete(highest))
                .commit()
                .thenCompose(done -> completeDeleteAll(id));
    }

    /** Deletes the tag entries that remain of a deleted entity. The ID cannot be used again before that. */
    CompletionStage<@Nullable Void> completeDeleteAll(String id) {
        return deleteTagEntries(id, 0, Long.MAX_VALUE, keys.highest(id).isAbsent());
    }

    /** @param eventsDeleted stops holding when the sequence numbers begin to belong to another entity with this ID */
    private CompletionStage<@Nullable Void> deleteTagEntries(String id, long from, long to, Condition eventsDeleted) {
        var read = Op.get(keys.tagsOf(id).between(from, to));
        return SizeLimits.readPage(
                        LISTS_PER_PAGE, count -> store.when(eventsDeleted).then(read.limit(count)))
                .thenCompose(found -> {
                    var lists = found.succeeded() ? found.getResult(0).keyValues() : List.<KeyValue>of();
                    if (lists.isEmpty()) return completedStage(null);
                    long last = JournalKeys.Numbered.sequence(lists.get(lists.size() - 1));
                    var entries = lists.stream()
                            .flatMap(list -> Stream.of(list.asString().split(JournalKeys.SEPARATOR, -1)))
                            .distinct()
                            .map(tag -> keys.tagIndex(tag, id).between(from, last));
                    var ranges =
                            Stream.concat(entries, Stream.of(keys.tagsOf(id).between(from, last)));
                    // While this list exists, nobody has completed the deletion and used the ID again.
                    var unchanged = Keys.key(lists.get(0).key())
                            .hasModRevision(lists.get(0).modRevision());
                    return delete(ranges.toList().iterator(), unchanged)
                            .thenCompose(done -> deleteTagEntries(id, done ? last + 1 : from, to, eventsDeleted));
                });
    }

    /** Deletes the ranges in order, in several transactions. Returns false as soon as the condition fails. */
    private CompletionStage<Boolean> delete(Iterator<Keys> ranges, Condition condition) {
        if (!ranges.hasNext()) return completedStage(true);
        var txn = store.when(condition).idempotent();
        long bytes = 0;
        for (int ops = 0; ops < EventBatch.MAX_OPS && bytes < EventBatch.MAX_BYTES / 2 && ranges.hasNext(); ops++) {
            var range = ranges.next();
            bytes += range.from().length() + range.end().length();
            txn = txn.then(Op.delete(range));
        }
        return txn.commit()
                .thenApply(Result.TxnResult::succeeded)
                .thenCompose(succeeded -> succeeded ? delete(ranges, condition) : completedStage(false));
    }
}
