package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.ProjectionIT.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.ProjectionManagement;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

@ActdTest
@Tag("slow")
class TimeQueryIT {
    private static final SliceRange LOWER = new SliceRange(0, 511);

    private static final SliceRange UPPER = new SliceRange(512, 1023);

    private static ActorSystem system;
    private static ActdReadJournal queries;
    private static Store store;

    /** The entity type, the tag and the name of the projection of this test. */
    private final String type = "type-" + UUID.randomUUID();

    private final Map<String, Long> sequenceNrs = new HashMap<>();

    @BeforeAll
    static void open(ActdCluster cluster) {
        system = JournalIT.start(cluster, ProjectionIT.SETTINGS);
        queries = PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER);
        store = ActdStore.get(system).store();
    }

    @AfterAll
    static void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private String idIn(SliceRange range) {
        return IntStream.range(0, 16)
                .mapToObj(i -> type + "|" + (char) ('a' + 64 * i))
                .filter(id -> queries.sliceForPersistenceId(id) / 512 == range.min() / 512)
                .findFirst()
                .orElseThrow();
    }

    /** Writes an event as a node whose clock shows that time. */
    private void write(SliceRange entity, String event, long timestamp) {
        var id = idIn(entity);
        long sequenceNr = sequenceNrs.merge(id, 1L, Long::sum);
        var original = new EventEnvelope(Offset.noOffset(), id, sequenceNr, event, timestamp);
        var payload = new MigratedEvent(original, new Tagged(event, Set.of(type)), "", sequenceNr - 1);
        PersistentEnvelope write =
                AtomicWrite.apply(PersistentRepr.apply(payload, sequenceNr, id, "", false, ActorRef.noSender(), "w"));
        var reply = Patterns.askWithReplyTo(
                Persistence.get(system).journalFor("", ConfigFactory.empty()),
                replyTo -> new JournalProtocol.WriteMessages(
                        CollectionConverters.asScala(List.of(write)).toList(), replyTo, 1),
                Duration.ofMinutes(1));
        assertEquals(
                "WriteMessagesSuccessful", reply.toCompletableFuture().join().toString());
    }

    private static TimestampOffset at(long millis) {
        return Offset.timestamp(Instant.ofEpochMilli(millis));
    }

    private static TimestampOffset at(long millis, String seenId, long seenSequenceNr) {
        var seen = CollectionConverters.asScala(Map.<String, Object>of(seenId, seenSequenceNr));
        return TimestampOffset.apply(Instant.ofEpochMilli(millis), scala.collection.immutable.Map.from(seen));
    }

    private static <T> List<T> all(Source<T, NotUsed> source) {
        return source.runWith(Sink.seq(), system).toCompletableFuture().join();
    }

    private void assertEvents(Offset offset, String... expected) {
        var events = List.of(expected);
        assertEquals(
                events,
                all(queries.<String>currentEventsBySlices(type, 0, 1023, offset).map(e -> e.event())));
        assertEquals(events, all(queries.currentEventsByTag(type, offset).map(EventEnvelope::event)));
        assertEquals(
                events,
                all(queries.<String>eventsBySlices(type, 0, 1023, offset)
                        .take(events.size())
                        .map(e -> e.event())));
        assertEquals(
                events,
                all(queries.eventsByTag(type, offset).take(events.size()).map(EventEnvelope::event)));
    }

    @Test
    void clocksDisagreeAndHistoryIsCompacted_startsAtTheFirstEventOfThatTime() {
        write(LOWER, "a", 100);
        write(UPPER, "ahead", 900);
        write(LOWER, "b", 200);
        write(LOWER, "c", 300);
        store.compact(store.put("marker", ""));

        assertEvents(TimestampOffset.Zero(), "a", "ahead", "b", "c");
        assertEvents(at(300), "ahead", "b", "c");
        assertEvents(Offset.timestamp(Instant.ofEpochMilli(900).plusNanos(1000)), "ahead", "b", "c");
        assertEvents(at(901));
        assertEvents(Offset.timestamp(Instant.MAX));
        assertEquals(
                List.of("c"),
                all(queries.<String>currentEventsBySlices(type, 0, 511, at(300)).map(e -> e.event())));
        assertThrows(IllegalArgumentException.class, () -> queries.eventsBySlices(type, 0, 1024, at(300)));
    }

    @Test
    void eventWithoutATimestamp_isNotMissed() {
        write(LOWER, "a", 100);
        write(LOWER, "unknown", 0);

        assertEvents(at(500), "unknown");
    }

    @Test
    void offsetHasSeenEvents_omitsOnlyThoseOfItsTime() {
        write(LOWER, "seen", 100);
        write(UPPER, "other entity", 100);
        write(LOWER, "same time", 100);
        write(LOWER, "later", 101);

        assertEvents(at(100, idIn(LOWER), 1), "other entity", "same time", "later");
        assertEvents(at(100, idIn(LOWER), 3), "other entity", "later");
    }

    @Test
    void writerIsBehindAfterTheTimeHasPassed_liveQueryReturnsItsEvents() {
        write(LOWER, "old", 100);
        var first =
                queries.eventsByTag(type, at(500)).runWith(Sink.head(), system).toCompletableFuture();
        var future = Instant.now().plus(Duration.ofDays(1));
        var tomorrow = queries.eventsByTag(type, Offset.timestamp(future)).runWith(Sink.head(), system);
        await("an event of the slow writer", () -> {
            write(LOWER, "behind", 200);
            return first.isDone();
        });
        write(LOWER, "tomorrow", future.toEpochMilli());

        assertEquals("behind", first.join().event());
        assertEquals("tomorrow", tomorrow.toCompletableFuture().join().event());
    }

    @Test
    @SuppressWarnings("unchecked")
    void durableStates_startAtTheTime() {
        DurableStateUpdateStore<String> states = DurableStateStoreRegistry.get(system)
                .getDurableStateStoreFor(DurableStateUpdateStore.class, "actd.state");
        var byTag = (DurableStateStoreQuery<String>) states;
        var bySlices = (DurableStateStoreBySliceQuery<String>) states;
        for (var name : List.of("old", "seen", "new", "deleted")) {
            long previous = System.currentTimeMillis();
            await("the next millisecond", () -> System.currentTimeMillis() > previous);
            states.upsertObject(type + "|" + name, 1, name, type)
                    .toCompletableFuture()
                    .join();
        }
        states.deleteObject(type + "|deleted", 2).toCompletableFuture().join();
        var seen = (UpdatedDurableState<String>)
                all(byTag.currentChanges(type, Offset.noOffset())).get(1);
        var offset = at(seen.timestamp(), seen.persistenceId(), 1);

        for (var changes : List.of(
                byTag.currentChanges(type, offset),
                byTag.changes(type, offset).take(2),
                bySlices.currentChangesBySlices(type, 0, 1023, offset),
                bySlices.changesBySlices(type, 0, 1023, offset).take(2))) {
            assertEquals(
                    List.of(type + "|new", type + "|deleted"), all(changes.map(DurableStateChange::persistenceId)));
        }
    }

    /** Starts a worker that appends its events to the key {@link #type}. */
    private ActorRef project(SliceRange range, long startMillis) {
        var projection = ActdProjection.exactlyOnce(
                ProjectionId.of(type, range.key()),
                EventSourcedProvider.<String>eventsBySlices(
                        Adapter.toTyped(system), "actd.query", type, range.min(), range.max()),
                (transaction, envelope) ->
                        transaction.put(type, transaction.get(type).orElse(Bytes.EMPTY) + envelope.event()),
                ProjectionOptions.<org.apache.pekko.persistence.query.typed.EventEnvelope<String>>defaults()
                        .withStartTime(Instant.ofEpochMilli(startMillis)));
        return Adapter.toClassic(Adapter.spawnAnonymous(system, projection));
    }

    private void assertProjected(String expected) {
        await(expected, () -> projected().length() >= expected.length());
        assertEquals(expected, projected());
    }

    private String projected() {
        return store.get(type).map(KeyValue::asString).orElse("");
    }

    @Test
    void rangeWithoutAnOffsetIsMerged_stillStartsAtTheStartTime() throws Exception {
        write(LOWER, "a", 100);
        write(UPPER, "A", 100);
        write(LOWER, "b", 200);
        var lower = project(LOWER, 200);
        assertProjected("b");
        Ledger.stop(system, lower);
        write(LOWER, "c", 150);
        write(UPPER, "B", 200);
        write(UPPER, "C", 150);

        project(new SliceRange(0, 1023), 200);

        assertProjected("bcBC");
    }

    @Test
    void offsetIsUpdatedToATime_continuesThere() {
        write(LOWER, "a", 100);
        write(LOWER, "b", 200);
        write(LOWER, "c", 200);
        write(LOWER, "d", 300);
        project(LOWER, 300);
        assertProjected("d");
        var id = ProjectionId.of(type, LOWER.key());
        var management = ProjectionManagement.get(Adapter.toTyped(system));
        var offset = at(200, idIn(LOWER), 2);

        management.pause(id).toCompletableFuture().join();
        management.updateOffset(id, offset).toCompletableFuture().join();
        assertEquals(
                Optional.of(offset),
                management.getOffset(id).toCompletableFuture().join());
        management.resume(id).toCompletableFuture().join();

        assertProjected("dcd");
    }
}
