package io.actd.pekko.persistence;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.stream.javadsl.Source;
import scala.Option;

/**
 * The queries by slice. They need no index, and so cost the writers nothing: the keys of one entity type are adjacent,
 * and the key of an atomic write is written once, so its revision is that of its commit. A query scans those keys
 * without their values.
 *
 * @param adapter applies the journal's event adapters
 */
record SliceQueries(
        JournalKeys keys,
        KeyFeed feed,
        EventLoader loader,
        Persistence persistence,
        Function<PersistentRepr, List<Object>> adapter) {
    <E> Source<EventEnvelope<E>, NotUsed> current(String entityType, int minSlice, int maxSlice, Offset offset) {
        var after = SliceOffset.of(offset);
        return load(feed.current(scan(entityType), wanted(entityType, minSlice, maxSlice, after)), after);
    }

    <E> Source<EventEnvelope<E>, NotUsed> live(String entityType, int minSlice, int maxSlice, Offset offset) {
        var after = SliceOffset.of(offset);
        return load(feed.live(scan(entityType), wanted(entityType, minSlice, maxSlice, after)), after);
    }

    /** Finds one event. If an adapter splits it, the result is the first part. */
    <E> CompletionStage<Optional<EventEnvelope<E>>> find(String id, long sequenceNr) {
        var write = Op.get(keys.events(id).between(Math.max(0, sequenceNr), Long.MAX_VALUE))
                .keysOnly()
                .limit(1);
        return loader.store()
                .get(write)
                .thenCompose(found -> loader.read(
                        found.keyValues().stream().map(this::pointer).toList()))
                .thenApply(found -> found.stream()
                        .flatMap(loaded -> this.<E>envelopes(loaded, SliceOffset.START).stream())
                        .filter(envelope -> envelope.sequenceNr() == sequenceNr)
                        .findFirst());
    }

    private Op.Get scan(String entityType) {
        return Op.get(keys.entitiesOf(entityType)).keysOnly();
    }

    private Predicate<KeyValue> wanted(String entityType, int minSlice, int maxSlice, SliceOffset after) {
        var filter = new SliceFilter(persistence, entityType, minSlice, maxSlice, after);
        return stored -> stored.modRevision() >= after.revision()
                && keys.idOfWrite(stored.key())
                        .filter(id -> filter.includes(lastOffset(id, stored)))
                        .isPresent();
    }

    private static SliceOffset lastOffset(String id, KeyValue write) {
        return new SliceOffset(write.modRevision(), id, JournalKeys.Numbered.sequence(write), 0);
    }

    private EventLoader.Pointer pointer(KeyValue write) {
        return new EventLoader.Pointer(write, keys.idOfWrite(write.key()).orElseThrow(), Keys.key(write.key()), true);
    }

    private <E> Source<EventEnvelope<E>, NotUsed> load(Source<KeyValue, NotUsed> writes, SliceOffset after) {
        return loader.load(writes.map(this::pointer)).mapConcat(loaded -> this.<E>envelopes(loaded, after));
    }

    @SuppressWarnings("unchecked") // In Pekko's interfaces, the caller chooses the type of the events.
    private <E> List<EventEnvelope<E>> envelopes(EventLoader.Loaded loaded, SliceOffset after) {
        var id = loaded.pointer().id();
        var last = lastOffset(id, loaded.pointer().origin());
        int slice = persistence.sliceForPersistenceId(id);
        var envelopes = new ArrayList<EventEnvelope<E>>();
        try {
            for (var event : loader.events(loaded)) {
                var parts = adapter.apply(event);
                for (int i = 0; i < parts.size(); i++) {
                    var offset = new SliceOffset(last.revision(), id, event.sequenceNr(), parts.size() - 1 - i);
                    if (!offset.isAfter(after)) continue;
                    envelopes.add(new EventEnvelope<>(
                            offset,
                            id,
                            event.sequenceNr(),
                            Option.apply((E) parts.get(i)),
                            event.timestamp(),
                            event.metadata(),
                            last.entityType(),
                            slice));
                }
            }
        } catch (Exception e) { // Scala also throws checked ones
            throw new IllegalStateException(
                    "failed to read the write of " + id + " that ends with event " + last.sequenceNr()
                            + "; to skip it, continue after the offset " + last,
                    e);
        }
        return envelopes;
    }
}
