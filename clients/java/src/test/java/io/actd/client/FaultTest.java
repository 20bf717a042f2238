package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Session.State;
import io.actd.protocol.RequestId;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests the client against endpoints that refuse connections, stop responding or come back. The tests that wait for a
 * timeout run beside the others.
 */
class FaultTest extends ServerTest {
    private static final Duration HEDGE_DELAY = Duration.ofMillis(400);

    @Test
    void oneEndpointDown_callsSucceed() throws Exception {
        String dead = "http://127.0.0.1:" + Ports.free();
        for (int i = 0; i < 10; i++) { // the client shuffles them
            try (var client = Store.connect(dead + "," + server.url())) {
                client.put("a", "" + i);
                assertEquals(i, client.get("a").orElseThrow().asLong());
            }
        }
    }

    @Test
    void noEndpointReachable_putThrowsUnavailable() throws Exception {
        String dead = "http://127.0.0.1:" + Ports.free();
        var message = Timeouts.assertUnavailable("refused", Settings.of(dead), client -> client.put("b", "1"));
        assertTrue(message.contains(dead), message);
    }

    @Test
    void noEndpointReachable_watchFromRevisionTimesOut() throws Exception {
        try (var client =
                Store.connect(Settings.of("http://127.0.0.1:" + Ports.free()).withTimeout(Duration.ofMillis(100)))) {
            var watch = client.async().watch(Keys.all(), 5, change -> {}).toCompletableFuture();
            assertTrue(
                    assertThrows(Exception.class, () -> watch.get(30, TimeUnit.SECONDS))
                                    .getCause()
                            instanceof StoreUnavailableException);
            assertThrows(StoreUnavailableException.class, () -> client.watch(Keys.all(), 5, change -> {}));
        }
    }

    @Test
    @Tag("slow")
    @Execution(ExecutionMode.CONCURRENT)
    void endpointUrl_allowsUnderscoreAndRequiresValidPort() {
        for (var url : List.of("http://no_such_host:2379", "no_such_host:2379")) {
            Timeouts.assertUnavailable("resolve host no_such_host", Settings.of(url), client -> client.get("b"));
        }
        for (var url : List.of("http://db1:99999", "http://db_1:99999", "http://db_1")) {
            assertThrows(IllegalArgumentException.class, () -> Settings.of(url), url);
        }
    }

    @Test
    @Tag("slow")
    void unresponsiveEndpoint_hedgesReadsAndOnlyWritesWithId() throws Exception {
        try (var proxy = new TcpProxy(server.url());
                var spare = new TcpProxy(server.url())) {
            var settings = Settings.of(proxy.url(), spare.url())
                    .withTimeout(Duration.ofMinutes(1))
                    .withHedgeDelay(HEDGE_DELAY);
            try (var client = Store.connect(settings)) {
                client.put("b", "1");
                var used = client.calls().endpoints().current().url.equals(proxy.url()) ? proxy : spare;
                used.pause();
                var pending = client.async().put("c", "2").toCompletableFuture();
                assertEquals(1, client.get("b").orElseThrow().asLong());
                client.put("d", "3"); // goes to the other endpoint at once
                if (target == ServerUnderTest.ACTD) {
                    assertEquals(
                            pending.get(60, TimeUnit.SECONDS),
                            client.get("c").orElseThrow().modRevision());
                } else {
                    client.calls().tick(System.nanoTime() + settings.timeout().toNanos());
                    var failure = assertThrows(Exception.class, () -> pending.get(60, TimeUnit.SECONDS));
                    assertEquals(
                            OutcomeUnknownException.class, failure.getCause().getClass());
                    assertTrue(client.get("c").isEmpty());
                }
                used.resume();
            }
        }
    }

    @Test
    @Tag("slow")
    void connectionBreaksUnderWrites_noneIsAppliedTwice() throws Exception {
        try (var proxy = new TcpProxy(server.url());
                var client = Store.connect(
                        Settings.of(proxy.url()).withNamespace("ns/").withTimeout(Duration.ofSeconds(30)))) {
            int unknown = 0;
            for (int round = 0; round < 3; round++) {
                client.get("connects"); // unlike a put, it is retried on etcd if it uses the closed connection
                var puts = new ArrayList<CompletableFuture<Long>>();
                for (int i = 0; i < 100; i++) {
                    puts.add(client.async().put("once/" + round + "/" + i, "").toCompletableFuture());
                }
                puts.getFirst().join();
                proxy.disconnect();
                for (var put : puts) {
                    if (put.handle((ok, failure) -> failure).join() != null) unknown++;
                }
            }
            if (target == ServerUnderTest.ACTD) assertEquals(0, unknown);
            for (var written : store.get(Op.get(Keys.prefix("ns/once/"))).keyValues()) {
                assertEquals(1, written.version());
            }
        }
    }

