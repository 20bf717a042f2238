package io.actd.pekko;

import static io.actd.client.Keys.prefix;
import static io.actd.client.Op.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.client.Change;
import io.actd.client.CompactedException;
import io.actd.client.KeyValue;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.WatchOptions;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest
@Tag("slow")
class WatchSourceIT {
    private static final String MEBIBYTE = "x".repeat(1 << 20);
    private static ActorSystem system;

    @BeforeAll
    static void start(ActdCluster cluster) {
        system = TestActorSystems.start(cluster.endpoints(), "pekko.actor.provider = local");
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    /** Runs the source into a sink that buffers one element, and waits until the watch is created. */
    private static <T> SinkQueueWithCancel<T> run(Source<T, CompletionStage<Done>> source) {
        var running = source.toMat(Sink.<T>queue().addAttributes(Attributes.inputBuffer(1, 1)), Keep.both())
                .run(system);
        running.first().toCompletableFuture().join();
        return running.second();
    }

    private static <T> T next(SinkQueueWithCancel<T> queue) {
        return queue.pull().toCompletableFuture().join().orElseThrow();
    }

    private static Throwable failureOf(Source<?, ?> source) {
        var done = source.run(system).toCompletableFuture();
        return assertThrows(CompletionException.class, done::join).getCause();
    }

    @Test
    void stalledConsumer_stopsTheServerAndMissesNothing(ActdCluster cluster, Store store) {
        var changes = run(WatchSource.changes(store, prefix("a/"), 0));
        Watchers.await(cluster, 1);
        var written = new ArrayList<Long>();
        while (written.size() < 22) written.add(store.put("a/x", MEBIBYTE));
        Watchers.await(cluster, 0);
        written.add(store.put("a/x", "last"));
        for (long revision : written) assertEquals(revision, next(changes).revision());
        assertEquals(store.put("a/x", "live"), next(changes).revision());
        changes.cancel();
    }

    @Test
    void cancelled_closesTheWatch(ActdCluster cluster, Store store) {
        var changes = run(WatchSource.changes(store, prefix("b/"), 0));
        Watchers.await(cluster, 1);
        changes.cancel();
        Watchers.await(cluster, 0);
    }

    @Test
    void compactedWhileDisconnected_changesFailAndEventsResync(ActdCluster cluster, Store store) throws Exception {
        try (var proxy = new TcpProxy(cluster.endpoints());
                var client = Store.connect(Settings.of(proxy.url()).withTimeout(Duration.ofSeconds(30)))) {
            long first = store.put("c/1", "1");
            var changes = run(WatchSource.changes(client, prefix("c/"), first));
            var events = run(WatchSource.events(client, prefix("c/")));
            assertEquals(first, next(changes).revision());
            assertEquals(new WatchEvent.Snapshot(store.getAll(prefix("c/")).keyValues(), first), next(events));
            proxy.rejectConnections();
            store.delete("c/1");
            long compacted = store.put("c/2", "2");
            store.compact(compacted);
            proxy.acceptConnections();

            var failure = assertThrows(CompletionException.class, () -> next(changes));
            assertEquals(
                    compacted,
                    assertInstanceOf(CompactedException.class, failure.getCause())
                            .revision());
            assertEquals(new WatchEvent.Snapshot(store.getAll(prefix("c/")).keyValues(), compacted), next(events));
            assertEquals(store.put("c/3", "3"), next(events).revision());
            events.cancel();
        }
    }

    @Test
    void revisionsMissedWhileDisconnected_arriveAsOneEventEach(ActdCluster cluster, Store store) throws Exception {
        try (var proxy = new TcpProxy(cluster.endpoints());
                var client = Store.connect(Settings.of(proxy.url()).withTimeout(Duration.ofSeconds(30)))) {
            var events = run(WatchSource.events(client, prefix("d/")));
            proxy.rejectConnections();
            store.when().then(put("d/1", "1"), put("d/2", "2")).commit();
            store.put("d/3", "3");
            proxy.acceptConnections();
            assertInstanceOf(WatchEvent.Snapshot.class, next(events));
            assertEquals(List.of("1", "2"), values(next(events)));
            assertEquals(List.of("3"), values(next(events)));
            events.cancel();
        }
    }

    private static List<String> values(WatchEvent event) {
        return ((WatchEvent.Changed) event)
                .changes().stream()
                        .map(Change::keyValue)
                        .map(KeyValue::asString)
                        .toList();
    }

    @Test
    void onlyDeletesWithPrevious_emitsTheDeletedValue(Store store) {
        var changes = run(WatchSource.changes(
                store, prefix("h/"), WatchOptions.fromNow().onlyDeletes().withPrevious()));
        store.put("h/1", "old");
        store.delete("h/1");
        assertEquals("old", next(changes).previous().asString());
        changes.cancel();
    }

    @Test
    void startRevisionCompacted_failsWithCompacted(Store store) {
        long first = store.put("e/1", "1");
        store.compact(store.put("e/1", "2"));
        assertInstanceOf(CompactedException.class, failureOf(WatchSource.changes(store, prefix("e/"), first)));
    }

    @Test
    void storeUnreachable_failsWithUnavailable() {
        var settings = Settings.of("127.0.0.1:" + Ports.free()).withTimeout(Duration.ofMillis(100));
        try (var client = Store.connect(settings)) {
            assertInstanceOf(StoreUnavailableException.class, failureOf(WatchSource.events(client, prefix("f/"))));
        }
    }

    @Test
    void clientClosed_failsTheStream(ActdCluster cluster) {
        var client = cluster.connect();
        var changes = run(WatchSource.changes(client, prefix("g/"), 0));
        client.close();
        var failure = assertThrows(CompletionException.class, () -> next(changes));
        assertEquals(
                "CANCELLED",
                assertInstanceOf(StoreException.class, failure.getCause()).status());
    }
}
