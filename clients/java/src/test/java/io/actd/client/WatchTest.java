package io.actd.client;

import static io.actd.client.Keys.prefix;
import static io.actd.client.Op.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Watches over a connection that fails. */
class WatchTest extends ServerTest {
    /** Records every call of the listener. */
    static final class RecordingListener implements WatchListener {
        final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        final List<Integer> sizes = new ArrayList<>();

        @Override
        public void onChange(List<Change> changes) {
            synchronized (sizes) {
                sizes.add(changes.size());
            }
            WatchListener.super.onChange(changes);
        }

        @Override
        public void onChange(Change change) {
            lines.add(change.key() + "=" + change.value().map(Bytes::toString).orElse("gone"));
        }

        @Override
        public void onResync(Result.GetResult snapshot) {
            lines.add("resync of " + snapshot.keyValues().size());
        }

        @Override
        public void onDeletesMissed(Result.GetResult snapshot) {
            lines.add("missed deletes, " + snapshot.count() + " left");
        }

        @Override
        public void onProgress(long revision) {
            lines.add("progress " + revision);
        }

        @Override
        public void onDisconnected(String reason) {
            lines.add("interrupted");
        }

        @Override
        public void onReconnected() {
            lines.add("resumed");
        }

        String next() throws InterruptedException {
            var line = lines.poll(60, TimeUnit.SECONDS);
            return line == null ? "nothing came" : line;
        }
    }

    @Test
    void connectionBreaksRepeatedly_changesArriveOnceInOrder() throws Exception {
        var listener = new RecordingListener();
        try (var proxy = new TcpProxy(server.url());
                var client = Store.connect(ServerUnderTest.settings(proxy.url()));
                var watch = client.watch(prefix("a/"), listener)) {
            for (int i = 0; i < 200; i++) {
                store.put("a/x", "" + i);
                if (i % 40 == 20) proxy.disconnect();
            }
            store.delete("a/x");
            var received = new ArrayList<String>();
            while (received.isEmpty() || !received.getLast().equals("a/x=gone")) {
                var line = listener.next();
                if (!line.equals("interrupted") && !line.equals("resumed")) received.add(line);
                assertTrue(!line.equals("nothing came"), () -> "only " + received);
            }
            var expected = new ArrayList<>(
                    IntStream.range(0, 200).mapToObj(i -> "a/x=" + i).toList());
            expected.add("a/x=gone");
            assertEquals(expected, received);
        }
    }

    @Test
    void compactedWhileDisconnected_watchResyncs() throws Exception {
        var listener = new RecordingListener();
        try (var proxy = new TcpProxy(server.url());
                var client = Store.connect(ServerUnderTest.settings(proxy.url()));
                var watch = client.watch(prefix("b/"), listener)) {
            store.put("b/1", "1");
            assertEquals("b/1=1", listener.next());
            proxy.rejectConnections();
            assertEquals("interrupted", listener.next());
            store.put("b/2", "2");
            store.delete("b/1");
            store.compact(store.put("b/3", "3"));
            proxy.acceptConnections();
            assertEquals("resumed", listener.next());
            assertEquals("resync of 2", listener.next());
            store.put("b/4", "4");
            assertEquals("b/4=4", listener.next());
        }
    }

    @Test
    @Tag("slow")
    void storeReplaced_watchResyncs(@TempDir Path dir) throws Exception {
        var listener = new RecordingListener();
        try (var first = begin(dir.resolve("1"), "http://127.0.0.1:1");
                var empty = begin(dir.resolve("2"), "http://127.0.0.1:1");
                var other = begin(dir.resolve("3"), "http://127.0.0.1:2");
                var proxy = new TcpProxy(first.url());
                var client = Store.connect(ServerUnderTest.settings(proxy.url()));
                var watch = client.watch(prefix("f/"), listener)) {
            for (int i = 0; i < 5; i++) {
                client.put("f/1", "" + i);
                assertEquals("f/1=" + i, listener.next());
            }
            for (var next : List.of(empty, other)) {
                proxy.rejectConnections();
                assertEquals("interrupted", listener.next());
                try (var direct = Store.connect(ServerUnderTest.settings(next.url()))) {
                    // The second store is another cluster, and its revision is higher than that of the first.
                    for (int i = 0; i < (next == other ? 20 : 1); i++) direct.put("f/2", "old");
                }
                proxy.redirectTo(next.url());
                proxy.acceptConnections();
                assertEquals("resync of 1", listener.next());
                assertEquals("resumed", listener.next());
                client.put("f/3", "new");
                assertEquals("f/3=new", listener.next());
            }
        }
    }

