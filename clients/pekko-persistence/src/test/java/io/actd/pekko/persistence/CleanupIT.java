package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest
@Tag("slow")
class CleanupIT {
    private final String prefix = UUID.randomUUID() + "/";
    private final JournalKeys keys = new JournalKeys(prefix);
    private ActorSystem system;
    private Store store;
    private ActdReadJournal queries;

    @BeforeEach
    void open(ActdCluster cluster) {
        system = JournalIT.start(cluster, "actd.prefix = \"" + prefix + "\"");
        store = ActdStore.get(system).store();
        queries = PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER);
    }

    @AfterEach
    void close() {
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
        return store.getAll(Keys.prefix(prefix)).keyValues();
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
        store.delete(Op.delete(Keys.prefix(prefix + "journal")));
        assertEquals(3, Ledger.write(Ledger.of(system, "p"), "c"));
        assertEquals(List.of("snapshot ab", "c"), recovered("p"));
    }

    @Test
    void interruptedBeforeTheTags_newEntityInheritsNone() throws Exception {
        write(Ledger.of(system, "p"), "old", "old tag");
        store.when()
                .then(Op.delete(keys.highest("p")), Op.delete(keys.events("p").all()))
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
                client -> new EventDeleter(client, keys).deleteAll("p"),
                () -> Ledger.write(Ledger.of(system, "p"), "new"));
        assertEquals(List.of("new"), recovered("p"));
    }

    @Test
    void firstWriteIsRetried_deletedEntityDoesNotReturn(ActdCluster cluster) throws Exception {
        var batch = EventBatch.split("p", 0, List.of(new EventBatch.Write(1, Bytes.of("event"), Map.of())));
        loseResponse(
                cluster,
                client -> new GroupCommit(client, keys).commit(batch.getFirst()),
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
}
