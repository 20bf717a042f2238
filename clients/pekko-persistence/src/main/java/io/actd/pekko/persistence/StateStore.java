package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.protocol.PluginKeys;
import java.security.SecureRandom;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.query.javadsl.DurableStateStorePagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Durable state. Each id has one key, which only {@link #deleteKeys} deletes, so its version in the store gives Pekko's
 * revision of the {@link StoredState}. Offsets of changes are revisions of the store. If a state changes several times
 * before a reader gets to it, the reader may see only the newest value.
 *
 * <p>The queries by slices need no index, because the keys of one entity type are adjacent. Their offsets are of the
 * class {@link SliceOffset}.
 */
final class StateStore
        implements DurableStateUpdateStore<Object>,
                DurableStateStoreQuery<Object>,
                DurableStateStoreBySliceQuery<Object>,
                DurableStateStorePagedPersistenceIdsQuery<Object> {
    private static final int PARALLELISM = 8;
    private static final long LATEST_REVISION = 0;

    private final ActdStore shared;
    private final AsyncStore store;
    private final KeyFeed feed;
    private final TimeQueries times;
    private final Serialization serialization;
    private final Persistence persistence;
    private final String states;
    private final String tags;
    private final long writer = new SecureRandom().nextLong();
    private final PerIdSequencer sequencer = new PerIdSequencer();
    private final StateLives lives = new StateLives();
    private final LastWrites lastWrites = new LastWrites();

    StateStore(ExtendedActorSystem system, ActdStore shared) {
        this.shared = shared;
        shared.shutDownOnRestore();
        this.store = shared.store().async();
        this.feed = new KeyFeed(shared.store());
        this.serialization = SerializationExtension.get(system);
        this.persistence = Persistence.get(system);
        this.states = shared.prefix() + PluginKeys.STATE;
        this.tags = shared.prefix() + PluginKeys.STATE_TAG;
        this.times = new TimeQueries(store, Keys.key(states));
    }

    @Override
    public CompletionStage<GetObjectResult<Object>> getObject(String id) {
        return read(id).thenApply(found -> {
            var payload = found.payload();
            Optional<Object> state = payload.isEmpty() ? Optional.empty() : Optional.of(payload.object(serialization));
            return new GetObjectResult<>(state, found.revision());
        });
    }

    CompletionStage<StoredState> read(String id) {
        return sequencer.then(id, () -> store.get(states + id).thenApply(found -> {
            lives.seen(id, found.map(KeyValue::createRevision).orElse(0L));
            return found.map(StoredState::of).orElse(StoredState.NONE);
        }));
    }

    /** Stores a state with any revision. Fails if the ID already has another. */
    CompletionStage<Done> create(String id, StoredState state) {
        shared.checkNotRestored();
        return replace(id, 0, "", state.asFirstVersion());
    }

    @Override
    public CompletionStage<Done> upsertObject(String id, long revision, Object value, String tag) {
        var payload = Payload.of(serialization, tag, System.currentTimeMillis(), value);
        return write(id, revision, oldTag -> payload);
    }

    /** Deletes a state. As for a write, {@code revision} is the next after the stored one. */
    @Override
    public CompletionStage<Done> deleteObject(String id, long revision) {
        return write(id, revision, Payload::none);
    }

    @Override
    @Deprecated
    public CompletionStage<Done> deleteObject(String id) {
        return getObject(id).thenCompose(found -> deleteObject(id, found.revision() + 1));
    }

    /** Deletes a state together with its revision, so that the ID starts again at revision 1. */
    CompletionStage<Done> deleteKeys(String id) {
        var key = Keys.key(states + id);
        return store.get(states + id).thenCompose(found -> {
            if (found.isEmpty()) return CompletableFuture.completedStage(Done.getInstance());
            var tag = Payload.of(found.get().value()).tag();
            return store.when(key.hasModRevision(found.get().modRevision()))
                    .then(Op.delete(key), Op.delete(tags + tag + PluginKeys.SEPARATOR + id))
                    .commit()
                    .thenCompose(done ->
                            done.succeeded() ? CompletableFuture.completedStage(Done.getInstance()) : deleteKeys(id));
        });
    }

    /**
     * If a command was stashed behind a delete, Pekko 1.2.1 to 1.7.0 reuse the revision of that delete. From then on,
     * the actor's revision lags behind the key's version.
     */
    private boolean continuesOwnWrites(Payload old, long revision) {
        return old.writer() == writer
                && (revision == old.revision() + 1 || (old.isEmpty() && revision <= old.revision()));
    }

    /**
     * Needs no read if the key is still as this plugin has last written it.
     *
     * @param change makes the new payload from the tag of the stored one
     */
    private CompletionStage<Done> write(String id, long revision, Function<String, Payload> change) {
        return sequencer.then(id, () -> {
            var last = lastWrites.get(id, revision - 1);
            if (last == null) return readAndWrite(id, revision, change);
            shared.checkNotRestored();
            var payload = change.apply(last.tag()).asState(revision, writer);
            var metadata = last.metadata();
            return replace(
                            id,
                            last.modRevision(),
                            last.tag(),
                            metadata == null ? payload : payload.withMetadata(metadata))
                    .exceptionallyCompose(failure -> failure.getCause() instanceof ConcurrentModificationException
                            ? readAndWrite(id, revision, change)
                            : CompletableFuture.failedStage(failure));
        });
    }

    private CompletionStage<Done> readAndWrite(String id, long revision, Function<String, Payload> change) {
        return store.get(states + id).thenCompose(found -> {
            shared.checkNotRestored();
            found.ifPresent(key -> lives.requireSame(id, key));
            var state = found.map(StoredState::of).orElse(StoredState.NONE);
            var old = state.payload();
            long stored = state.revision();
            if (revision != stored + 1 && !continuesOwnWrites(old, revision)) {
                throw new ConcurrentModificationException(
                        "revision " + revision + " of " + id + " does not follow what is stored, revision " + stored);
            }
            return replace(
                    id,
                    found.map(KeyValue::modRevision).orElse(0L),
                    old.tag(),
                    state.followedBy(change.apply(old.tag()).asState(revision, writer)));
        });
    }

    private CompletionStage<Done> replace(String id, long modRevision, String oldTag, Payload payload) {
        var key = Keys.key(states + id);
        var value = payload.bytes();
        var txn = store.when(key.hasModRevision(modRevision))
                .then(Op.put(key.from(), value))
                .otherwise(Op.get(key));
        if (!payload.tag().isEmpty()) txn = txn.then(Op.put(tags + payload.tag() + PluginKeys.SEPARATOR + id, ""));
        if (!oldTag.isEmpty() && !oldTag.equals(payload.tag())) {
            txn = txn.then(Op.delete(tags + oldTag + PluginKeys.SEPARATOR + id));
        }
        // The condition of a first write holds again once the key is deleted, so it must not be executed twice.
        if (modRevision > 0) txn = txn.idempotent();
        return txn.commit().handle((done, failure) -> {
            if (failure != null) throw SizeLimits.explain(failure, "the state of " + id, value.length());
            if (done.succeeded()) {
                lastWrites.put(
                        id,
                        new LastWrites.Write(payload.revision(), done.revision(), payload.tag(), payload.metadata()));
            } else {
                lastWrites.remove(id);
            }
            // The key already has this value if the first response was lost.
            if (done.succeeded()
                    || done.getResult(0).first().map(KeyValue::value).equals(Optional.of(value))) {
                if (modRevision == 0) {
                    lives.seen(
                            id,
                            done.succeeded()
                                    ? done.revision()
                                    : done.getResult(0).keyValues().get(0).createRevision());
                }
                return Done.getInstance();
            }
            throw new ConcurrentModificationException("another writer has changed " + id);
        });
    }

    private Source<DurableStateChange<Object>, NotUsed> read(
            Source<KeyValue, NotUsed> tagIndex, String tag, long revision) {
        return tagIndex.mapAsync(PARALLELISM, indexEntry -> load(indexEntry, tag, revision))
                .filter(Optional::isPresent)
                .map(Optional::get);
    }

    /**
     * Loads a state; empty if it has changed since its tag index entry was written, because the later change has its
     * own entry.
     */
    private CompletionStage<Optional<DurableStateChange<Object>>> load(KeyValue indexEntry, String tag, long revision) {
        var name = indexEntry.key().toString();
        var id = name.substring(name.indexOf(PluginKeys.SEPARATOR) + 1);
        return store.get(Op.get(states + id).at(revision)).thenApply(found -> found.first()
                .filter(state -> state.modRevision() == indexEntry.modRevision())
                .flatMap(state -> {
                    var stored = StoredState.of(state);
                    if (!stored.payload().tag().equals(tag)) return Optional.empty();
                    return Optional.of(change(id, stored, new Sequence(state.modRevision())));
                }));
    }

    private DurableStateChange<Object> change(String id, StoredState stored, Offset offset) {
        long revision = stored.revision();
        var payload = stored.payload();
        return payload.isEmpty()
                ? new DeletedDurableState<>(id, revision, offset, payload.time())
                : new UpdatedDurableState<>(id, revision, payload.object(serialization), offset, payload.time());
    }

    private Keys tagIndex(String tag) {
        return Keys.prefix(tags + tag + PluginKeys.SEPARATOR);
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
        return times.changes(offset, after -> currentChangesAfter(tag, KeyFeed.value(after)));
    }

    private Source<DurableStateChange<Object>, NotUsed> currentChangesAfter(String tag, long from) {
        return feed.snapshot(tagIndex(tag))
                .flatMapConcat(snapshot -> read(Source.from(KeyFeed.after(snapshot, from)), tag, snapshot.revision()));
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
        return times.changes(
                offset, after -> read(feed.live(tagIndex(tag), KeyFeed.value(after)), tag, LATEST_REVISION));
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return times.changes(
                offset, after -> currentChangesOf(entityType, inSlices(entityType, minSlice, maxSlice, after)));
    }

    /** Reads at one revision, because it would otherwise omit a state that changes while the stream runs. */
    private Source<DurableStateChange<Object>, NotUsed> currentChangesOf(
            String entityType, Predicate<KeyValue> wanted) {
        return Source.single(Op.get(states).countOnly())
                .mapAsync(1, store::get)
                .flatMapConcat(now ->
                        withValues(feed.current(statesOf(entityType).at(now.revision()), wanted), now.revision()));
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return times.changes(offset, after -> {
            var wanted = inSlices(entityType, minSlice, maxSlice, after);
            return withValues(feed.live(statesOf(entityType), wanted), LATEST_REVISION);
        });
    }

    private Op.Get statesOf(String entityType) {
        return Op.get(Keys.prefix(states + SliceFilter.idPrefix(entityType))).keysOnly();
    }

    private Predicate<KeyValue> inSlices(String entityType, int minSlice, int maxSlice, Offset offset) {
        var filter = new SliceFilter(persistence, entityType, minSlice, maxSlice, SliceOffset.of(offset));
        return state -> filter.includes(sliceOffset(state));
    }

    private SliceOffset sliceOffset(KeyValue state) {
        var id = state.key().toString().substring(states.length());
        return new SliceOffset(state.modRevision(), id, state.version(), 0);
    }

    private Source<DurableStateChange<Object>, NotUsed> withValues(Source<KeyValue, NotUsed> keys, long revision) {
        return keys.mapAsync(PARALLELISM, key -> withValue(key, revision))
                .mapConcat(found -> found.stream().map(this::sliceChange).toList());
    }

    /**
     * Reads the value of a scanned key; a key from the watch already has one. The result is empty if the state has
     * changed since the scan, because the watch reports that change.
     */
    private CompletionStage<Optional<KeyValue>> withValue(KeyValue key, long revision) {
        if (key.value().length() > 0) return CompletableFuture.completedStage(Optional.of(key));
        return store.get(Op.get(Keys.key(key.key())).at(revision))
                .thenApply(found -> found.first().filter(state -> state.modRevision() == key.modRevision()));
    }

    private DurableStateChange<Object> sliceChange(KeyValue state) {
        var offset = sliceOffset(state);
        try {
            return change(offset.persistenceId(), StoredState.of(state), offset);
        } catch (Exception e) { // Scala also throws checked ones
            throw new IllegalStateException(
                    "failed to read the state of " + offset.persistenceId() + "; to skip it, continue after the offset "
                            + offset,
                    e);
        }
    }

    @Override
    public int sliceForPersistenceId(String id) {
        return persistence.sliceForPersistenceId(id);
    }

    @Override
    public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
        return persistence.getSliceRanges(numberOfRanges);
    }

    /** Includes the IDs of deleted states, which keep their keys. */
    @Override
    public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
        return feed.ids(Bytes.of(states), afterId, limit);
    }
}
