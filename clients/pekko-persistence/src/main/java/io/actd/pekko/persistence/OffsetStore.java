package io.actd.pekko.persistence;

import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.Transaction;
import io.actd.pekko.ActdStore;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.Offset;

/**
 * The stored offset of one worker of a projection. A commit requires that nobody else has changed an offset for the
 * worker's events, which fences a second instance. Commits block, and must not overlap.
 *
 * <p>The offset of a range of slices means that all events of the range up to it are processed. That stays true when
 * the number of workers changes, so the offsets of earlier ranges remain. The offset of a slice is the highest of the
 * ranges that contain it. For example, after 0–255 has reached 90 and 256–511 has reached 70, a worker for 0–511 starts
 * after 70, and drops the events of 0–255 up to 90.
 */
final class OffsetStore {
    private final ActdStore shared;
    private final Store store;
    private final Persistence persistence;
    private final String key;
    private final Optional<Offset> start;

    /** The offset of each slice at the start; empty if the source is not a query by slices. */
    private final Map<Integer, SliceOffset> slices = new HashMap<>();

    private final List<Keys> overlapping;

    /** The revision up to which this worker knows the overlapping offsets. */
    private long revision;

    /**
     * Holds while the worker's own offset is unchanged, or before its first commit, an inherited one. A reset deletes
     * both.
     */
    private Condition unchanged;

    /** @param stored all keys under the prefix */
    OffsetStore(
            ActorSystem<?> system, String prefix, String worker, Optional<SliceRange> range, Result.GetResult stored) {
        this.shared = ActdStore.get(system);
        this.store = shared.store();
        this.persistence = Persistence.get(system);
        this.key = prefix + worker;
        this.revision = stored.revision();
        var own = stored.keyValues().stream()
                .filter(offset -> offset.key().toString().equals(key))
                .findAny();
        this.unchanged =
                Keys.key(key).hasModRevision(own.map(KeyValue::modRevision).orElse(0L));
        if (range.isEmpty()) {
            this.overlapping = List.of();
            this.start = own.map(OffsetStore::parse);
        } else {
            this.overlapping = range.get().overlapping(prefix);
            for (int slice = range.get().min(); slice <= range.get().max(); slice++) {
                slices.put(slice, SliceOffset.START);
            }
            for (var offset : stored.keyValues()) inherit(prefix, range.get(), offset);
            this.start = Optional.of(Collections.min(slices.values()));
        }
    }

    private void inherit(String prefix, SliceRange own, KeyValue stored) {
        var range = SliceRange.parse(stored.key().toString().substring(prefix.length()))
                .orElseThrow(() -> new IllegalStateException("the offset in " + stored.key()
                        + " is not that of a range of slices, so events would be processed"
                        + " again; reset the projection, or give it another name"));
        if (range.max() < own.min() || range.min() > own.max()) return;
        var offset = SliceOffset.of(parse(stored));
        for (int slice = range.min(); slice <= range.max(); slice++) {
            slices.computeIfPresent(slice, (same, highest) -> offset.isAfter(highest) ? offset : highest);
        }
        unchanged = Keys.key(stored.key()).hasModRevision(stored.modRevision());
    }

    static Offset parse(KeyValue stored) {
        try {
            return stored.asString().contains(":")
                    ? SliceOffset.parse(stored.asString())
                    : Offset.sequence(stored.asLong());
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException(
                    "the offset in " + stored.key() + " is neither a decimal number nor a SliceOffset", e);
        }
    }

    static String format(Offset offset) {
        return offset instanceof SliceOffset ? offset.toString() : Long.toString(KeyFeed.value(offset));
    }

    String key() {
        return key;
    }

    /** The offset after which the source must start. */
    Optional<Offset> start() {
        return start;
    }

    /** Returns false if a worker for another range has already processed this envelope. Thread-safe. */
    boolean isNew(Offset offset) {
        if (slices.isEmpty()) return true;
        var event = SliceOffset.of(offset);
        var processed =
                slices.getOrDefault(persistence.sliceForPersistenceId(event.persistenceId()), SliceOffset.START);
        processed.checkEntityType(event.entityType());
        return event.isAfter(processed);
    }

    /**
     * Commits a transaction together with an offset. The result tells whether the transaction's own conditions held.
     *
     * @throws OffsetChangedException if this worker is fenced
     */
    Result.TxnResult commit(Transaction<Result.TxnResult> transaction, Offset offset) {
        shared.checkNotRestored(); // the events in memory may no longer exist
        var fence = Stream.concat(
                        Stream.of(unchanged), overlapping.stream().map(keys -> keys.isOlderThan(revision + 1)))
                .toArray(Condition[]::new);
        var result = transaction.and(fence).then(Op.put(key, format(offset))).commit();
        if (result.succeeded()) {
            revision = result.revision();
            unchanged = Keys.key(key).hasModRevision(revision);
        } else if (!store.when(fence).commit().succeeded()) {
            throw new OffsetChangedException("another instance or an operator has changed the offset for " + key);
        }
        return result;
    }
}