    @Test
    void storeReplacedAndResyncRefused_watchFails(@TempDir Path dir) throws Exception {
        var failure = new CompletableFuture<StoreException>();
        var listener = new WatchListener() {
            @Override
            public void onChange(Change change) {}

            @Override
            public boolean acceptsResync() {
                return false;
            }

            @Override
            public void onError(StoreException cause) {
                failure.complete(cause);
            }
        };
        try (var other = begin(dir, "http://127.0.0.1:2");
                var proxy = new TcpProxy(server.url());
                var client = Store.connect(ServerUnderTest.settings(proxy.url()));
                var watch = client.watch(prefix("refused/"), listener)) {
            proxy.redirectTo(other.url());
            proxy.disconnect();
            assertEquals("DATA_LOSS", failure.get(60, TimeUnit.SECONDS).status());
        }
    }

    /** @param peer the cluster's id depends on it; a single member never connects to it */
    private ServerUnderTest.Server begin(Path dir, String peer) throws Exception {
        Files.createDirectories(dir);
        var flags = Map.of("initial-advertise-peer-urls", peer, "initial-cluster", "m1=" + peer);
        return target.start(dir, "http://127.0.0.1:" + Ports.free(), flags);
    }

    @Test
    @Tag("slow")
    void slowListener_missesNothingAndBlocksNoOtherWatch() throws Exception {
        var go = new CountDownLatch(1);
        var slow = new RecordingListener();
        var fast = new RecordingListener();
        int changes = 40;
        String value = "x".repeat(1 << 20);
        try (var client = Store.connect(ServerUnderTest.settings(server.url()));
                var blocked = client.watch(prefix("c/"), change -> {
                    try {
                        go.await();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                    slow.lines.add(change.key().toString());
                });
                var other = client.watch(
                        prefix("c/"), change -> fast.lines.add(change.key().toString()))) {
            for (int i = 0; i < changes; i++) store.put("c/" + i, value);
            for (int i = 0; i < changes; i++) assertEquals("c/" + i, fast.next());
            go.countDown();
            for (int i = 0; i < changes; i++) assertEquals("c/" + i, slow.next());
        }
    }

    @Test
    void fragmentedTransaction_arrivesAsOneBatch() throws Exception {
        var listener = new RecordingListener();
        var puts = new Op[40];
        // Just below 1.5 MiB, the request limit. The events also contain the previous values, so the response is
        // fragmented.
        for (int i = 0; i < puts.length; i++) puts[i] = put("d/" + i, "y".repeat(32 << 10));
        store.when().then(puts).commit();
        try (var client = Store.connect(ServerUnderTest.settings(server.url()));
                var watch = client.watchWithPrevious(prefix("d/"), 0, listener)) {
            store.when().then(puts).commit();
            for (int i = 0; i < puts.length; i++) assertTrue(listener.next().startsWith("d/" + i + "=y"));
            synchronized (listener.sizes) {
                assertEquals(List.of(puts.length), listener.sizes);
            }
        }
    }

    @Test
    void noEndpointReachable_watchThrowsUnavailable() throws Exception {
        var settings = Settings.of("127.0.0.1:" + Ports.free()).withTimeout(Duration.ofMillis(300));
        try (var client = Store.connect(settings)) {
            assertThrows(StoreUnavailableException.class, () -> client.watch("e", new RecordingListener()));
        }
    }

    @Test
    void filteredWatch_receivesOneKindAlsoAfterReconnect() throws Exception {
        var puts = new RecordingListener();
        var deletes = new RecordingListener();
        try (var proxy = new TcpProxy(server.url());
                var client = Store.connect(ServerUnderTest.settings(proxy.url()))) {
            client.watch(prefix("filter/"), WatchOptions.fromNow().onlyPuts(), puts);
            client.watch(prefix("filter/"), WatchOptions.fromNow().onlyDeletes(), deletes);
            proxy.disconnect();
            for (var listener : List.of(puts, deletes)) {
                assertEquals(List.of("interrupted", "resumed"), List.of(listener.next(), listener.next()));
            }
            store.put("filter/1", "1");
            store.delete("filter/1");
            store.put("filter/2", "2");
            assertEquals(List.of("filter/1=1", "filter/2=2"), List.of(puts.next(), puts.next()));
            assertEquals("filter/1=gone", deletes.next());
        }
    }

    @Test
    void deletesOnlyWatchIsCompacted_existingKeysAreNotReportedAsChanges() throws Exception {
        long old = store.put("missed/1", "1");
        store.compact(store.put("missed/2", "2"));
        var listener = new RecordingListener();
        try (var watch = store.watch(prefix("missed/"), WatchOptions.from(old).onlyDeletes(), listener)) {
            assertEquals("missed deletes, 2 left", listener.next());
        }
    }

    @Test
    void progressRequested_followsAllEarlierChanges() throws Exception {
        long first = store.put("progress/1", "1");
        long last = store.put("elsewhere", "");
        var listener = new RecordingListener();
        try (var client = Store.connect(store.settings());
                var watch = client.watch(prefix("progress/"), first, listener)) {
            for (int i = 0; i < 600 && listener.lines.size() < 2; i++) {
                client.requestProgress();
                LockSupport.parkNanos(50_000_000);
            }
            assertEquals(List.of("progress/1=1", "progress " + last), List.of(listener.next(), listener.next()));
        }
    }
}
