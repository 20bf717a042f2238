package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.StoreException;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.EventReader.Range;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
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
import org.apache.pekko.persistence.query.javadsl.PagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.PersistenceIdsQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.LoadEventQuery;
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
 * <p>A {@code current…} query returns what was written before its stream started. The others continue with a watch. No
 * query returns events that were deleted before it started, or depends on history that the store has compacted. A
 * stream fails with a {@link StoreException} if a read fails; restart it from the last offset.
 *
 * <p>The queries by tag and by slices also accept a {@code TimestampOffset}. They then start at the first event, in the
 * order of commits, that was written at or after that time, and omit the events that the offset has seen. To find that
 * event, they read all earlier ones. The offsets of the results are the usual ones.
 *
 * <p>With Pekko 1.2 or newer, the instance is also a {@code CurrentLastSequenceNumberByPersistenceIdQuery}.
 */
public class ActdReadJournal
        implements PersistenceIdsQuery,
                CurrentPersistenceIdsQuery,
                PagedPersistenceIdsQuery,
                EventsByPersistenceIdQuery,
                CurrentEventsByPersistenceIdQuery,
                EventsByTagQuery,
                CurrentEventsByTagQuery,
                EventsBySliceQuery,
                CurrentEventsBySliceQuery,
                EventTimestampQuery,
                LoadEventQuery {
    /** The ID of the plugin. */
    public static final String IDENTIFIER = "actd.query";

    private final JournalKeys keys;
    private final EventReader reader;
    private final KeyFeed feed;
    private final IdIndexMigration idIndexMigration;
    private final EventAdapters adapters;
    private final EventLoader loader;
    private final SliceQueries slices;
    private final TimeQueries times;

    ActdReadJournal(ExtendedActorSystem system, ActdStore shared, EventAdapters adapters) {
        var store = shared.store().async();
        this.keys = new JournalKeys(shared.prefix());
        this.reader = new EventReader(store, keys, SerializationExtension.get(system));
        this.feed = new KeyFeed(shared.store());
        this.idIndexMigration = new IdIndexMigration(store, keys, feed);
        this.adapters = adapters;
        this.loader = new EventLoader(store, keys, SerializationExtension.get(system));
        this.slices = new SliceQueries(keys, feed, loader, Persistence.get(system), this::adapt);
        this.times = new TimeQueries(store, Keys.key(keys.journals().from()));
    }

    /**
     * The IDs that have had an event, in the order of their first events. Only {@link EventSourcedCleanup} removes one.
     */
    @Override
    public Source<String, NotUsed> currentPersistenceIds() {
        return afterMigration(feed.current(Keys.prefix(keys.idIndex()), 0).map(this::persistenceId));
    }

    /**
     * A page of the IDs of {@link #currentPersistenceIds()}, in the order of their bytes in UTF-8. It may include IDs
     * that are added while the stream runs.
     *
     * @param afterId exclusive; the last ID of the previous page, which may have been deleted since
     * @param limit the maximum number of IDs; {@link Long#MAX_VALUE} for all
     * @throws IllegalArgumentException if the limit is not positive
     */
    @Override
    public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
        return afterMigration(feed.ids(keys.idIndex(), afterId, limit));
    }

    /** {@link #currentPersistenceIds()}, followed by new IDs. */
    @Override
    public Source<String, NotUsed> persistenceIds() {
        return afterMigration(feed.live(Keys.prefix(keys.idIndex()), 0).map(this::persistenceId));
    }

    private Source<String, NotUsed> afterMigration(Source<String, NotUsed> ids) {
        return Source.lazyCompletionStage(idIndexMigration::run)
                .mapMaterializedValue(ready -> NotUsed.getInstance())
                .flatMapConcat(done -> ids);
    }

    private String persistenceId(KeyValue indexEntry) {
        return indexEntry.key().substring(keys.idIndex().length()).toString();
    }

    /**
     * The sequence number of an entity's last event, also if that event is deleted. It is empty if the ID has had no
     * event, or after an {@link EventSourcedCleanup}. The stage fails with a {@link StoreException} if the read fails.
     */
    public CompletionStage<Optional<Long>> currentLastSequenceNumberByPersistenceId(String id) {
        return reader.highest(id);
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
     * @param offset exclusive; a {@code Sequence}, a {@code TimestampOffset}, or {@link Offset#noOffset} for all events
     * @throws IllegalArgumentException if the offset is of another type
     */
    @Override
    public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
        return times.eventsByTag(offset, start -> {
            long after = KeyFeed.value(start);
            return tagged(feed.current(Keys.prefix(keys.tagIndex(tag)), TagOffset.revision(after) - 1), tag, after);
        });
    }

    /** {@link #currentEventsByTag}, followed by new events. */
    @Override
    public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
        return times.eventsByTag(offset, start -> {
            long after = KeyFeed.value(start);
            return tagged(feed.live(Keys.prefix(keys.tagIndex(tag)), TagOffset.revision(after) - 1), tag, after);
        });
    }

    private Source<EventEnvelope, NotUsed> tagged(Source<KeyValue, NotUsed> index, String tag, long after) {
        return loader.load(index.map(stored -> pointer(tag, stored)))
                .mapConcat(loaded -> taggedEnvelopes(tag, loaded, after));
    }

    private EventLoader.Pointer pointer(String tag, KeyValue stored) {
        var entry = TagEntry.parse(keys, tag, stored);
        var events = keys.events(entry.id());
        long first = entry.sequences().get(0);
        return first == entry.last()
                ? new EventLoader.Pointer(stored, entry.id(), Keys.key(events.at(first)), false)
                : new EventLoader.Pointer(stored, entry.id(), events.between(first, entry.last()), true);
    }

    private List<EventEnvelope> taggedEnvelopes(String tag, EventLoader.Loaded loaded, long after) {
        var stored = loaded.pointer().origin();
        var entry = TagEntry.parse(keys, tag, stored);
        long firstOffset = TagOffset.of(stored.modRevision(), entry.position());
        long lastOffset = firstOffset + entry.sequences().size() - 1;
        var envelopes = new ArrayList<EventEnvelope>();
        if (lastOffset <= after) return envelopes;
        try {
            for (var event : loader.events(loaded)) {
                int position = Collections.binarySearch(entry.sequences(), event.sequenceNr());
                long offset = firstOffset + position;
                if (position >= 0 && offset > after) envelopes.addAll(envelopes(event, offset));
            }
        } catch (Exception e) { // Scala also throws checked ones
            throw new IllegalStateException(
                    "failed to read the events " + entry.sequences() + " of " + entry.id()
                            + "; to skip them, continue after the offset " + lastOffset,
                    e);
        }
        return envelopes;
    }

    /**
     * The events of an entity type whose slices are between both bounds, inclusive, in the order of their commits.
     *
     * @param entityType the part of the persistence IDs before the first {@code |}; empty for IDs without one
     * @param offset exclusive; a {@link SliceOffset} from any range of slices, a {@code TimestampOffset}, or
     *     {@link Offset#noOffset} for all events
     * @throws IllegalArgumentException if the offset is of another class or entity type, or the range is not within 0
     *     to 1023
     */
    @Override
    public <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> currentEventsBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return times.eventsBySlices(offset, after -> slices.<E>current(entityType, minSlice, maxSlice, after));
    }

    /** {@link #currentEventsBySlices}, followed by new events. */
    @Override
    public <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return times.eventsBySlices(offset, after -> slices.<E>live(entityType, minSlice, maxSlice, after));
    }

    /** The slice of an entity, from 0 to 1023. */
    @Override
    public int sliceForPersistenceId(String id) {
        return slices.persistence().sliceForPersistenceId(id);
    }

    /**
     * Divides the slices into equal ranges, whose bounds are inclusive.
     *
     * @throws IllegalArgumentException if the number is not a divisor of 1024
     */
    @Override
    public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
        return slices.persistence().getSliceRanges(numberOfRanges);
    }

    /** The time at which an event was written, by its writer's clock; empty if there is no such event. */
    @Override
    public CompletionStage<Optional<Instant>> timestampOf(String id, long sequenceNr) {
        return slices.find(id, sequenceNr)
                .thenApply(found -> found.map(envelope -> Instant.ofEpochMilli(envelope.timestamp())));
    }

    /**
     * Reads one event, or its first part if an adapter splits it. The stage fails with {@link NoSuchElementException}
     * if there is none.
     */
    @Override
    public <E> CompletionStage<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
            String id, long sequenceNr) {
        return slices.<E>find(id, sequenceNr)
                .thenApply(found ->
                        found.orElseThrow(() -> new NoSuchElementException(id + " has no event " + sequenceNr)));
    }

    private List<Object> adapt(PersistentRepr event) {
        var adapted = adapters.get(event.payload().getClass()).fromJournal(event.payload(), event.manifest());
        return CollectionConverters.asJava(adapted.events());
    }

    /** If an adapter splits the event, only the last part has its offset, so that a restart skips no part. */
    private List<EventEnvelope> envelopes(PersistentRepr event, long offset) {
        var envelopes = new ArrayList<EventEnvelope>();
        for (var parts = adapt(event).iterator(); parts.hasNext(); ) {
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
