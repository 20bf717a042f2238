package io.actd.pekko.persistence;

import io.actd.client.Condition;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.Transaction;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.TimestampOffset;

/**
 * The stored offset of one worker of a projection. A commit requires that nobody else has changed an offset for the
 * worker's events, which fences a second instance. Commits block, and must not overlap.
 */
final class OffsetStore {
    private final ActdStore shared;
    private final Store store;
    private final String key;
    private final Optional<Offset> start;

    /** Empty if the source is not a query by slices. */
    private final Optional<SliceProgress> slices;

    private final List<Keys> overlapping;

    /** The revision up to which this worker knows the overlapping offsets. */
    private long revision;

    /**
     * Holds while the worker's own offset is unchanged, or before its first commit, an inherited one. A reset deletes
     * both.
     */
    private Condition unchanged;

    /**
     * @param initial where to start without a stored offset
     * @param stored all keys under the prefix
     */
    OffsetStore(
            ActorSystem<?> system,
            String prefix,
            ProjectionDefinition<?> projection,
            Optional<Offset> initial,
            Result.GetResult stored) {
        this.shared = ActdStore.get(system);
        this.store = shared.store();
        this.key = prefix + projection.worker();
        this.revision = stored.revision();
        var range = SliceRange.of(projection.source());
        this.overlapping = range.map(own -> own.overlapping(prefix)).orElse(List.of());
        this.slices = range.map(own -> new SliceProgress(Persistence.get(system), prefix, own, initial, stored));
        var own = stored.keyValues().stream()
                .filter(offset -> offset.key().toString().equals(key))
                .findAny();
        this.start = slices.isPresent()
                ? slices.get().start()
                : own.flatMap(OffsetText::parse).or(() -> initial);
        this.unchanged = own.or(() -> slices.flatMap(SliceProgress::inherited))
                .map(offset -> Keys.key(offset.key()).hasModRevision(offset.modRevision()))
                .orElse(Keys.key(key).hasModRevision(0));
    }

    String key() {
        return key;
    }

    /** The offset after which the source must start. */
    Optional<Offset> start() {
        return start;
    }

    /** See {@link SliceProgress#isNew}. The calls may overlap with commits, but not with each other. */
    boolean isNew(Offset offset, long timestamp) {
        return slices.isEmpty() || slices.get().isNew(SliceOffset.of(offset), timestamp);
    }

    /**
     * Commits a transaction together with an offset. The result tells whether the transaction's own conditions held.
     *
     * @throws OffsetChangedException if this worker is fenced
     */
    Result.TxnResult commit(Transaction<Result.TxnResult> transaction, Offset offset) {
        if (offset instanceof TimestampOffset) {
            throw new IllegalArgumentException(
                    "the offset of an envelope must be a Sequence or a SliceOffset, not " + offset);
        }
        shared.checkNotRestored(); // the events in memory may no longer exist
        var fence = Stream.concat(
                        Stream.of(unchanged), overlapping.stream().map(keys -> keys.isOlderThan(revision + 1)))
                .toArray(Condition[]::new);
        var result = transaction
                .and(fence)
                .then(Op.put(key, OffsetText.format(offset)))
                .commit();
        if (result.succeeded()) {
            revision = result.revision();
            unchanged = Keys.key(key).hasModRevision(revision);
        } else if (!store.when(fence).commit().succeeded()) {
            throw new OffsetChangedException("another instance or an operator has changed the offset for " + key);
        }
        return result;
    }
}
