package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Keys;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.Effect;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest
class StateIT {
    private ActorSystem system;
    private StateStore store;

    @BeforeEach
    void open(ActdCluster cluster) {
        system = JournalIT.start(cluster);
        store = DurableStateStoreRegistry.get(system).getDurableStateStoreFor(StateStore.class, "actd.state");
    }

    @AfterEach
    void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private static <T> T get(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
    }

    private static String text(DurableStateChange<Object> change) {
        return switch (change) {
            case UpdatedDurableState<Object> updated ->
                updated.persistenceId() + " " + updated.revision() + " " + updated.value();
            case DeletedDurableState<Object> deleted -> deleted.persistenceId() + " " + deleted.revision() + " gone";
            default -> change.toString();
        };
    }

    @Test
    void stateDeleted_revisionsContinue() throws Exception {
        assertEquals(0, get(store.getObject("a")).revision());
        get(store.upsertObject("a", 1, "one", ""));
        assertEquals("one", get(store.getObject("a")).value().orElseThrow());
        get(store.deleteObject("a", 2));
        assertTrue(get(store.getObject("a")).value().isEmpty());
        assertEquals(2, get(store.getObject("a")).revision());
        get(store.upsertObject("a", 3, "three", ""));
        assertEquals("three", get(store.getObject("a")).value().orElseThrow());
    }

    @Test
    void nonConsecutiveRevision_isRejected() throws Exception {
        get(store.upsertObject("b", 1, "one", ""));
        for (long wrong : new long[] {1, 3}) {
            var rejected = assertThrows(ExecutionException.class, () -> get(store.upsertObject("b", wrong, "x", "")));
            assertTrue(rejected.getCause().getMessage().contains("revision 1"), rejected.getCause()::getMessage);
        }
        assertThrows(ExecutionException.class, () -> get(store.deleteObject("b", 1)));
        assertEquals("one", get(store.getObject("b")).value().orElseThrow());
    }

    @Test
    void revisionOfDelete_isReusableOnlyBySameWriter() throws Exception {
        get(store.upsertObject("again", 1, "one", ""));
        get(store.deleteObject("again", 2));
        var other = new StateStore((ExtendedActorSystem) system, ActdStore.get(system));
        assertThrows(ExecutionException.class, () -> get(other.upsertObject("again", 2, "stale", "")));
        get(store.upsertObject("again", 2, "two", ""));
        assertThrows(
                ExecutionException.class, () -> get(other.upsertObject("again", 3, "has seen only the delete", "")));
        get(store.upsertObject("again", 3, "three", ""));
        get(other.upsertObject("again", get(other.getObject("again")).revision() + 1, "moved", ""));
    }

    @Test
    void otherNodeHasWritten_staleWriteFailsAndRecoveredOneMovesTheTag() throws Exception {
        var other = new StateStore((ExtendedActorSystem) system, ActdStore.get(system));
        get(store.upsertObject("moved", 1, "one", "first"));
        get(other.upsertObject("moved", 2, "two", "second"));
        assertThrows(ExecutionException.class, () -> get(store.upsertObject("moved", 2, "stale", "first")));
        assertEquals("two", get(store.getObject("moved")).value().orElseThrow());
        get(store.upsertObject("moved", 3, "three", "third"));
        get(store.upsertObject("moved", 4, "four", "fourth"));
        var tagged = ActdStore.get(system).store().getAll(Keys.prefix("pekko/state-tag/")).keyValues().stream()
                .map(entry -> entry.key().toString())
                .filter(key -> key.endsWith("\0moved"));
        assertEquals(List.of("pekko/state-tag/fourth\0moved"), tagged.toList());
    }

    /** Pekko's API for Java lacks this effect. */
    @SuppressWarnings("unchecked")
    private static Effect<String> delete() {
        return (Effect<String>) org.apache.pekko.persistence.typed.state.scaladsl.Effect.<String>delete();
    }

    @Test
    void actorDeletesState_canPersistAgain() throws Exception {
        var written = new LinkedBlockingQueue<String>();
        var actor = Adapter.spawnAnonymous(
                system, new DurableStateBehavior<String, String>(PersistenceId.ofUniqueId("actor")) {
                    @Override
                    public String emptyState() {
                        return "";
                    }

                    @Override
                    public CommandHandler<String, String> commandHandler() {
                        return (state, more) -> more.equals("delete")
                                ? delete()
                                : Effect().persist(state + more).thenRun((String now) -> written.add(now));
                    }
                });
        List.of("delete", "a", "b", "delete", "c").forEach(actor::tell);
        for (var state : List.of("a", "ab", "c")) assertEquals(state, written.poll(30, TimeUnit.SECONDS));
        assertEquals("c", get(store.getObject("actor")).value().orElseThrow());
    }

