package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.StoreException;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.EventReader.Range;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.EventAdapters;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.PersistenceIdsQuery;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Queries the events of {@link ActdJournal}. For Scala, see {@link ScalaReadJournal}.
 *
 * <pre>{@code
 * PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER)
 * }</pre>
 *
 * <p>A {@code current…} query returns what was written before its stream started. The others continue with a watch.
 * No query returns deleted events, or depends on history that the store has compacted. A stream fails with a
 * {@link StoreException} if a read fails; restart it from the last offset.
 */
public final class ActdReadJournal
        implements PersistenceIdsQuery,
                CurrentPersistenceIdsQuery,
                EventsByPersistenceIdQuery,
                CurrentEventsByPersistenceIdQuery,
                EventsByTagQuery,
                CurrentEventsByTagQuery {
    /** The ID of the plugin. */
    public static final String IDENTIFIER = "actd.query";

    private static final int PARALLELISM = 8;

    private final JournalKeys keys;
    private final EventReader reader;
    private final KeyFeed feed;
    private final EventAdapters adapters;

    ActdReadJournal(ExtendedActorSystem system, String writePlugin) {
        var shared = ActdStore.get(system);
        var store = shared.store().async();
        this.keys = new JournalKeys(shared.prefix());
        this.reader = new EventReader(store, keys, SerializationExtension.get(system));
        this.feed = new KeyFeed(store);
        this.adapters = Persistence.get(system).adaptersFor(writePlugin);
    }

    /** The IDs that have had an event, in the order of their first events. Only {@link EventSourcedCleanup} removes one. */
    @Override
    public Source<String, NotUsed> currentPersistenceIds() {
        return feed.current(Keys.prefix(keys.idIndex()), 0).map(this::persistenceId);
    }

    /** {@link #currentPersistenceIds}, followed by new IDs. */
    @Override
    public Source<String, NotUsed> persistenceIds() {
        return feed.live(Keys.prefix(keys.idIndex()), 0).map(this::persistenceId);
    }

    private String persistenceId(KeyValue indexEntry) {
        return indexEntry.key().substring(keys.idIndex().length()).toString();
    }

    /** The events with sequence numbers between both bounds, inclusive. An event's offset is its sequence number. */
    @Override
    public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(String id, long from, long to) {
        return eventsUpTo(feed.current(keys.highest(id), 0), id, from, to);
    }

    /** {@link #currentEventsByPersistenceId}, followed by new events. Completes when {@code to} is reached. */
    @Override
    public Source<EventEnvelope, NotUsed> eventsByPersistenceId(String id, long from, long to) {
        return eventsUpTo(feed.live(keys.highest(id), 0), id, from, to);
    }

    /** The events of one entity that a query reads next. */
    private record Unread(Condition entity, Range range) {}

    /**
     * For each new highest sequence number, reads the events since the previous one. If the entity was deleted and
     * created again, it starts again at {@code from}.
     */
    private Source<EventEnvelope, NotUsed> eventsUpTo(
            Source<KeyValue, NotUsed> highest, String id, long from, long to) {
        if (Math.max(1, from) > to) return Source.empty();
        return highest.conflate((older, newer) -> newer)
                .takeWhile(stored -> JournalKeys.sequence(stored) < to, true)
                .scan(new Unread(keys.highest(id).isAbsent(), Range.EMPTY), (read, stored) -> {
                    var entity = keys.sameEntity(id, stored);
                    long next = entity.equals(read.entity) ? Math.max(from, read.range.to() + 1) : from;
                    return new Unread(entity, new Range(next, Math.min(JournalKeys.sequence(stored), to)));
                })
                .flatMapConcat(unread -> Source.unfoldAsync(unread.range, rest -> nextPage(id, rest, unread.entity)))
                .mapConcat(events -> events)
                .mapConcat(event -> envelopes(event, event.sequenceNr()));
    }

    private CompletionStage<Optional<Pair<Range, List<PersistentRepr>>>> nextPage(
            String id, Range range, Condition entity) {
        if (range.isEmpty()) return completedStage(Optional.empty());
        return reader.page(id, range, entity).thenApply(page -> Optional.of(Pair.create(page.rest(), page.events())));
    }

    /**
     * The events with that tag after an offset, in the order of their commits. An event's offset is a {@link Sequence}:
     * the store's revision times 1,000,000, plus the event's position among those of that tag and revision.
     *
     * @param offset exclusive; {@link Offset#noOffset} for all events
     * @throws IllegalArgumentException if the offset is of another type
     */
    @Override
    public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
        long after = KeyFeed.value(offset);
        return tagged(feed.current(Keys.prefix(keys.tagIndex(tag)), TagOffset.revision(after) - 1), tag, after);
    }

    /** {@link #currentEventsByTag}, followed by new events. */
    @Override
    public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
        long after = KeyFeed.value(offset);
        return tagged(feed.live(Keys.prefix(keys.tagIndex(tag)), TagOffset.revision(after) - 1), tag, after);
    }

    private Source<EventEnvelope, NotUsed> tagged(Source<KeyValue, NotUsed> index, String tag, long after) {
        return index.mapAsync(PARALLELISM, stored -> load(tag, stored, after)).mapConcat(Supplier::get);
    }

    /** The supplier throws if the events are unreadable. A failed stage would overtake the events before them. */
    private CompletionStage<Supplier<List<EventEnvelope>>> load(String tag, KeyValue stored, long after) {
        var entry = TagEntry.parse(keys, tag, stored);
        long firstOffset = TagOffset.of(stored.modRevision(), entry.position());
        long lastOffset = firstOffset + entry.sequences().size() - 1;
        if (lastOffset <= after) return completedStage(List::of);
        // Once the entry is deleted, its sequence numbers may belong to a new entity with the same ID.
        return reader.events(entry, Keys.key(stored.key()).hasModRevision(stored.modRevision()))
                .thenApply(events -> {
                    var envelopes = new ArrayList<EventEnvelope>();
                    for (var event : events) {
                        int position = Collections.binarySearch(entry.sequences(), event.sequenceNr());
                        long offset = firstOffset + position;
                        if (position >= 0 && offset > after) envelopes.addAll(envelopes(event, offset));
                    }
                    return envelopes;
                })
                .handle((envelopes, failure) -> () -> {
                    if (failure == null) return envelopes;
                    if (failure.getCause() instanceof StoreException unavailable) throw unavailable;
                    throw new IllegalStateException(
                            "failed to read the events " + entry.sequences() + " of " + entry.id()
                                    + "; to skip them, continue after the offset " + lastOffset,
                            failure.getCause());
                });
    }

    /** If an adapter splits the event, only the last part has its offset, so that a restart skips no part. */
    private List<EventEnvelope> envelopes(PersistentRepr event, long offset) {
        var adapted = adapters.get(event.payload().getClass()).fromJournal(event.payload(), event.manifest());
        var envelopes = new ArrayList<EventEnvelope>();
        for (var parts = CollectionConverters.asJava(adapted.events()).iterator(); parts.hasNext(); ) {
            var part = parts.next();
            envelopes.add(new EventEnvelope(
                    new Sequence(parts.hasNext() ? offset - 1 : offset),
                    event.persistenceId(),
                    event.sequenceNr(),
                    part,
                    event.timestamp(),
                    event.metadata()));
        }
        return envelopes;
    }
}
