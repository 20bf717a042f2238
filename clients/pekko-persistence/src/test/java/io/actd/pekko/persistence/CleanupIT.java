package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.CallInterceptor;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import io.actd.testkit.Polling;
import io.actd.testkit.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.serialization.Snapshot;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ActdTest
@Tag("slow")
class CleanupIT {
    private static final String LARGE = "x".repeat(1_600_000);

    /** The tests share an actor system, and each begins with an empty prefix. */
    private static final String PREFIX = UUID.randomUUID() + "/";

    private static final JournalKeys KEYS = new JournalKeys(PREFIX);
    private static ActorSystem system;
    private static Store store;
    private static ActdReadJournal queries;
    private static EventSourcedCleanup cleanup;

    @BeforeAll
    static void open(ActdCluster cluster) {
        system = JournalIT.start(cluster, """
                actd.prefix = "%1$s"
                separate = ${actd.snapshot} { prefix = "%1$sseparate/" }
                trusting = ${actd.journal} { trust-old-snapshots = on }
                actd.journal.class = io.actd.pekko.persistence.ActdJournal
                actd.snapshot.class = io.actd.pekko.persistence.ActdSnapshotStore
                """.formatted(PREFIX));
        store = ActdStore.get(system).store();
        queries = PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER);
        cleanup = new EventSourcedCleanup(system);
    }

    @BeforeEach
    void empty() {
        store.delete(Op.delete(Keys.prefix(PREFIX)));
    }

    @AfterAll
    static void close() {
        system.terminate();
        join(system.getWhenTerminated());
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private void deleteAll(String id) {
        join(new EventSourcedCleanup(system).deleteAll(id));
    }

    private static long write(ActorRef ledger, String event, String... tags) throws Exception {
        return Ledger.ask(ledger, new Ledger.Write(List.of(new Tagged(event, Set.of(tags)))));
    }

    private List<KeyValue> stored() {
        return store.getAll(Keys.prefix(PREFIX)).keyValues();
    }

    private List<String> recovered(String id) throws Exception {
        return Ledger.ask(Ledger.of(system, id), Ledger.Ask.EVENTS);
    }

    private void assertWriteFails(ActorRef ledger) throws Exception {
        String failure = Ledger.ask(ledger, new Ledger.Write(List.of("late")));
        assertTrue(failure.contains("the entity was deleted"), failure);
    }

    private void fill(String id) throws Exception {
        var ledger = Ledger.of(system, id);
        for (var event : List.of("a", "b", "c")) write(ledger, event, "all", event, "");
        Ledger.ask(ledger, new Ledger.Save("state"));
        Ledger.ask(ledger, new Ledger.Delete(1));
        join(new StateStore((ExtendedActorSystem) system, ActdStore.get(system)).upsertObject(id, 1, "state", "all"));
    }

    @Test
    void deleteAll_leavesOnlyTheKeysOfOtherIds() throws Exception {
        for (var id : List.of("p", "p-10", "p-2")) fill(id);
        var others = stored();
        fill("p-1");
        for (int i = 0; i < 2; i++) {
            deleteAll("p-1");
            assertEquals(others, stored());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "separate, actd.journal, must be an ActdJournal",
        "actd.query, actd.snapshot, must be an ActdJournal",
        "actd.journal, actd.state, must be an ActdSnapshotStore",
        "actd.jornal, actd.snapshot, no plugin has this ID"
    })
    void pluginOfAnotherKind_isRefused(String journal, String snapshots, String reason) {
        var refusal = assertThrows(ConfigException.class, () -> new EventSourcedCleanup(system, journal, snapshots));
        assertTrue(refusal.getMessage().contains(reason), refusal::getMessage);
        assertThrows(ConfigException.class, () -> new DurableStateCleanup(system, journal));
    }

    @Test
    void severalPagesOfDifferentTags_areAllDeleted() throws Exception {
        var ledger = Ledger.of(system, "p");
        for (int first = 0; first < 1100; first += 20) {
            var events = IntStream.range(first, first + 20).mapToObj(i -> new Tagged("e", Set.of("all", "t" + i)));
            assertEquals(first + 20L, Ledger.<Long>ask(ledger, new Ledger.Write(events.toList())));
        }
        for (int i = 0; i < 3; i++) {
            var padding = i + "x".repeat(10_000);
            write(ledger, "e", IntStream.range(0, 40).mapToObj(n -> n + padding).toArray(String[]::new));
        }
        deleteAll("p");
        assertEquals(List.of(), stored());
    }

    @Test
    void runningEntity_cannotWriteAndLeavesNoKey() throws Exception {
        var running = Ledger.of(system, "p");
        write(running, "a", "t");
        deleteAll("p");
        assertEquals("done", Ledger.ask(running, new Ledger.Delete(1)));
        assertWriteFails(running);
        assertEquals(List.of(), stored());
    }

    @Test
    void createdAgain_startsEmptyAndOldActorCannotWrite() throws Exception {
        var old = Ledger.of(system, "p");
        Ledger.write(old, "a", "b", "c");
        Ledger.ask(old, new Ledger.Save("old"));
        deleteAll("p");
        assertEquals(1, Ledger.write(Ledger.of(system, "p"), "new"));
        assertWriteFails(old);
        assertEquals(List.of("new"), recovered("p"));
    }

    @Test
    void snapshotWithoutEvents_isContinued() throws Exception {
        var ledger = Ledger.of(system, "p");
        Ledger.write(ledger, "a", "b");
        Ledger.ask(ledger, new Ledger.Save("ab"));
        store.delete(Op.delete(Keys.prefix(PREFIX + "journal")));
        assertEquals(3, Ledger.write(Ledger.of(system, "p"), "c"));
        assertEquals(List.of("snapshot ab", "c"), recovered("p"));
    }

    @Test
    void interruptedBeforeTheTags_newEntityInheritsNone() throws Exception {
        write(Ledger.of(system, "p"), "old", "old tag");
        store.when()
                .then(Op.delete(KEYS.highest("p")), Op.delete(KEYS.events("p").all()))
                .commit();
        assertEquals(1, write(Ledger.of(system, "p"), "new", "new tag"));
        assertEquals(
                List.of(),
                join(queries.currentEventsByTag("old tag", Offset.noOffset()).runWith(Sink.seq(), system)));
        deleteAll("p");
        assertEquals(List.of(), stored());
    }

    @Test
    void liveQueries_continueWithTheNewEntity() throws Exception {
        Ledger.write(Ledger.of(system, "p"), "untagged");
        var byId = queries.eventsByPersistenceId("p", 0, Long.MAX_VALUE).runWith(Sink.queue(), system);
        assertEquals("untagged", join(byId.pull()).orElseThrow().event());
        write(Ledger.of(system, "p"), "old", "t");
        var byTag = queries.eventsByTag("t", Offset.noOffset()).runWith(Sink.queue(), system);
        for (var stream : List.of(byId, byTag)) {
            assertEquals("old", join(stream.pull()).orElseThrow().event());
        }
        deleteAll("p");
        write(Ledger.of(system, "p"), "new", "t");
        for (var stream : List.of(byId, byTag)) {
            assertEquals("new", join(stream.pull()).orElseThrow().event());
        }
    }

    @Test
    void slowQueryByTag_doesNotReturnEventsOfTheNewEntity() throws Exception {
        var other = Ledger.of(system, "other");
        for (int i = 0; i < 50; i++) write(other, "other", "t");
        write(Ledger.of(system, "p"), "old", "t");
        var slow = queries.currentEventsByTag("t", Offset.noOffset())
                .map(EventEnvelope::event)
                .runWith(Sink.queue(), system);
        join(slow.pull());
        deleteAll("p");
        write(Ledger.of(system, "p"), "untagged");
        for (int i = 1; i < 50; i++) assertEquals("other", join(slow.pull()).orElseThrow());
        assertTrue(join(slow.pull()).isEmpty());
    }

    /** Loses the response to the first transaction of a call, and runs {@code meanwhile} before the client retries. */
    private void loseResponse(ActdCluster cluster, Function<AsyncStore, CompletionStage<?>> call, Callable<?> meanwhile)
            throws Exception {
        var responses = new TcpProxy.Link();
        var route = Optional.of(new TcpProxy.Route(new TcpProxy.Link(), responses));
        var first = new AtomicBoolean(true);
        CallInterceptor blocker = (method, headers) -> {
            if (method.endsWith("/Txn") && first.getAndSet(false)) responses.block();
            return (status, elapsed) -> {};
        };
        var timeout = Duration.ofMinutes(1);
        try (var proxy = new TcpProxy(cluster.endpoints(), socket -> route);
                var client = Store.connect(
                        Settings.of(proxy.url()).withTimeout(timeout).withInterceptor(blocker))) {
            client.put("connected", "");
            var before = stored();
            var result = call.apply(client.async());
            Polling.await("the transaction", timeout, Duration.ofMillis(50), () -> Optional.of(stored())
                    .filter(now -> !now.equals(before)));
            meanwhile.call();
            proxy.disconnect();
            responses.open();
            join(result);
        }
    }

    @Test
    void deletionIsRetried_newEntityKeepsItsEvents(ActdCluster cluster) throws Exception {
        Ledger.write(Ledger.of(system, "p"), "old");
        loseResponse(
                cluster,
                client -> new EventDeleter(client, KEYS).deleteAll("p", true),
                () -> Ledger.write(Ledger.of(system, "p"), "new"));
        assertEquals(List.of("new"), recovered("p"));
    }

    @Test
    void firstWriteIsRetried_deletedEntityDoesNotReturn(ActdCluster cluster) throws Exception {
        var batch = EventBatch.split("p", 0, List.of(new EventBatch.Write(1, Bytes.of("event"), Map.of())));
        loseResponse(
                cluster,
                client -> new GroupCommit(client, KEYS).commit(batch.getFirst()),
                () -> join(new EventSourcedCleanup(system).deleteAll("p")));
        assertEquals(List.of(), stored());
    }

    @Test
    void durableState_runningWriterFailsAndRevisionsStartAgain() {
        var states = new StateStore((ExtendedActorSystem) system, ActdStore.get(system));
        join(states.upsertObject("p", 1, "one", "t"));
        join(states.deleteObject("p", 2));
        join(new DurableStateCleanup(system).deleteState("p"));
        assertThrows(CompletionException.class, () -> join(states.upsertObject("p", 3, "late", "t")));
        assertEquals(List.of(), stored());
        join(states.upsertObject("p", 1, "new", "t"));
    }

    private static ActorRef ledger(String journal, String snapshots) {
        return system.actorOf(Props.create(Ledger.class, () -> new Ledger("p", Recovery.create()) {
            @Override
            public String journalPluginId() {
                return journal;
            }

            @Override
            public String snapshotPluginId() {
                return snapshots;
            }
        }));
    }

    private static void assertFails(String text, CompletionStage<?> call) {
        var failure = assertThrows(CompletionException.class, () -> join(call));
        assertTrue(failure.getMessage().contains(text), failure.getMessage());
    }

    private static List<Object> events(String id) {
        return join(queries.currentEventsByPersistenceId(id, 0, Long.MAX_VALUE)
                .map(EventEnvelope::event)
                .runWith(Sink.seq(), system));
    }

    @ParameterizedTest
    @CsvSource({"actd.snapshot, true", "actd.snapshot, false", "separate, true", "separate, false"})
    void actorOfADeletedEntity_changesNothing(String snapshots, boolean reset) throws Exception {
        var writer = ledger("", snapshots);
        Ledger.write(writer, "a", "b");
        Ledger.ask(writer, new Ledger.Save("ab"));
        var reader = ledger("", snapshots);
        assertEquals(List.of("snapshot ab"), Ledger.ask(reader, Ledger.Ask.EVENTS));
        var ofPlugins = new EventSourcedCleanup(system, "actd.journal", snapshots);
        if (snapshots.equals("separate") && !reset) {
            var before = stored();
            assertFails("could recover from a snapshot", ofPlugins.deleteAll("p", false));
            assertEquals(before, stored());
            ofPlugins = ofPlugins.withoutRecoveryCheck();
        }
        join(ofPlugins.deleteAll("p", reset));
        assertEquals(reset ? 0 : 3, stored().size());
        assertChangeNothing(writer, reader);
        assertWriteFails(reader);

        var successor = ledger("", snapshots);
        assertEquals(List.of(), Ledger.ask(successor, Ledger.Ask.EVENTS));
        assertEquals(reset ? 2 : 4, Ledger.write(successor, "c", "d"));
        Ledger.ask(successor, new Ledger.Save("cd"));
        assertChangeNothing(writer);
        assertWriteFails(writer);
        assertEquals(List.of("snapshot cd"), Ledger.ask(ledger("", snapshots), Ledger.Ask.EVENTS));
        assertEquals(List.of("c", "d"), events("p"));
    }

    private void assertChangeNothing(ActorRef... actors) throws Exception {
        var before = stored();
        for (var actor : actors) {
            for (var state : List.of("late", LARGE)) {
                String failure = Ledger.ask(actor, new Ledger.Save(state));
                assertTrue(failure.contains("the entity was deleted"), failure);
            }
            assertEquals("done", Ledger.ask(actor, new Ledger.Delete(2)));
            assertEquals("done", Ledger.ask(actor, new Ledger.DeleteSnapshots(9)));
            assertEquals(before, stored());
        }
    }

    @Test
    void typedActorOfADeletedEntity_failsAndRestartsAsItsSuccessor() throws Exception {
        var states = new LinkedBlockingQueue<String>();
        var restart = SupervisorStrategy.restartWithBackoff(Duration.ofMillis(1), Duration.ofMillis(1), 0);
        var actor = Adapter.spawnAnonymous(
                system, new EventSourcedBehavior<String, String, String>(PersistenceId.ofUniqueId("p"), restart) {
                    @Override
                    public String emptyState() {
                        return "";
                    }

                    @Override
                    public CommandHandler<String, String, String> commandHandler() {
                        return (state, event) -> Effect().persist(event).thenRun((String now) -> states.add(now));
                    }

                    @Override
                    public EventHandler<String, String> eventHandler() {
                        return String::concat;
                    }

                    @Override
                    public SignalHandler<String> signalHandler() {
                        return newSignalHandlerBuilder()
                                .onSignal(RecoveryCompleted.instance(), state -> states.add("recovered " + state))
                                .build();
                    }
                });
        actor.tell("old");
        assertEquals(List.of("recovered ", "old"), List.of(states.take(), states.take()));
        deleteAll("p");
        Ledger.write(Ledger.of(system, "p"), "new");
        actor.tell(" late");
        assertEquals("recovered new", states.take());
        actor.tell("er");
        assertEquals("newer", states.take());
    }

    @Test
    void entityWithOnlySnapshots_doesNotReturn() throws Exception {
        var old = Ledger.of(system, "p");
        for (var command : List.<Object>of(new Ledger.Save("a"), new Ledger.DeleteSnapshots(0), new Ledger.Save("b"))) {
            assertEquals("done", Ledger.ask(old, command));
        }
        deleteAll("p");
        assertTrue(Ledger.<String>ask(old, new Ledger.Save("late")).contains("were removed"));
        assertWriteFails(old);
        assertEquals(List.of(), stored());
    }

    @Test
    void anotherJournal_snapshotsAreSavedAndLoaded() throws Exception {
        var ledger = ledger("pekko.persistence.journal.inmem", "");
        Ledger.write(ledger, "a");
        assertEquals("done", Ledger.ask(ledger, new Ledger.Save("a")));
        assertEquals(
                List.of("snapshot a"), Ledger.ask(ledger("pekko.persistence.journal.inmem", ""), Ledger.Ask.EVENTS));
    }

    /** Stores a snapshot as 0.6.0 did. */
    private static void putOldSnapshot(long sequence, long timeMillis) {
        var payload = Payload.of(SerializationExtension.get(system), "", timeMillis, new Snapshot("old"));
        store.put(Op.put(KEYS.snapshots("p").at(sequence), payload.bytes()));
    }

    private static void assertRecoveryIsRefused() {
        var endpoint = new MigrationEndpoint(system, JournalMigration.Plugins.ACTD);
        var failure = assertThrows(CompletionException.class, () -> endpoint.snapshot("p", Long.MAX_VALUE));
        assertTrue(failure.getMessage().contains("deleteSnapshot(id, 2)"), failure.getMessage());
    }

    @Test
    void lateSnapshotOfAnEarlierRelease_isRefusedUntilDeletedOrTrusted() throws Exception {
        var successor = Ledger.of(system, "p");
        Ledger.ask(successor, Ledger.Ask.EVENTS);
        putOldSnapshot(2, 1);
        assertRecoveryIsRefused();
        assertEquals(List.of("snapshot old"), Ledger.ask(ledger("trusting", ""), Ledger.Ask.EVENTS));
        for (var event : List.of("a", "b", "c")) {
            Ledger.write(successor, event);
            assertRecoveryIsRefused();
            assertFails("a deleted entity", cleanup.cleanupBeforeSnapshot("p"));
        }
        join(cleanup.deleteSnapshot("p", 2));
        assertEquals(List.of("a", "b", "c"), recovered("p"));
    }

    @Test
    void validSnapshotOfAnEarlierRelease_isLoaded() throws Exception {
        var ledger = Ledger.of(system, "p");
        Ledger.write(ledger, "a");
        putOldSnapshot(1, 1); // by a node whose clock is behind
        Ledger.write(ledger, "b");
        assertEquals(List.of("snapshot old", "b"), recovered("p"));
        putOldSnapshot(3, Long.MAX_VALUE); // before its event is migrated
        Ledger.write(ledger, "c");
        assertEquals(List.of("snapshot old"), recovered("p"));
    }

    @Test
    void snapshotAfterARejectedEvent_isLoaded() throws Exception {
        var ledger = Ledger.of(system, "p");
        Ledger.write(ledger, "a");
        ledger.tell(new Ledger.Write(List.of(new Object())), ActorRef.noSender());
        Ledger.ask(ledger, new Ledger.Save("a"));
        assertEquals(List.of("snapshot a"), recovered("p"));
    }

    @Test
    void durableStateCreatedAgainOnAnotherNode_oldWriterFailsAtTheSameRevision() {
        var old = new StateStore((ExtendedActorSystem) system, ActdStore.get(system));
        var successor = new StateStore((ExtendedActorSystem) system, ActdStore.get(system));
        join(old.upsertObject("p", 1, "old", ""));
        deleteAll("p");
        join(successor.upsertObject("p", 1, "new", ""));
        assertFails("was deleted", old.upsertObject("p", 2, "late", ""));
        assertFails("was deleted", old.deleteObject("p", 2));
        assertEquals(Optional.of("new"), join(old.getObject("p")).value());
        join(old.upsertObject("p", 2, "recovered", ""));
    }

    @Test
    void partialCleanup_keepsWhatARecoveryNeeds() throws Exception {
        var ledger = Ledger.of(system, "p");
        write(ledger, "a", "t");
        join(cleanup.cleanupBeforeSnapshot("p"));
        assertFails("no snapshot includes event 1", cleanup.deleteEventsTo("p", 1));
        Ledger.ask(ledger, new Ledger.Save("a"));
        Ledger.write(ledger, "b");
        Ledger.ask(ledger, new Ledger.Save(LARGE));
        Ledger.write(ledger, "c");
        assertFails("no snapshot includes event 3", cleanup.deleteEventsTo("p", Long.MAX_VALUE));
        assertFails("no snapshot includes event 3", cleanup.deleteAllEvents("p", false));
        assertFails("snapshots would remain", cleanup.deleteAllEvents("p", true));
        assertFails("not actd's", new EventSourcedCleanup(system, "actd.journal", "").deleteEventsTo("p", 1));
        assertEquals(List.of("a", "b", "c"), events("p"));

        join(cleanup.deleteEventsTo("p", 1));
        assertEquals(List.of("b", "c"), events("p"));
        assertEquals(List.of(), store.getAll(Keys.prefix(KEYS.tagIndex("t"))).keyValues());
        assertFails("lacks event 1", cleanup.deleteSnapshot("p"));
        join(cleanup.cleanupBeforeSnapshot("p"));
        assertEquals(List.of("c"), events("p"));
        assertFails("lacks event 2", cleanup.deleteSnapshot("p", 2));
        join(cleanup.deleteSnapshot("p", 1));

        Ledger.ask(ledger, new Ledger.Save("abc"));
        join(cleanup.deleteAllEvents("p", false));
        assertEquals(4, Ledger.write(ledger, "d"));
        assertEquals(List.of("snapshot abc", "d"), recovered("p"));
        join(cleanup.withoutRecoveryCheck().deleteSnapshot("p"));
        assertEquals(List.of("d"), recovered("p"));
        join(cleanup.withoutRecoveryCheck().deleteEventsTo("p", 4));
        assertEquals(List.of(), recovered("p"));
    }

    @Test
    void listOfIds_isDoneUpToTheFailureThatItNames() throws Exception {
        var ids = IntStream.range(0, 12).mapToObj(i -> "p" + i).toList();
        for (var id : ids) {
            var ledger = Ledger.of(system, id);
            write(ledger, "a", "t");
            Ledger.ask(ledger, new Ledger.Save("a"));
        }
        join(cleanup.cleanupBeforeSnapshot(ids.subList(9, 11)));
        var failure = assertThrows(CompletionException.class, () -> join(cleanup.deleteSnapshots(ids)));
        assertEquals(
                "p9",
                assertInstanceOf(CleanupException.class, failure.getCause()).persistenceId());
        for (var id : ids.subList(0, 9)) assertEquals(List.of("a"), recovered(id));
        assertEquals(List.of("snapshot a"), recovered("p9"));

        join(cleanup.deleteAllEvents(List.of("p0"), false));
        join(cleanup.deleteAllEvents(List.of("p1"), true));
        assertEquals(2, Ledger.write(Ledger.of(system, "p0"), "b"));
        assertEquals(1, Ledger.write(Ledger.of(system, "p1"), "b"));
        join(cleanup.deleteAll(ids, true));
        assertEquals(List.of(), stored());
    }

    @Test
    void deleteStates_keepsOrResetsTheRevisions() {
        var states = new StateStore((ExtendedActorSystem) system, ActdStore.get(system));
        var ids = List.of("a", "b", "absent");
        for (var id : ids.subList(0, 2)) join(states.upsertObject(id, 1, "one", "t"));
        for (int i = 0; i < 2; i++) join(new DurableStateCleanup(system).deleteStates(ids, false));
        assertFails("does not follow", states.upsertObject("a", 2, "late", "t"));
        assertEquals(new GetObjectResult<>(Optional.empty(), 2), join(states.getObject("b")));
        assertEquals(0, join(states.getObject("absent")).revision());
        join(new DurableStateCleanup(system).deleteStates(ids, true));
        assertEquals(List.of(), stored());
    }
}