    @Test
    void clientClockIsWrong_writesKeepTheirIds() {
        try (var client = Store.connect(store.settings())) {
            client.put("connected", "");
            for (long skew : new long[] {-86_400_000, 86_400_000}) {
                var ids = client.calls().requestIds();
                ids.setClusterTime(System.currentTimeMillis() + skew);
                client.put("skew" + skew, "");
                assertEquals(1, client.get("skew" + skew).orElseThrow().version());
                if (target == ServerUnderTest.ETCD) {
                    assertNull(ids.next());
                } else {
                    assertEquals(
                            System.currentTimeMillis(),
                            RequestId.parse(ids.next()).unixMillis(),
                            3_600_000.0);
                }
            }
        }
    }

    @Test
    @Tag("slow")
    @Execution(ExecutionMode.CONCURRENT)
    void serverComesBack_clientReconnects() throws Exception {
        try (var proxy = new TcpProxy(server.url());
                var client = Store.connect(Settings.of(proxy.url()).withTimeout(Duration.ofSeconds(3)))) {
            store.put("e", "1");
            awaitValue(client, "e");
            proxy.rejectConnections();
            assertThrows(StoreException.class, () -> client.get("e"));
            proxy.acceptConnections();
            assertEquals(1, awaitValue(client, "e"));
        }
    }

    /** Repeats the read, because a slow machine may exceed the client's short timeout. */
    private static long awaitValue(Store client, String key) {
        return Polling.await("a read succeeds", Duration.ofMinutes(1), () -> {
            try {
                return client.get(key).map(keyValue -> keyValue.asLong());
            } catch (StoreUnavailableException e) {
                return Optional.empty();
            }
        });
    }

    @Test
    @Tag("slow")
    @Execution(ExecutionMode.CONCURRENT)
    void keepAlivesStop_sessionIsLostBeforeKeysExpire() throws Exception {
        Timeouts.doubling(Duration.ofSeconds(4), ttl -> {
            try (var proxy = new TcpProxy(server.url());
                    var client =
                            Store.connect(ServerUnderTest.settings(proxy.url()).withHedgeDelay(HEDGE_DELAY))) {
                var states = new LinkedBlockingQueue<State>();
                var session = client.session(ttl);
                session.onChange(states::add);
                session.onChange(state -> {
                    throw new IllegalStateException("a failing listener must not affect the others");
                });
                var left = new LinkedBlockingQueue<State>();
                session.onChange(left::add).close();
                if (!session.isAlive()) return false;
                client.put(Op.put("f", "mine").withSession(session));
                long begun = System.nanoTime();
                while (System.nanoTime() - begun < ttl.toNanos() * 3 / 2) {
                    assertTrue(store.get("f").isPresent() || !session.isAlive());
                    LockSupport.parkNanos(50_000_000);
                }
                if (!session.isAlive() || !states.isEmpty()) return false;
                proxy.pause();
                while (store.get("f").isPresent()) LockSupport.parkNanos(10_000_000);
                assertFalse(session.isAlive(), "the key expired before the session was lost");
                var first = states.poll(60, TimeUnit.SECONDS);
                proxy.resume();
                if (first == State.LOST) return false; // the client has not run between the two states
                assertEquals(State.SUSPENDED, first);
                assertEquals(State.LOST, states.poll(60, TimeUnit.SECONDS));
                assertTrue(left.isEmpty());
                return true;
            }
        });
    }

    @Test
    @Tag("slow")
    @Execution(ExecutionMode.CONCURRENT)
    void connectingTakesLongerThanTheTtl_sessionIsAlive() throws Exception {
        var ttl = Duration.ofSeconds(5);
        try (var proxy = new TcpProxy(server.url());
                var client = Store.connect(ServerUnderTest.settings(proxy.url()).withTimeout(Duration.ofMinutes(1)))) {
            proxy.pause();
            var opening = client.async().session(ttl).toCompletableFuture();
            assertThrows(TimeoutException.class, () -> opening.get(ttl.toMillis(), TimeUnit.MILLISECONDS));
            proxy.resume();
            assertTrue(opening.join().isAlive());
        }
    }

    @Test
    void sessionClosed_deletesItsKeys() {
        var session = store.session();
        store.put(Op.put("g", "mine").withSession(session));
        session.close();
        assertTrue(store.get("g").isEmpty());
        assertEquals(State.LOST, session.state());
    }

    @Test
    void clientClosed_losesSessionsAndRejectsCalls() throws Exception {
        var closed = Store.connect(server.url());
        var session = closed.session();
        closed.close();
        session.lost().toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertTrue(closed.isClosed());
        assertThrows(StoreException.class, () -> closed.get("h"));
        assertThrows(StoreException.class, () -> closed.watch("h", change -> {}));
    }

    @Test
    void endpointsReplaced_callsAndWatchesMove() throws Exception {
        try (var old = new TcpProxy(server.url());
                var client = Store.connect(old.url())) {
            var seen = new CompletableFuture<Change>();
            client.watch("moved", seen::complete);
            old.pause();
            var inFlight = client.async().get("moved").toCompletableFuture();
            client.setEndpoints(server.url());
            assertEquals(Optional.empty(), inFlight.join());
            client.put("moved", "yes");
            assertEquals("yes", seen.get(1, TimeUnit.MINUTES).keyValue().asString());
            assertThrows(IllegalArgumentException.class, client::setEndpoints);
        }
    }
}