    @Test
    @Tag("slow")
    void concurrentUpdate_currentChangesStayConsistent() throws Exception {
        for (int i = 0; i < 50; i++) get(store.upsertObject("many|" + i, 1, "old", "many"));
        var changes = store.currentChanges("many", Offset.noOffset()).runWith(Sink.queue(), system);
        var bySlices =
                store.currentChangesBySlices("many", 0, 1023, Offset.noOffset()).runWith(Sink.queue(), system);
        get(changes.pull());
        get(bySlices.pull());
        get(store.upsertObject("many|49", 2, "new", "many"));
        for (int i = 1; i < 50; i++) {
            assertEquals("many|" + i + " 1 old", text(get(changes.pull()).orElseThrow()));
            assertEquals("many|" + i + " 1 old", text(get(bySlices.pull()).orElseThrow()));
        }
    }

    @Test
    void pipelinedWrites_keepTheirOrder() throws Exception {
        for (int i = 1; i < 50; i++) store.upsertObject("c", i, "" + i, "");
        get(store.deleteObject("c", 50));
        assertEquals(50, get(store.getObject("c")).revision());
    }

    @Test
    void changesByTag_startAtOffsetAndFollowUpdates() throws Exception {
        get(store.upsertObject("d", 1, "old", "t"));
        get(store.upsertObject("d", 2, "new", "t"));
        get(store.upsertObject("e", 1, "e", "t"));
        get(store.upsertObject("f", 1, "f", "other"));
        var now = get(store.currentChanges("t", Offset.noOffset()).runWith(Sink.seq(), system));
        assertEquals(
                List.of("d 2 new", "e 1 e"), now.stream().map(StateIT::text).toList());
        var after = now.getFirst().offset();
        assertEquals(
                1,
                get(store.currentChanges("t", after).runWith(Sink.seq(), system))
                        .size());
        var following = store.changes("t", after).runWith(Sink.queue(), system);
        assertEquals("e 1 e", text(get(following.pull()).orElseThrow()));
        get(store.upsertObject("f", 2, "moved", "t"));
        assertEquals("f 2 moved", text(get(following.pull()).orElseThrow()));
        get(store.upsertObject("e", 2, "away", "other"));
        get(store.deleteObject("d", 3));
        assertEquals("d 3 gone", text(get(following.pull()).orElseThrow()));
        following.cancel();
    }

    private <T> List<T> all(Source<T, ?> source) throws Exception {
        return get(source.runWith(Sink.seq(), system));
    }

    private List<String> currentBySlices(String entityType, int minSlice, int maxSlice, Offset offset)
            throws Exception {
        return all(store.currentChangesBySlices(entityType, minSlice, maxSlice, offset)
                .map(StateIT::text));
    }

    @Test
    void changesBySlices_startAtOffsetAndFollowUpdates(Store keys) throws Exception {
        get(store.upsertObject("cart|b", 1, "old", ""));
        get(store.upsertObject("cart|b", 2, "new", ""));
        get(store.upsertObject("cart|a", 1, "a", "tagged"));
        get(store.upsertObject("carts|a", 1, "other type", ""));
        get(store.upsertObject("cart", 1, "no type", ""));
        keys.compact(keys.put("other", ""));
        var now = all(store.currentChangesBySlices("cart", 0, 1023, Offset.noOffset()));
        assertEquals(
                List.of("cart|b 2 new", "cart|a 1 a"),
                now.stream().map(StateIT::text).toList());
        var after = now.getFirst().offset();
        assertEquals(List.of("cart|a 1 a"), currentBySlices("cart", 0, 1023, after));
        int slice = store.sliceForPersistenceId("cart|a");
        assertEquals(List.of("cart|a 1 a"), currentBySlices("cart", slice, slice, Offset.noOffset()));
        assertThrows(IllegalArgumentException.class, () -> store.changesBySlices("order", 0, 1023, after));
        assertThrows(IllegalArgumentException.class, () -> store.changesBySlices("cart", 0, 1024, after));

        var following = store.changesBySlices("cart", slice, slice, after).runWith(Sink.queue(), system);
        assertEquals("cart|a 1 a", text(get(following.pull()).orElseThrow()));
        get(store.upsertObject("cart|b", 3, "other slice", ""));
        get(store.deleteObject("cart|a", 2));
        assertEquals("cart|a 2 gone", text(get(following.pull()).orElseThrow()));
        following.cancel();
    }

    @Test
    void pagedPersistenceIds_includeDeletedStatesUntilTheirCleanup() throws Exception {
        for (var id : List.of("page|4", "page|3", "page|2", "page|1")) get(store.upsertObject(id, 1, "x", ""));
        get(store.deleteObject("page|1", 2));
        get(new DurableStateCleanup(system).deleteState("page|2"));

        assertEquals(List.of("page|1", "page|3"), all(store.currentPersistenceIds(Optional.of("page|"), 2)));
    }
}
