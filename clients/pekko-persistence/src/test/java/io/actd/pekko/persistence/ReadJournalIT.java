package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.ReadEventAdapter;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.javadsl.CurrentLastSequenceNumberByPersistenceIdQuery;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

@ActdTest
@Tag("slow")
class ReadJournalIT {
    private static final long END = Long.MAX_VALUE;

    private ActorSystem system;
    private ActdReadJournal queries;
    private Store store;

    /** Reads the event 7 as "7a" and "7b". */
    public static final class Splitter implements ReadEventAdapter {
        @Override
        public EventSeq fromJournal(Object event, String manifest) {
            return EventSeq.create(event + "a", event + "b");
        }
    }

    /** Deletes the entity "p" when it reads the event 1L, and drops all events. */
    public record Deleter(ExtendedActorSystem system) implements ReadEventAdapter {
        @Override
        public EventSeq fromJournal(Object event, String manifest) {
            if (event.equals(1L)) {
                new EventSourcedCleanup(system)
                        .deleteAll("p")
                        .toCompletableFuture()
                        .join();
            }
            return EventSeq.empty();
        }
    }

    @BeforeEach
    void open(ActdCluster cluster) {
        system = JournalIT.start(
                cluster, """
                actd.prefix = "%s/"
                actd.journal.event-adapters.splitter = "%s"
                actd.journal.event-adapters.deleter = "%s"
                actd.journal.event-adapter-bindings { "java.lang.Integer" = splitter, "java.lang.Long" = deleter }
                """.formatted(UUID.randomUUID(), Splitter.class.getName(), Deleter.class.getName()));
        queries = PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER);
        store = ActdStore.get(system).store();
    }

    @AfterEach
    void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private static Tagged tagged(Object event, String... tags) {
        return new Tagged(event, Set.of(tags));
    }

    private static void write(ActorRef ledger, Object... events) throws Exception {
        Ledger.ask(ledger, new Ledger.Write(List.of(events)));
    }

    private static PersistentRepr event(String id, long sequence, Object payload) {
        return PersistentRepr.apply(payload, sequence, id, "", false, ActorRef.noSender(), "writer");
    }

    private ActorRef journal() {
        return Persistence.get(system).journalFor("", ConfigFactory.empty());
    }

    /** Sends one request with an atomic write for each event, as {@code persistAsync} does. */
    private CompletableFuture<Object> send(List<PersistentRepr> events) {
        var writes = events.stream().<PersistentEnvelope>map(AtomicWrite::apply).toList();
        return Patterns.askWithReplyTo(
                        journal(),
                        replyTo -> new JournalProtocol.WriteMessages(
                                CollectionConverters.asScala(writes).toList(), replyTo, 1),
                        Duration.ofSeconds(30))
                .toCompletableFuture();
    }

    /** Returns the journal's first reply to a recovery. */
    private Object replay(String id, long max) {
        return Patterns.askWithReplyTo(
                        journal(),
                        replyTo -> new JournalProtocol.ReplayMessages(1, END, max, id, replyTo),
                        Duration.ofSeconds(30))
                .toCompletableFuture()
                .join();
    }

    private <T> List<T> all(Source<T, ?> source) {
        return source.runWith(Sink.seq(), system).toCompletableFuture().join();
    }

    private List<Object> events(Source<EventEnvelope, ?> source) {
        return all(source.map(EventEnvelope::event));
    }

    private SinkQueueWithCancel<Object> follow(Source<EventEnvelope, ?> source) {
        return source.map(EventEnvelope::event).runWith(Sink.queue(), system);
    }

    private static <T> Optional<T> next(SinkQueueWithCancel<T> stream) {
        return stream.pull().toCompletableFuture().join();
    }

    private List<Object> byTag(String tag) {
        return events(queries.currentEventsByTag(tag, Offset.noOffset()));
    }

    private long countKeys(String prefix) {
        return store.getAll(Keys.prefix(ActdStore.get(system).prefix() + prefix))
                .count();
    }

    @Test
    void taggedEvents_areRecoveredWithoutTheirWrapper() throws Exception {
        write(Ledger.of(system, "p"), tagged("a", "red"), "b", tagged("c"));
        assertEquals(List.of("a", "b", "c"), Ledger.ask(Ledger.of(system, "p"), Ledger.Ask.EVENTS));
    }

    @Test
    void eventsByTag_areInCommitOrderAcrossIds() throws Exception {
        var z = Ledger.of(system, "z");
        write(z, tagged("1", "red", "rot"), "untagged", tagged("2", "redder"), tagged("3", "red"), "last");
        write(Ledger.of(system, "ä"), tagged("4", "red"));
        write(Ledger.of(system, "a"), tagged("5", "red"));
        write(z, tagged("6", "red"));
        assertEquals(List.of("1", "3", "4", "5", "6"), byTag("red"));
        assertEquals(List.of("1"), byTag("rot"));
        assertEquals(List.of(), byTag("re"));
    }

    @Test
    void offsetOfAnyEvent_resumesWithTheNextEvenAfterCompaction() throws Exception {
        var ledger = Ledger.of(system, "p");
        write(ledger, tagged("a", "t"), tagged("b", "t"), tagged("c", "t"));
        write(ledger, tagged("d", "t"));
        long revision = store.get(ActdStore.get(system).prefix() + "journal/p\0highest")
                .orElseThrow()
                .modRevision();
        store.compact(store.put("other", ""));

        var envelopes = all(queries.currentEventsByTag("t", Offset.noOffset()));
        assertEquals(4, envelopes.size());
        assertEquals(new Sequence(revision * 1_000_000), envelopes.getLast().offset());
        for (int i = 0; i < envelopes.size(); i++) {
            var offset = envelopes.get(i).offset();
            var rest = envelopes.subList(i + 1, envelopes.size());
            assertEquals(rest, all(queries.currentEventsByTag("t", offset)));
            assertEquals(rest, all(queries.eventsByTag("t", offset).take(rest.size())));
        }
    }

    @Test
    void liveQueriesDuringWrites_returnEachEventOnce() throws Exception {
        var ledger = Ledger.of(system, "p");
        var expected = IntStream.range(0, 150).<Object>mapToObj(i -> "e" + i).toList();
        write(ledger, tagged("e0", "t"));
        var streams = List.of(
                follow(queries.eventsByTag("t", Offset.noOffset())),
                follow(queries.eventsByPersistenceId("p", 0, END)));
        for (var stream : streams) assertEquals(Optional.of("e0"), next(stream));
        for (var event : expected.subList(1, 150)) {
            ledger.tell(new Ledger.Write(List.of(tagged(event, "t"))), ActorRef.noSender());
        }

        assertEquals(
                expected, events(queries.eventsByTag("t", Offset.noOffset()).take(150)));
        for (var stream : streams) {
            for (var event : expected.subList(1, 150)) assertEquals(Optional.of(event), next(stream));
        }
        assertEquals(expected, events(queries.currentEventsByPersistenceId("p", 0, END)));
    }

    @Test
    void eventsByPersistenceId_stayWithinBoundsAndComplete() throws Exception {
        var bounded = follow(queries.eventsByPersistenceId("p", 3, 4));
        var ledger = Ledger.of(system, "p");
        write(ledger, "a");
        write(ledger, "b", "c");
        assertEquals(Optional.of("c"), next(bounded));
        write(ledger, "d", "e");
        assertEquals(Optional.of("d"), next(bounded));
        assertEquals(Optional.empty(), next(bounded));

        assertEquals(List.of("a", "b"), events(queries.currentEventsByPersistenceId("p", 0, 2)));
        assertEquals(List.of(), events(queries.eventsByPersistenceId("unknown", 2, 1)));
        assertEquals(List.of(), events(queries.currentEventsByPersistenceId("unknown", 0, END)));
    }

    @Test
    void persistenceIds_listEachWriterOnce() throws Exception {
        Ledger.ask(Ledger.of(system, "only recovered"), Ledger.Ask.EVENTS);
        var z = Ledger.of(system, "z");
        write(z, "a");
        var live = queries.persistenceIds().runWith(Sink.queue(), system);
        assertEquals(Optional.of("z"), next(live));
        write(z, "b");
        write(Ledger.of(system, "a"), "a");
        assertEquals(Optional.of("a"), next(live));
        assertEquals(List.of("z", "a"), all(queries.currentPersistenceIds()));
    }

    @Test
    void pagedPersistenceIds_continueAfterAnyIdAndEndAtTheLimit() {
        var index = new JournalKeys(ActdStore.get(system).prefix()).idIndex();
        var ids = IntStream.range(10_000, 11_250).mapToObj(i -> "ä" + i).toList();
        for (int end = ids.size(); end > 0; end -= 125) {
            var puts = ids.subList(end - 125, end).stream().map(id -> Op.put(index.concat(id), Bytes.EMPTY));
            store.when().then(puts.toArray(Op[]::new)).commit();
        }
        send(List.of(event("first", 1, "a"))).join();

        assertEquals(List.of("first", ids.get(0)), all(queries.currentPersistenceIds(Optional.empty(), 2)));
        assertEquals(ids, all(queries.currentPersistenceIds(Optional.of("missing"), END)));
        assertEquals(ids.subList(1, 1101), all(queries.currentPersistenceIds(Optional.of(ids.get(0)), 1100)));
        assertEquals(List.of(), all(queries.currentPersistenceIds(Optional.of(ids.getLast()), 1)));
        assertThrows(IllegalArgumentException.class, () -> queries.currentPersistenceIds(Optional.empty(), 0));
    }

    @Test
    void lastSequenceNumber_outlastsTheEventsButNotTheEntity() throws Exception {
        var query = PersistenceQuery.get(system)
                .getReadJournalFor(CurrentLastSequenceNumberByPersistenceIdQuery.class, ActdReadJournal.IDENTIFIER);
        var ledger = Ledger.of(system, "p");
        write(ledger, "a", "b");
        Ledger.ask(ledger, new Ledger.Delete(2));
        assertEquals(
                Optional.of(2L),
                query.currentLastSequenceNumberByPersistenceId("p")
                        .toCompletableFuture()
                        .join());

        new EventSourcedCleanup(system).deleteAll("p").toCompletableFuture().join();
        assertEquals(
                Optional.empty(),
                query.currentLastSequenceNumberByPersistenceId("p")
                        .toCompletableFuture()
                        .join());
    }

    @Test
    void indexOfSeveralPages_isReadInTheOrderOfItsRevisions() throws Exception {
        var prefix = UUID.randomUUID() + "/";
        long skipped = store.put(prefix + "skipped", "");
        for (int batch = 19; batch >= 0; batch--) {
            var puts = new Op[125];
            for (int i = 0; i < puts.length; i++) puts[i] = Op.put(prefix + (10_000 + batch * puts.length + i), "");
            store.when().then(puts).commit();
        }
        var read = new KeyFeed(store)
                .current(Keys.prefix(prefix), skipped)
                .map(keyValue -> keyValue.key().toString())
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .get();
        assertEquals(2500, Set.copyOf(read).size());
        assertEquals(List.of(prefix + 12_375, prefix + 10_124), List.of(read.getFirst(), read.getLast()));
    }

    @Test
    void largeIndexEntries_areReadInBoundedPages() {
        var prefix = UUID.randomUUID() + "/";
        int entryBytes = 500_000;
        var revisions = IntStream.range(0, 10)
                .mapToObj(i -> store.put(prefix + i, "x".repeat(entryBytes)))
                .toList();
        var feed = new KeyFeed(store);
        var index = Keys.prefix(prefix);

        var page = feed.page(Op.get(index), 1000).toCompletableFuture().join();

        assertTrue(page.keyValues().size() * entryBytes <= SizeLimits.MAX_PAGE_BYTES);
        assertEquals(revisions, all(feed.current(index, 0).map(stored -> stored.modRevision())));
    }

    @Test
    void deletedEvents_leaveQueriesAndTheTagIndex() throws Exception {
        var ledger = Ledger.of(system, "p");
        var manyTags = IntStream.range(0, 124).mapToObj(i -> "t" + i).toArray(String[]::new);
        write(ledger, tagged("a", manyTags));
        write(ledger, tagged("b", "t0", ""), tagged("c", "t0"));
        var offset = all(queries.currentEventsByTag("t0", Offset.noOffset()))
                .getLast()
                .offset();

        Ledger.ask(ledger, new Ledger.Delete(2));
        assertEquals(
                List.of(offset),
                all(queries.currentEventsByTag("t0", Offset.noOffset()).map(EventEnvelope::offset)));
        assertEquals(List.of("c"), events(queries.currentEventsByPersistenceId("p", 0, END)));

        Ledger.ask(ledger, new Ledger.Delete(END));
        assertEquals(0, countKeys("journal-tag/") + countKeys("journal/p\0tags/"));
    }

    @Test
    void tooManyTagsOrSeparatorInTag_rejectsOnlyThatEvent() throws Exception {
        var ledger = Ledger.of(system, "p");
        var tooMany = IntStream.range(0, 125).mapToObj(i -> "t" + i).toArray(String[]::new);
        for (var event : List.of(tagged("a", tooMany), tagged("b", "t0\0p"))) {
            ledger.tell(new Ledger.Write(List.of(event)), ActorRef.noSender());
        }
        write(ledger, tagged("c", "t0"));
        assertEquals(List.of("rejected", "rejected", "c"), Ledger.ask(ledger, Ledger.Ask.EVENTS));
        assertEquals(List.of("c"), byTag("t0"));
        assertEquals(List.of("p"), all(queries.currentPersistenceIds()));
    }

    @Test
    void requestLargerThanATransaction_isWrittenBeforeARecoveryReads() {
        var events = new ArrayList<PersistentRepr>();
        for (int i = 1; i <= 300; i++) events.add(event("p", i, tagged("e" + i, "all", "t" + i)));
        send(events);
        assertEquals(new JournalProtocol.RecoverySuccess(300), replay("p", 0));
        assertEquals(IntStream.rangeClosed(1, 300).mapToObj(i -> "e" + i).toList(), byTag("all"));
        assertEquals(List.of("e200"), byTag("t200"));
    }

    @Test
    void entityDeletedBetweenPages_recoveryFails() {
        send(LongStream.rangeClosed(1, 150).mapToObj(i -> event("p", i, i)).toList());
        var failure = assertInstanceOf(JournalProtocol.ReplayMessagesFailure.class, replay("p", END));
        assertEquals(
                "p was deleted during its recovery", failure.cause().getCause().getMessage());
    }

    @Test
    void tagEntryOfVersion020_isRead() throws Exception {
        write(Ledger.of(system, "p"), "a", "b", "c", "d");
        long revision = store.put(ActdStore.get(system).prefix() + "journal-tag/t\0p\0" + "0000000000000004", "1,3");
        assertEquals(List.of("a", "c"), byTag("t"));
        assertEquals(
                List.of(new Sequence(revision * 1_000_000), new Sequence(revision * 1_000_000 + 1)),
                all(queries.currentEventsByTag("t", Offset.noOffset()).map(EventEnvelope::offset)));
    }

    @Test
    void journalOfVersion030_isRecoveredQueriedAndContinued() throws Exception {
        var puts = new ArrayList<>(putsOfVersion030("cart|1", "a", "b", "1,2"));
        puts.addAll(putsOfVersion030("cart|2", "c", "d", "2:1,2"));
        long revision = store.when().then(puts.toArray(Op[]::new)).commit().revision();

        var ledger = Ledger.of(system, "cart|1");
        assertEquals(List.of("a", "b"), Ledger.ask(ledger, Ledger.Ask.EVENTS));
        write(ledger, tagged("e", "t"));

        var bySlices = queries.<String>eventsBySlices("cart", 0, 1023, Offset.noOffset())
                .map(envelope -> envelope.event())
                .takeWhile(event -> !event.equals("e"), true);
        assertEquals(List.of("a", "b", "c", "d", "e"), all(bySlices));
        var offsetOfC = Offset.sequence(revision * 1_000_000 + 2);
        assertEquals(List.of("d", "e"), events(queries.currentEventsByTag("t", offsetOfC)));
    }

    /** The keys of an entity whose only atomic write has two events with the tag "t". */
    private List<Op> putsOfVersion030(String id, String first, String second, String tagEntry) {
        var prefix = ActdStore.get(system).prefix();
        var entity = prefix + "journal/" + id + "\0";
        var last = "0000000000000002";
        var events = List.of(event(id, 1, first), event(id, 2, second));
        var write = new AtomicWrite(CollectionConverters.asScala(events).toList());
        var value = SerializationExtension.get(system).serialize(write).get();
        return List.of(
                Op.put(Bytes.of(entity + "event/" + last), Bytes.of(value)),
                Op.put(entity + "highest", last),
                Op.put(prefix + "journal-tag/t\0" + id + "\0" + last, tagEntry),
                Op.put(entity + "tags/" + last, "t"),
                Op.put(prefix + "journal-id/" + id, ""));
    }

    @Test
    void unreadableEvent_errorNamesTheIdAndAnOffsetThatSkipsIt() throws Exception {
        var ledger = Ledger.of(system, "p");
        write(ledger, tagged("a", "t"), tagged("b", "t"));
        write(ledger, tagged("c", "t"));
        var offset = (Sequence)
                all(queries.currentEventsByTag("t", Offset.noOffset())).get(1).offset();
        store.put(Op.put(
                new JournalKeys(ActdStore.get(system).prefix()).events("p").at(2), Bytes.of("garbage")));

        assertEquals(
                "failed to read the events [1, 2] of p; to skip them, continue after the offset " + offset.value(),
                assertThrows(CompletionException.class, () -> byTag("t"))
                        .getCause()
                        .getMessage());
        assertEquals(List.of("c"), events(queries.currentEventsByTag("t", offset)));
    }

    /** Writes one event with the tag "t" for each ID, all at once. Returns the IDs whose writes succeeded. */
    private List<String> sendConcurrently(List<String> ids, long sequence) {
        var replies = ids.stream()
                .map(id -> send(List.of(event(id, sequence, tagged(id, "t")))))
                .toList();
        return IntStream.range(0, ids.size())
                .filter(i -> !(replies.get(i).join() instanceof JournalProtocol.WriteMessagesFailed))
                .mapToObj(ids::get)
                .toList();
    }

    private static List<String> ids(int count) {
        return IntStream.range(0, count).mapToObj(i -> "p" + (count - i)).toList();
    }

    @Test
    void concurrentWrites_shareRevisionsAndKeepAscendingOffsets() {
        send(List.of(event("first", 1, tagged("first", "t")))).join();
        var live = queries.eventsByTag("t", Offset.noOffset()).runWith(Sink.queue(), system);
        var first = next(live).orElseThrow().offset();
        assertEquals(ids(400), sendConcurrently(ids(400), 1));

        var envelopes = all(queries.currentEventsByTag("t", first));
        for (var envelope : envelopes) assertEquals(Optional.of(envelope), next(live));
        var offsets = envelopes.stream()
                .map(envelope -> KeyFeed.value(envelope.offset()))
                .toList();
        assertEquals(400, offsets.size());
        assertEquals(offsets.stream().distinct().sorted().toList(), offsets);

        // Deleting an entity must not move the offsets of the others in its revision.
        int second = IntStream.range(0, 400)
                .filter(i -> offsets.get(i) % TagOffset.POSITIONS_PER_REVISION == 1)
                .findFirst()
                .orElseThrow();
        var deleted = envelopes.get(second - 1);
        new EventSourcedCleanup(system)
                .deleteAll(deleted.persistenceId())
                .toCompletableFuture()
                .join();
        assertEquals(envelopes.subList(second, 400), all(queries.currentEventsByTag("t", deleted.offset())));
    }

    @Test
    void conflictAmongConcurrentWrites_failsOnlyThatWrite() {
        send(List.of(event("p50", 1, "earlier"))).join();
        var others = ids(100).stream().filter(id -> !id.equals("p50")).toList();
        assertEquals(others, sendConcurrently(ids(100), 1));
        assertEquals(Set.copyOf(others), Set.copyOf(byTag("t")));
    }

    @Test
    void quotaOfOneIdAmongConcurrentWrites_failsOnlyThatWrite() {
        store.setQuota(ActdStore.get(system).prefix() + "journal/p50\0", 1, 0);
        var others = ids(100).stream().filter(id -> !id.equals("p50")).toList();
        assertEquals(others, sendConcurrently(ids(100), 1));
    }

    @Test
    void envelope_hasMetadataAndTimestamp() {
        send(List.of(event("p", 1, tagged("a", "t")).withMetadata("replica-1"))).join();
        var envelope = all(queries.currentEventsByTag("t", Offset.noOffset())).getFirst();
        assertEquals(Option.apply("replica-1"), envelope.eventMetadata());
        assertTrue(envelope.timestamp() > 0);
    }

    @Test
    void adapterSplitsAnEvent_restartSkipsNoPart() {
        send(List.of(event("p", 1, tagged(7, "t")))).join();
        var parts = all(queries.currentEventsByTag("t", Offset.noOffset()));
        assertEquals(
                List.of("7a", "7b"),
                events(queries.currentEventsByTag("t", parts.getFirst().offset())));
        assertEquals(
                List.of(),
                events(queries.currentEventsByTag("t", parts.getLast().offset())));
    }

    @Test
    void sliceOffsetOfAnyEventOrPart_resumesWithTheNextEvenAfterDeletions() {
        sendConcurrently(ids(20).stream().map(id -> "cart|" + id).toList(), 1);
        sendConcurrently(List.of("cart", "carts|1"), 1);
        send(List.of(event("cart|x", 1, "a"), event("cart|x", 2, 7))).join();
        var all = all(queries.currentEventsBySlices("cart", 0, 1023, Offset.noOffset()));
        assertEquals(23, all.size());
        assertEquals(
                1,
                all(queries.currentEventsBySlices("", 0, 1023, Offset.noOffset()))
                        .size());
        store.compact(store.put("other", ""));

        var serialization = SerializationExtension.get(system);
        for (int i = 0; i < all.size(); i++) {
            if (i < 20) {
                new EventSourcedCleanup(system)
                        .deleteAll(all.get(i).persistenceId())
                        .toCompletableFuture()
                        .join();
            }
            var bytes = serialization.serialize(all.get(i).offset()).get();
            var offset = serialization.deserialize(bytes, SliceOffset.class).get();
            assertEquals(all.subList(i + 1, all.size()), all(queries.currentEventsBySlices("cart", 0, 1023, offset)));
        }
    }

    /** Among the bindings of unrelated supertypes, Pekko's choice differs from one JVM to the next. */
    @Test
    void sliceOffset_hasABindingOfItsOwnClass() {
        var bindings = system.settings().config().getObject("pekko.actor.serialization-bindings");
        assertEquals("actd-slice-offset", bindings.unwrapped().get(SliceOffset.class.getName()));
    }

    @Test
    void partlyDeletedWrite_sliceQueriesReturnTheRest() throws Exception {
        var ledger = Ledger.of(system, "cart|1");
        write(ledger, "a", "b", "c");
        Ledger.ask(ledger, new Ledger.Delete(1));
        var scalaDsl = new ScalaReadJournal(queries);

        var rest = all(scalaDsl.<String>currentEventsBySlices("cart", 0, 1023, Offset.noOffset())
                .asJava());
        assertEquals(
                List.of("b", "c"),
                rest.stream().map(envelope -> envelope.event()).toList());
        assertEquals(
                rest.get(0),
                queries.loadEnvelope("cart|1", 2).toCompletableFuture().join());
        assertEquals(
                Optional.empty(),
                queries.timestampOf("cart|1", 1).toCompletableFuture().join());
        assertEquals(Persistence.get(system).sliceRanges(4), scalaDsl.sliceRanges(4));
        assertThrows(
                IllegalArgumentException.class,
                () -> queries.eventsBySlices("order", 0, 1023, rest.get(0).offset()));
    }

    @Test
    void compactionBetweenScanAndWatch_feedReturnsEachKeyOnce() {
        var prefix = ActdStore.get(system).prefix() + "index/";
        store.put(prefix + "z", "1");
        var values = new KeyFeed(store).live(Keys.prefix(prefix), 0).map(stored -> {
            if (stored.asLong() < 4) {
                store.put(prefix + stored.asLong(), "" + (stored.asLong() + 1));
                store.compact(store.put("other", ""));
            }
            return stored.asLong();
        });
        assertEquals(List.of(1L, 2L, 3L, 4L), all(values.take(4)));
    }

    @Test
    void offsetOfAnotherJournal_isRejected() {
        var offset = Offset.timeBasedUUID(UUID.fromString("00000000-0000-1000-8000-000000000000"));
        assertThrows(IllegalArgumentException.class, () -> queries.eventsByTag("t", offset));
    }

    @Test
    void scalaDsl_hasCurrentAndLiveQueries() throws Exception {
        var scala = assertInstanceOf(
                ScalaReadJournal.class, PersistenceQuery.get(system).readJournalFor(ActdReadJournal.IDENTIFIER));
        var ids = scala.persistenceIds().asJava().runWith(Sink.queue(), system);
        var byId = follow(scala.eventsByPersistenceId("p", 0, END).asJava());
        var byTag = follow(scala.eventsByTag("t", Offset.noOffset()).asJava());
        write(Ledger.of(system, "p"), tagged("a", "t"));
        assertEquals(Optional.of("p"), next(ids));
        assertEquals(Optional.of("a"), next(byId));
        assertEquals(Optional.of("a"), next(byTag));
        assertEquals(List.of("p"), all(scala.currentPersistenceIds().asJava()));
        assertEquals(
                List.of("a"),
                events(scala.currentEventsByPersistenceId("p", 0, END).asJava()));
        assertEquals(
                List.of("a"),
                events(scala.currentEventsByTag("t", Offset.noOffset()).asJava()));
    }
}
