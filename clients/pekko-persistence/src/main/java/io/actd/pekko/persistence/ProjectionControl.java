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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimestampOffset;

/** Reads and changes the stored offset and the pause of one worker, for Pekko's {@code ProjectionManagement}. */
final class ProjectionControl {
    private static final int MAX_CONFLICTS = 100;

    private final ActorSystem<?> system;
    private final ProjectionDefinition<?> projection;
    private final AsyncStore store;
    private final ProjectionKeys keys;
    private final String offsetKey;
    private final String pauseKey;

    ProjectionControl(ActorSystem<?> system, ProjectionDefinition<?> projection) {
        this.system = system;
        this.projection = projection;
        this.store = ActdStore.get(system).store().async();
        this.keys = ProjectionKeys.of(system, projection.id().name());
        this.offsetKey = keys.offsetPrefix() + projection.worker();
        this.pauseKey = keys.pausedWorkerPrefix() + projection.id().key();
    }

    /** Reads whether this worker or the whole projection is paused. */
    CompletionStage<Boolean> isPaused() {
        return store.when(Keys.key(keys.paused()).isAbsent(), Keys.key(pauseKey).isAbsent())
                .commit()
                .thenApply(running -> !running.succeeded());
    }

    CompletionStage<Done> setPaused(boolean paused) {
        return store.when()
                .then(paused ? Op.put(pauseKey, "") : Op.delete(pauseKey))
                .commit()
                .thenApply(stored -> Done.getInstance());
    }

    /** Reads the offset after which the worker continues. With slices, it may be that of an earlier range. */
    CompletionStage<Optional<Offset>> offset() {
        return store.getAll(Keys.prefix(keys.offsetPrefix()))
                .thenApply(stored ->
                        new OffsetStore(system, keys.offsetPrefix(), projection, Optional.empty(), stored).start());
    }

    /**
     * Replaces the offset, which fences all instances that process this worker's events. The stage fails with an
     * {@link IllegalArgumentException} if the worker could not continue from it.
     *
     * @param offset {@link Offset#noOffset} clears the offset
     */
    CompletionStage<Done> setOffset(Object offset) {
        return setOffset(offset, MAX_CONFLICTS);
    }

    private CompletionStage<Done> setOffset(Object offset, int retries) {
        return store.getAll(Keys.prefix(keys.offsetPrefix()))
                .thenCompose(stored -> replace(checked(offset, stored), stored))
                .thenCompose(result -> {
                    if (result.succeeded()) return CompletableFuture.completedFuture(Done.getInstance());
                    if (retries == 0) throw new IllegalStateException("other workers keep changing " + offsetKey);
                    return setOffset(offset, retries - 1);
                });
    }

    private Optional<Offset> checked(Object offset, Result.GetResult stored) {
        if (offset.equals(Offset.noOffset())) return Optional.empty();
        if (offset instanceof TimestampOffset time) return Optional.of(time);
        boolean bySlices = SliceRange.of(projection.source()).isPresent();
        boolean supported = offset instanceof SliceOffset || (offset instanceof Sequence && !bySlices);
        var current =
                find(stored, offsetKey).flatMap(OffsetText::parse).filter(own -> !(own instanceof TimestampOffset));
        if (!supported
                || current.filter(own -> !own.getClass().isInstance(offset)).isPresent()) {
            throw new IllegalArgumentException("the offset of " + offsetKey
                    + " must be a TimestampOffset, or a Sequence or a SliceOffset as in its envelopes, not the "
                    + offset.getClass().getSimpleName() + " " + offset);
        }
        if (offset instanceof SliceOffset slice && current.isPresent()) {
            slice.checkEntityType(SliceOffset.of(current.get()).entityType());
        }
        return Optional.of((Offset) offset);
    }

    private CompletionStage<Result.TxnResult> replace(Optional<Offset> offset, Result.GetResult stored) {
        var range = SliceRange.of(projection.source());
        // Only a put, unlike a delete, is certain to fence the workers of other ranges.
        if (range.isPresent()) return replaceSlices(range.get(), offset.orElse(SliceOffset.START), stored);
        Op write = offset.isPresent() ? Op.put(offsetKey, OffsetText.format(offset.get())) : Op.delete(offsetKey);
        return store.when().then(write).commit();
    }

    /**
     * A slice has the highest offset of the ranges that contain it, so all ranges that overlap the worker's are
     * deleted. The other slices of a larger range keep its offset, in keys for the halves that remain.
     */
    private CompletionStage<Result.TxnResult> replaceSlices(SliceRange own, Offset offset, Result.GetResult stored) {
        var prefix = keys.offsetPrefix();
        var overlapping = own.overlapping(prefix);
        var writes = new ArrayList<Op>();
        // A transaction must not put a key within a range that it deletes.
        var key = Bytes.of(offsetKey);
        writes.add(Op.delete(Keys.range(overlapping.get(0).from(), key)));
        writes.add(Op.put(offsetKey, OffsetText.format(offset)));
        writes.add(Op.delete(overlapping.get(0).after(key)));
        overlapping.stream().skip(1).forEach(outer -> writes.add(Op.delete(outer)));
        var enclosing = own.enclosing();
        var unchanged = new ArrayList<Condition>();
        for (int i = 0; i < enclosing.size(); i++) {
            unchanged.add(isUnchanged(stored, prefix + enclosing.get(i).key()));
            var half = prefix + enclosing.get(i).halfWithout(own).key();
            var outer = enclosing.subList(i, enclosing.size()).stream().map(range -> prefix + range.key());
            var inherited = highest(stored, outer);
            if (SliceProgress.ORDER.compare(inherited, highest(stored, Stream.of(half))) > 0) {
                unchanged.add(isUnchanged(stored, half));
                writes.add(Op.put(half, OffsetText.format(inherited)));
            }
        }
        return store.when(unchanged.toArray(Condition[]::new))
                .then(writes.toArray(Op[]::new))
                .commit();
    }

    private static Condition isUnchanged(Result.GetResult stored, String key) {
        return Keys.key(key)
                .hasModRevision(find(stored, key).map(KeyValue::modRevision).orElse(0L));
    }

    private static Offset highest(Result.GetResult stored, Stream<String> keys) {
        return keys.flatMap(key -> find(stored, key).flatMap(OffsetText::parse).stream())
                .max(SliceProgress.ORDER)
                .orElse(SliceOffset.START);
    }

    private static Optional<KeyValue> find(Result.GetResult stored, String key) {
        return stored.keyValues().stream()
                .filter(offset -> offset.key().toString().equals(key))
                .findAny();
    }
}
