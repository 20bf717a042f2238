package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.recipes.InterProcessMutex;
import io.actd.client.recipes.TreeCache;
import io.actd.testkit.Polling;
import io.actd.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Proxies of one server play the members. The reason of a disconnection tells whether the client has found the member
 * frozen, or whether gRPC's ping has failed much later.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class FrozenMemberTest {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private static ServerUnderTest.Server server;
    private static Store direct;

    private static final class Events implements WatchListener {
        final BlockingQueue<String> values = new LinkedBlockingQueue<>();
        final BlockingQueue<String> states = new LinkedBlockingQueue<>();

        @Override
        public void onChange(Change change) {
            values.add(change.keyValue().asString());
        }

        @Override
        public void onDisconnected(String reason) {
            states.add(reason);
        }

        @Override
        public void onReconnected() {
            states.add("resumed");
        }
    }

    /** A client and the proxies through which it reaches the server. */
    private static final class Members implements AutoCloseable {
        final List<TcpProxy> proxies = new ArrayList<>();
        final List<TcpProxy.Link> toClient = new ArrayList<>();
        final Store client;

        Members(int count, Duration hedgeDelay) throws IOException {
            for (int i = 0; i < count; i++) {
                var route = new TcpProxy.Route(new TcpProxy.Link(), new TcpProxy.Link());
                toClient.add(route.toClient());
                proxies.add(new TcpProxy(server.url(), socket -> Optional.of(route)));
            }
            client = Store.connect(
                    Settings.of(proxies.stream().map(TcpProxy::url).toArray(String[]::new))
                            .withTimeout(MAX_WAIT)
                            .withHedgeDelay(hedgeDelay));
        }

        String currentUrl() {
            return client.calls().endpoints().current().url;
        }

        /** The link on which the current member responds. */
        TcpProxy.Link currentLink() {
            return toClient.get(proxies.stream().map(TcpProxy::url).toList().indexOf(currentUrl()));
        }

        @Override
        public void close() throws IOException {
            client.close();
            toClient.forEach(TcpProxy.Link::open);
            for (var proxy : proxies) proxy.close();
        }
    }

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = ServerUnderTest.ACTD.start(dir);
        direct = Store.connect(ServerUnderTest.settings(server.url()));
        direct.watch("loads the classes", change -> {}).close();
        direct.put("ready", "");
    }

    @AfterAll
    static void stop() throws Exception {
        direct.close();
        server.close();
    }

    private static String next(BlockingQueue<String> queue) throws InterruptedException {
        return String.valueOf(queue.poll(MAX_WAIT.toSeconds(), TimeUnit.SECONDS));
    }

    private static void await(String description, BooleanSupplier condition) {
        Polling.await(description, MAX_WAIT, () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }

    /** Lets the calls in flight be overdue, although the hedge delay is too long for the monitor ever to tick. */
    private static void passHedgeDelay(Store client) {
        client.calls().tick(System.nanoTime() + MAX_WAIT.dividedBy(2).toNanos());
    }

    @Test
    void callFindsMemberFrozen_watchesLockWaitersAndKeepAlivesMove() throws Exception {
        var events = new Events();
        try (var members = new Members(2, Duration.ofHours(1));
                var holder = direct.session(MAX_WAIT);
                var session = members.client.session(MAX_WAIT)) {
            var client = members.client;
            var lock = new InterProcessMutex(direct, holder, "call/lock").acquire();
            var waiter = new InterProcessMutex(client, session, "call/lock").acquireAsync();
            client.watch("call/key", events);
            client.put("call/key", "1");
            assertEquals("1", next(events.values));
            var frozen = members.currentUrl();
            members.currentLink().block();
            direct.put("call/key", "2");
            lock.close();
            var read = client.async().get("call/key").toCompletableFuture();
            passHedgeDelay(client);
            read.join();
            assertEquals(frozen + ": no response", next(events.states));
            client.put("call/key", "3");
            assertEquals(List.of("2", "3"), List.of(next(events.values), next(events.values)));
            assertTrue(waiter.get(MAX_WAIT.toSeconds(), TimeUnit.SECONDS).isHeld());
            assertEquals(MAX_WAIT, client.renewLease(session.lease()));
        }
    }

    @Test
    void clientOnlyWatches_leavesAFrozenMember() throws Exception {
        var events = new Events();
        try (var members = new Members(3, Duration.ofSeconds(1))) {
            members.client.watch(Keys.key("only"), direct.put("only", "1"), events);
            assertEquals("1", next(events.values));
            var frozen = members.currentUrl();
            members.currentLink().block();
            direct.put("only", "2");
            assertEquals(frozen + ": no response", next(events.states));
            direct.put("only", "3");
            assertEquals(List.of("2", "3"), List.of(next(events.values), next(events.values)));
        }
    }

    @Test
    void onlyMemberFreezes_cacheIsNotCurrentUntilItHasCaughtUp() throws Exception {
        var events = new Events();
        direct.put("single/deleted", "");
        try (var members = new Members(1, Duration.ofSeconds(1));
                var cache = new TreeCache(members.client, Keys.prefix("single/"))) {
            members.client.watch("single/key", events);
            members.currentLink().block();
            assertEquals(members.currentUrl() + ": no response", next(events.states));
            await("the cache is not current", () -> !cache.isCurrent());
            direct.put("single/key", "1");
            direct.delete("single/deleted");
            members.currentLink().open();
            await("the cache is current", cache::isCurrent);
            assertEquals(direct.getAll(Keys.prefix("single/")).keyValues(), cache.keyValues());
            assertEquals("resumed", next(events.states));
            assertEquals("1", next(events.values));
        }
    }

    @Test
    void watchResumesBehindTheStore_cacheIsCurrentOnlyWithAllMissedChanges() throws Exception {
        var keys = Keys.prefix("behind/");
        try (var members = new Members(1, Duration.ofSeconds(1));
                var cache = new TreeCache(members.client, keys)) {
            var proxy = members.proxies.getFirst();
            proxy.rejectConnections();
            await("the cache is not current", () -> !cache.isCurrent());
            for (int i = 0; i < 4; i++) direct.put("behind/" + i, "x".repeat(1 << 19));
            direct.delete("behind/0");
            members.currentLink().shape(Duration.ZERO, 20_000_000);
            proxy.acceptConnections();
            await("the cache is current", cache::isCurrent);
            assertEquals(3, cache.keyValues().size());
            assertFalse(cache.get("behind/0").isPresent());
        }
    }

    @Test
    void largeChangeOnANarrowLink_watchStays() throws Exception {
        var events = new Events();
        try (var members = new Members(2, Duration.ofSeconds(1))) {
            members.client.watch("narrow", events);
            events.states.clear(); // on a busy machine, the first member may have been too slow
            members.currentLink().shape(Duration.ZERO, 1_000_000);
            direct.put("narrow", "x".repeat(500_000));
            assertEquals(500_000, next(events.values).length());
            assertEquals(List.of(), List.copyOf(events.states));
        }
    }

    @Test
    void callIsOverdueAtEveryMember_watchStays() throws Exception {
        var events = new Events();
        try (var members = new Members(2, Duration.ofHours(1))) {
            var client = members.client;
            client.watch("slow", events);
            var first = members.currentLink();
            members.toClient.forEach(TcpProxy.Link::block);
            var read = client.async().get("slow").toCompletableFuture();
            passHedgeDelay(client);
            await("the hedge is on its way", members.currentLink()::hasHeldBack);
            first.open();
            read.join();
            members.toClient.forEach(TcpProxy.Link::open);
            direct.put("slow", "1");
            assertEquals("1", next(events.values));
            assertEquals(List.of(), List.copyOf(events.states));
        }
    }
}
