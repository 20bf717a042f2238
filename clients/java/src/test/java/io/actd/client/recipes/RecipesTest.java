package io.actd.client.recipes;

import static io.actd.client.Keys.prefix;
import static io.actd.client.Op.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.ServerTest;
import io.actd.client.ServerUnderTest;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.Timeouts;
import io.actd.testkit.Etcd;
import io.actd.testkit.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class RecipesTest extends ServerTest {
    private static final Duration NO_WAIT = Duration.ZERO;
    private static final Duration LONG = Duration.ofSeconds(30);

    private Session session;

    @BeforeEach
    void open() {
        session = store.session(Duration.ofHours(1));
    }

    @AfterEach
    void close() {
        session.close();
    }

    /** Runs {@code count} copies of the work at the same time, each with its own session, and returns their results. */
    private <T> List<T> runConcurrently(int count, java.util.function.Function<Session, Callable<T>> work)
            throws Exception {
        var results = new ArrayList<T>();
        try (var pool = Executors.newVirtualThreadPerTaskExecutor()) {
            var tasks = new ArrayList<Callable<T>>();
            for (int i = 0; i < count; i++) {
                tasks.add(() -> {
                    try (var own = store.session()) {
                        return work.apply(own).call();
                    }
                });
            }
            for (var result : pool.invokeAll(tasks)) results.add(result.get());
        }
        return results;
    }

    @Test
    void contendedMutex_hasOneHolderAtATime() throws Exception {
        var within = new AtomicInteger();
        var tokens = runConcurrently(8, own -> () -> {
            try (var handle = new InterProcessMutex(store, own, "mutex").acquire()) {
                assertEquals(1, within.incrementAndGet());
                var seen = store.get("mutex-count")
                        .map(keyValue -> keyValue.asLong())
                        .orElse(0L);
                assertTrue(store.when(handle.stillHeld())
                        .then(put("mutex-count", "" + (seen + 1)))
                        .commit()
                        .succeeded());
                within.decrementAndGet();
                return handle.token();
            }
        });
        assertEquals(8, store.get("mutex-count").orElseThrow().asLong());
        assertEquals(8, tokens.stream().distinct().count());
    }

    private interface Expiry {
        /** @param cutOff pauses the proxy, through which the client {@code away} keeps its session alive */
        void check(TcpProxy proxy, Store away, Duration ttl, Session expiring, Runnable cutOff) throws Exception;
    }

    /** Repeats the test with a longer TTL if the session has expired before the test has cut it off. */
    private void withExpiringSession(Expiry test) throws Exception {
        Timeouts.doubling(Duration.ofSeconds(5), ttl -> {
            try (var proxy = new TcpProxy(server.url());
                    var away = Store.connect(ServerUnderTest.settings(proxy.url()))) {
                var expiring = away.session(ttl);
                var isCutOff = new AtomicBoolean();
                try {
                    test.check(proxy, away, ttl, expiring, () -> {
                        assertTrue(expiring.isAlive());
                        isCutOff.set(true);
                        proxy.pause();
                    });
                    return true;
                } catch (Exception | AssertionError e) {
                    if (isCutOff.get() || expiring.isAlive()) throw e;
                    return false;
                }
            }
        });
    }

    @Test
    @Tag("slow")
    void sessionExpires_everyRecipeFencesOldHolder() throws Exception {
        withExpiringSession((proxy, away, ttl, old, cutOff) -> {
            var mutex = new InterProcessMutex(away, old, "away-mutex").acquire();
            var guarded = away.when(mutex.stillHeld()).then(put("away-value", "old"));
            assertTrue(guarded.commit().succeeded());
            var queue = new DistributedQueue(store, session, "away-queue");
            queue.put(Bytes.of(1));
            var latch = new LeaderLatch(away, "away-latch", "old", ttl.plusSeconds(2));
            latch.await();
            long token = latch.token().orElseThrow();
            var fences = List.of(
                    latch.stillLeader().orElseThrow(),
                    new InterProcessReadWriteLock(away, old, "away-rw")
                            .readLock()
                            .acquire()
                            .stillHeld(),
                    new InterProcessSemaphore(away, old, "away-permits", 1)
                            .acquire()
                            .stillHeld(),
                    new DistributedQueue(away, old, "away-queue")
                            .take(LONG)
                            .orElseThrow()
                            .stillHeld());
            for (var fence : fences) assertTrue(store.when(fence).commit().succeeded());
            var barrier = new DistributedDoubleBarrier(store, session, "away-barrier", 2);
            Thread.startVirtualThread(
                    new FutureTask<>(() -> new DistributedDoubleBarrier(away, old, "away-barrier", 2).enter(LONG)));
            assertTrue(barrier.enter(LONG));

            cutOff.run();
            try (var next = new InterProcessMutex(store, session, "away-mutex").acquire()) {
                assertFalse(mutex.isHeld());
                assertTrue(next.token() > mutex.token());
                store.when(next.stillHeld()).then(put("away-value", "new")).commit();
            }
            try (var next = new LeaderLatch(store, "away-latch", "new", LONG)) {
                next.await();
                assertTrue(next.token().orElseThrow() > token);
                assertFalse(latch.hasLeadership());
            }
            new InterProcessReadWriteLock(store, session, "away-rw").writeLock().acquire();
            new InterProcessSemaphore(store, session, "away-permits", 1).acquire();
            assertTrue(queue.take(LONG).isPresent());
            assertTrue(barrier.leave(LONG));
            for (var fence : fences) assertFalse(store.when(fence).commit().succeeded());
            proxy.resume();
            assertFalse(guarded.idempotent().commit().succeeded());
            assertEquals("new", store.get("away-value").orElseThrow().asString());
            latch.close();
        });
    }

    @Test
    void allLockKeysDeleted_waiterThrowsSessionLost() throws Exception {
        var mutex = new InterProcessMutex(store, session, "gone");
        mutex.acquire();
        var waiter = new FutureTask<>(() -> assertThrows(SessionLostException.class, mutex::acquire));
        Thread.startVirtualThread(waiter);
        while (store.get(Op.get(prefix("gone/"))).keyValues().size() < 2) LockSupport.parkNanos(1_000_000);
        store.delete(Op.delete(prefix("gone/")));
        waiter.get(30, TimeUnit.SECONDS);
    }

    @Test
    @Tag("slow")
    void mutex_excludesEtcdctlLock() throws Exception {
        var mutex = new InterProcessMutex(store, session, "shared");
        var handle = mutex.acquire();
        var etcdctl = new ProcessBuilder(
                        Etcd.binary("etcdctl"), "--endpoints=" + server.url(), "--dial-timeout=30s", "lock", "shared")
                .start();
        try (var out = etcdctl.inputReader()) {
            while (store.get(Op.get(prefix("shared/"))).keyValues().size() < 2) LockSupport.parkNanos(1_000_000);
            assertFalse(out.ready());
            handle.close();
            assertTrue(out.readLine().startsWith("shared/"));
            assertTrue(mutex.acquire(NO_WAIT).isEmpty());
        } finally {
            etcdctl.destroyForcibly();
        }
    }

    @Test
    void timeoutOrLostSession_removesWaiterKey() throws Exception {
        var mutex = new InterProcessMutex(store, session, "taken");
        var handle = mutex.acquire();
        assertTrue(mutex.acquire(NO_WAIT).isEmpty());
        assertTrue(mutex.acquire(Duration.ofMillis(50)).isEmpty());
        var closingSession = store.session();
        var waiting = new CountDownLatch(1);
        var failure = new LinkedBlockingQueue<Throwable>();
        Thread.ofVirtual().start(() -> {
            waiting.countDown();
            failure.add(assertThrows(
                    SessionLostException.class, () -> new InterProcessMutex(store, closingSession, "taken").acquire()));
        });
        waiting.await();
        while (store.get(Op.get(prefix("taken/"))).keyValues().size() < 2) LockSupport.parkNanos(1_000_000);
        closingSession.close();
        assertTrue(failure.poll(30, TimeUnit.SECONDS) instanceof SessionLostException);
        assertEquals(1, store.get(Op.get(prefix("taken/"))).keyValues().size());
        assertTrue(handle.isHeld());
        handle.close();
        assertFalse(handle.isHeld());
        mutex.acquire(NO_WAIT).orElseThrow().close();
    }

    @Test
    void nullOrHugeTimeout_leavesLockUsable() throws Exception {
        var longest = Duration.ofSeconds(Long.MAX_VALUE);
        for (var lock : List.of(
                new InterProcessMutex(store, session, "long"),
                new InterProcessSemaphore(store, session, "long", 1),
                new InterProcessReadWriteLock(store, session, "long").writeLock())) {
            assertThrows(NullPointerException.class, () -> lock.acquire(null));
            var handle = lock.acquire(longest).orElseThrow();
            var next = new FutureTask<>(() -> lock.acquire(longest).orElseThrow());
            Thread.startVirtualThread(next);
            while (store.get(Op.get(prefix("long/"))).keyValues().size() < 2) LockSupport.parkNanos(1_000_000);
            handle.close();
            next.get(30, TimeUnit.SECONDS).close();
        }
    }

    @Test
    void interruptOrClosedSession_throwsMatchingException() throws Exception {
        var mutex = new InterProcessMutex(store, session, "interrupted");
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, mutex::acquire);
        assertFalse(Thread.interrupted());
        mutex.acquire().close();
        session.close();
        assertThrows(SessionLostException.class, mutex::acquire);
    }

    @Test
    void readWriteLock_sharesReadsAndExcludesWrites() throws Exception {
        var lock = new InterProcessReadWriteLock(store, session, "rw");
        try (var one = lock.readLock().acquire();
                var two = lock.readLock().acquire(NO_WAIT).orElseThrow()) {
            assertTrue(lock.writeLock().acquire(NO_WAIT).isEmpty());
        }
        try (var alone = lock.writeLock().acquire(NO_WAIT).orElseThrow()) {
            assertTrue(lock.readLock().acquire(NO_WAIT).isEmpty());
            assertTrue(lock.writeLock().acquire(NO_WAIT).isEmpty());
        }
    }

    @Test
    void multiLock_acquiresAllOrNone() throws Exception {
        var a = new InterProcessMutex(store, session, "multi-a");
        var b = new InterProcessMutex(store, session, "multi-b");
        var both = new InterProcessMultiLock(List.of(a, b));
        try (var taken = b.acquire()) {
            assertTrue(both.acquire(NO_WAIT).isEmpty());
            a.acquire(NO_WAIT).orElseThrow().close();
        }
        both.acquire(NO_WAIT).orElseThrow().forEach(LockHandle::close);
    }

    @Test
    void contendedSemaphore_neverExceedsPermits() throws Exception {
        var within = new AtomicInteger();
        runConcurrently(9, own -> () -> {
            try (var permit = new InterProcessSemaphore(store, own, "permits", 3).acquire()) {
                assertTrue(within.incrementAndGet() <= 3);
                store.put("permits-work", "x");
                return within.decrementAndGet();
            }
        });
    }

    @Test
    void leaderCloses_nextCandidateLeads() throws Exception {
        try (var one = new LeaderLatch(store, "latch", "one", Duration.ofMinutes(1))) {
            one.await();
            try (var two = new LeaderLatch(store, "latch", "two", Duration.ofMinutes(1))) {
                assertEquals("one", two.leader().orElseThrow());
                assertFalse(two.hasLeadership());
                one.close();
                assertFalse(one.hasLeadership());
                two.await();
                assertEquals("two", two.leader().orElseThrow());
                assertTrue(store.when(two.stillLeader().orElseThrow()).commit().succeeded());
            }
        }
    }

    @Test
    void selectorClosedRepeatedly_keepsLeadershipUntilItsTaskHasStopped() throws Exception {
        var leading = new CountDownLatch(1);
        var stopping = new CountDownLatch(1);
        var mayStop = new CompletableFuture<Void>();
        var selector = new LeaderSelector(store, "closed-twice", "one", LONG, leadership -> {
            try {
                leading.countDown();
                new CountDownLatch(1).await();
            } finally {
                stopping.countDown();
                mayStop.join();
            }
        });
        assertTrue(leading.await(30, TimeUnit.SECONDS));
        selector.closeAsync();
        assertTrue(stopping.await(30, TimeUnit.SECONDS));
        var closed = selector.closeAsync().toCompletableFuture();
        try (var next = new LeaderLatch(store, "closed-twice", "two", LONG)) {
            assertFalse(next.await(Duration.ofMillis(500)));
            mayStop.complete(null);
            closed.get(30, TimeUnit.SECONDS);
            assertTrue(next.await(LONG));
        }
    }

    @Test
    void taskClosesSelector_resigns() throws Exception {
        var resigned = new CountDownLatch(1);
        var selector = new LinkedBlockingQueue<LeaderSelector>();
        selector.add(new LeaderSelector(store, "resign", "one", Duration.ofMinutes(1), leadership -> {
            selector.take().close();
            resigned.countDown();
        }));
        assertTrue(resigned.await(30, TimeUnit.SECONDS));
        try (var next = new LeaderLatch(store, "resign", "two", Duration.ofMinutes(1))) {
            next.await();
        }
    }

    @Test
    void taskFailsAtOnce_nextElectionIsDelayed() throws Exception {
        var begun = new LinkedBlockingQueue<Long>();
        try (var selector = new LeaderSelector(store, "hasty", "one", Duration.ofMinutes(1), leadership -> {
            begun.add(System.nanoTime());
            throw new IllegalStateException("a task that fails at once");
        })) {
            long first = begun.poll(30, TimeUnit.SECONDS);
            long second = begun.poll(30, TimeUnit.SECONDS);
            assertTrue(second - first > Duration.ofMillis(400).toNanos());
        }
    }

    @Test
    void clientClosed_cacheIsStaleAndLeadershipIsLost() throws Exception {
        var other = Store.connect(ServerUnderTest.settings(server.url()));
        var cache = new TreeCache(other, prefix("closed/"));
        var latch = new LeaderLatch(other, "closed-latch", "one", Duration.ofHours(1));
        latch.await();
        assertTrue(cache.isCurrent());
        other.close();
        assertFalse(cache.isCurrent());
        assertFalse(latch.hasLeadership());
        latch.close();
        assertThrows(IllegalStateException.class, latch::await);
    }

    @Test
    void clientClosed_awaitThrowsSessionLost() throws Exception {
        var other = Store.connect(ServerUnderTest.settings(server.url()));
        try (var leader = new LeaderLatch(store, "lost-latch", "one", Duration.ofSeconds(5))) {
            leader.await();
            try (var latch = new LeaderLatch(other, "lost-latch", "two", Duration.ofSeconds(5))) {
                var waiting = new FutureTask<>(() -> assertThrows(SessionLostException.class, latch::await));
                var thread = Thread.startVirtualThread(waiting);
                while (thread.getState() != Thread.State.TIMED_WAITING) LockSupport.parkNanos(1_000_000);
                other.close();
                waiting.get(60, TimeUnit.SECONDS);
            }
        }
    }

    @Test
    void nullArgument_isNamedInException() {
        var ttl = Duration.ofSeconds(5);
        for (var call : Map.<String, Executable>of(
                        "id", () -> new LeaderLatch(store, "null", null, ttl),
                        "ttl", () -> new LeaderLatch(store, "null", "one", null),
                        "path", () -> new InterProcessMutex(store, session, null),
                        "session", () -> new InterProcessMutex(store, null, "null"),
                        "listener", () -> store.watch("null", null))
                .entrySet()) {
            assertEquals(
                    call.getKey(),
                    assertThrows(NullPointerException.class, call.getValue()).getMessage());
        }
    }

    @Test
    void barrierRemoved_releasesWaiter() throws Exception {
        var barrier = new DistributedBarrier(store, session, "barrier");
        barrier.setBarrier();
        assertFalse(barrier.waitOnBarrier(Duration.ofMillis(20)));
        Thread.ofVirtual().start(barrier::removeBarrier);
        assertTrue(barrier.waitOnBarrier(LONG));
    }

    @Test
    void doubleBarrier_synchronizesEveryRound() throws Exception {
        int members = 4;
        var rounds = 5;
        var within = new AtomicInteger[rounds];
        for (int i = 0; i < rounds; i++) within[i] = new AtomicInteger();
        runConcurrently(members, own -> () -> {
            var barrier = new DistributedDoubleBarrier(store, own, "double", members);
            for (int i = 0; i < rounds; i++) {
                if (i > 0) assertEquals(members, within[i - 1].get(), "a round began before the last one had ended");
                assertTrue(barrier.enter(LONG));
                within[i].incrementAndGet();
                assertTrue(barrier.leave(LONG));
                assertEquals(members, within[i].get());
            }
            return true;
        });
        var alone = new DistributedDoubleBarrier(store, session, "double", 2);
        assertFalse(alone.enter(Duration.ofMillis(50)));
    }

    @Test
    void concurrentIncrements_areEachCountedOnce() throws Exception {
        var counter = new DistributedAtomicLong(store, "count");
        var sums = runConcurrently(10, own -> counter::incrementAndGet);
        assertEquals(10, counter.get());
        assertEquals(10, sums.stream().distinct().count());
    }

    @Test
    void queueItems_areTakenInOrderAndCompletedOnce() throws Exception {
        var queue = new DistributedQueue(store, session, "queue");
        for (int i = 0; i < 20; i++) queue.put(Bytes.of(i));
        try (var first = queue.take(NO_WAIT).orElseThrow();
                var second = queue.take(NO_WAIT).orElseThrow()) {
            assertEquals(0, first.value().asLong());
            assertEquals(1, second.value().asLong());
        }
        assertEquals(
                0,
                queue.take(NO_WAIT)
                        .map(keyValue -> {
                            keyValue.close();
                            return keyValue.value().asLong();
                        })
                        .orElseThrow());
        runConcurrently(4, own -> () -> {
            var owned = new DistributedQueue(store, own, "queue");
            for (int i = 0; i < 5; i++) {
                try (var keyValue = owned.take(LONG).orElseThrow()) {
                    assertTrue(keyValue.complete(put("queue-done/" + keyValue.value(), "")));
                    assertFalse(keyValue.complete());
                }
            }
            return true;
        });
        assertEquals(20, store.get(Op.get(prefix("queue-done/"))).keyValues().size());
        assertTrue(queue.take(Duration.ofMillis(20)).isEmpty());
    }

    @Test
    void compactedWhileDisconnected_cacheReportsDeletions() throws Exception {
        store.put("tree/1", "1");
        store.put("tree/2", "2");
        var received = new LinkedBlockingQueue<String>();
        try (var proxy = new TcpProxy(server.url());
                var other = Store.connect(ServerUnderTest.settings(proxy.url()));
                var cache = new TreeCache(other, prefix("tree/"))) {
            cache.onChange(change -> {
                throw new IllegalStateException("a failing listener must not affect the others");
            });
            cache.onChange(change -> received.add(change.key() + (change.deleted() ? " gone" : "")));
            assertTrue(cache.await(store.put("tree/3", "3"), LONG));
            assertEquals(3, cache.keyValues().size());
            assertEquals("tree/3", received.poll(30, TimeUnit.SECONDS));
            proxy.rejectConnections();
            while (cache.isCurrent()) LockSupport.parkNanos(1_000_000);
            store.delete("tree/1");
            store.compact(store.put("tree/2", "4"));
            proxy.acceptConnections();
            assertEquals("tree/2", received.poll(30, TimeUnit.SECONDS));
            assertEquals("tree/1 gone", received.poll(30, TimeUnit.SECONDS));
            assertEquals(2, cache.keyValues().size());
            while (!cache.isCurrent()) LockSupport.parkNanos(1_000_000);
        }
    }

    @Test
    void registeredAddress_isListedUntilClosed() throws Exception {
        try (var registry = new ServiceRegistry(store, LONG)) {
            var changed = new LinkedBlockingQueue<Boolean>();
            registry.onChange("billing", () -> changed.add(true));
            try (var one = registry.register("billing", "10.0.0.1:80");
                    var two = registry.register("billing", "10.0.0.2:80")) {
                for (int i = 0; i < 2; i++) assertEquals(true, changed.poll(30, TimeUnit.SECONDS));
                assertEquals(List.of("10.0.0.1:80", "10.0.0.2:80"), registry.addresses("billing"));
                assertEquals(
                        "{\"Op\":0,\"Addr\":\"10.0.0.1:80\",\"Metadata\":null}",
                        store.get("/services/billing/10.0.0.1:80").orElseThrow().asString());
            }
            for (int i = 0; i < 2; i++) assertEquals(true, changed.poll(30, TimeUnit.SECONDS));
            assertTrue(registry.addresses("billing").isEmpty());
        }
    }

    @Test
    @Tag("slow")
    void sessionLost_ephemeralKeyIsWrittenAgain() throws Exception {
        try (var proxy = new TcpProxy(server.url());
                var other = Store.connect(proxy.url());
                var ephemeralKey = new EphemeralKey(other, put("here", "yes"), Duration.ofSeconds(2))) {
            proxy.rejectConnections();
            while (store.get("here").isPresent()) LockSupport.parkNanos(1_000_000);
            proxy.acceptConnections();
            while (store.get("here").isEmpty()) LockSupport.parkNanos(1_000_000);
        }
        assertTrue(store.get("here").isEmpty());
    }

    @Test
    void liveSetting_keepsLatestValidValue() throws Exception {
        store.put("config/limit", "50");
        var changed = new LinkedBlockingQueue<String>();
        try (var config = new LiveConfiguration(store, "config/")) {
            config.onChange(changed::add);
            var limit = config.setting("limit", 10L, Long::parseLong);
            assertEquals(50, limit.get());
            for (var step : List.of("60", "many")) {
                store.put("config/limit", step);
                assertEquals("limit", changed.poll(30, TimeUnit.SECONDS));
                assertEquals(60, limit.get());
            }
            store.delete("config/limit");
            assertEquals("limit", changed.poll(30, TimeUnit.SECONDS));
            assertEquals(10, limit.get());
        }
    }

    @Test
    void waitersKeyIsDeleted_failsAtOnce() throws Exception {
        var line = new WaitQueue(store, session);
        var holder = line.join("deleted/", "");
        var waiter = line.join("deleted/", "");
        WaitQueue.TurnPolicy deleteOwnKeyAndWait = ahead -> {
            store.when().then(Op.delete(Keys.key(waiter.key()))).commit();
            return Keys.key(holder.key());
        };
        assertThrows(
                SessionLostException.class,
                () -> line.await(
                        waiter, Op.get(Keys.prefix("deleted/")), deleteOwnKeyAndWait, WaitQueue.deadline(LONG)));
    }

    private void awaitKeyCount(String prefix, int count) {
        while (store.get(Op.get(prefix(prefix))).count() != count) LockSupport.parkNanos(1_000_000);
    }

    @Test
    void asyncAcquire_completesInTurnOrLeavesQueue() throws Exception {
        var mutex = new InterProcessMutex(store, session, "async");
        var holder = mutex.acquireAsync().get(30, TimeUnit.SECONDS);
        var cancelled = mutex.acquireAsync();
        awaitKeyCount("async/", 2);
        var next = new InterProcessMultiLock(List.of(mutex)).acquireAsync();
        awaitKeyCount("async/", 3);
        cancelled.cancel(false);
        awaitKeyCount("async/", 2);
        assertFalse(next.isDone());
        holder.closeAsync();
        assertFalse(holder.isHeld());
        assertTrue(next.get(30, TimeUnit.SECONDS).getFirst().isHeld());

        var lost = mutex.acquireAsync();
        session.close();
        var failure = assertThrows(ExecutionException.class, () -> lost.get(30, TimeUnit.SECONDS));
        assertEquals(SessionLostException.class, failure.getCause().getClass());
    }

    @Test
    void asyncAcquireCancelledAsItSucceeds_releasesLock() throws Exception {
        var mutex = new InterProcessMutex(store, session, "race");
        var acquired = new CompletableFuture<Void>();
        var cancelled = new CompletableFuture<Void>();
        InterProcessLock slow = timeout -> {
            var handle = mutex.acquire(timeout);
            acquired.complete(null);
            cancelled.join();
            return handle;
        };
        var future = slow.acquireAsync();
        acquired.get(30, TimeUnit.SECONDS);
        future.cancel(false);
        cancelled.complete(null);
        assertTrue(mutex.acquire(LONG).isPresent());
    }

    @Test
    void leadershipMoves_listenersAndWaitersFollow() throws Exception {
        var leaders = new LinkedBlockingQueue<String>();
        var events = new LinkedBlockingQueue<String>();
        var listener = new LeaderLatch.Listener() {
            @Override
            public void onElected(LockHandle leadership) {
                events.add("elected");
            }

            @Override
            public void onRevoked() {
                events.add("revoked");
            }
        };
        try (var observer = new LeaderObserver(store, "follow", leader -> leaders.add(leader.orElse("none")));
                var one = new LeaderLatch(store, "follow", "one", LONG)) {
            assertTrue(one.await(LONG));
            one.addListener(listener);
            assertEquals("elected", events.poll(30, TimeUnit.SECONDS));
            for (var id : List.of("none", "one")) assertEquals(id, leaders.poll(30, TimeUnit.SECONDS));
            try (var two = new LeaderLatch(store, "follow", "two", LONG)) {
                two.addListener(listener);
                var elected = two.awaitAsync();
                awaitKeyCount("follow/", 2);
                assertFalse(two.await(Duration.ofMillis(20)));
                assertFalse(elected.isDone());
                one.closeAsync();
                elected.get(30, TimeUnit.SECONDS);
                assertEquals(
                        Set.of("revoked", "elected"),
                        Set.of(events.poll(30, TimeUnit.SECONDS), events.poll(30, TimeUnit.SECONDS)));
                assertEquals("two", leaders.poll(30, TimeUnit.SECONDS));
            }
        }
    }

    @Test
    void serviceSettingsAndElectionShareName_doNotInterfere() throws Exception {
        store.put("same/limit", "50");
        var id = "{\"Addr\":\"candidate:80\"}";
        try (var registry = new ServiceRegistry(store, LONG, "");
                var first = registry.register("same", "10.0.0.1:80");
                var latch = new LeaderLatch(store, "same", id, LONG)) {
            assertTrue(latch.await(LONG));
            assertEquals(id, latch.leader().orElseThrow());
            assertEquals(List.of("10.0.0.1:80"), registry.addresses("same"));
            var locks = List.of(
                    new InterProcessMutex(store, session, "same"),
                    new InterProcessSemaphore(store, session, "same", 1));
            try (var between = registry.register("same", "10.0.0.2:80")) {
                for (var lock : locks) assertTrue(lock.acquire(NO_WAIT).isEmpty());
                latch.close();
                for (var lock : locks) lock.acquire(NO_WAIT).orElseThrow().close();
            }
        }
    }

    @Test
    void leasedKeyOfUnknownClient_blocksLock() throws Exception {
        store.put(put("foreign/some-uuid", "").withSession(session));
        assertTrue(new InterProcessMutex(store, session, "foreign")
                .acquire(NO_WAIT)
                .isEmpty());
    }

    @Test
    void serviceMetadata_isReadInOwnAndForeignForms() {
        store.put("/services/meta/a", "{\"Addr\":\"a:1\",\"Metadata\":{\"Addr\":\"x\",\"weight\":3}}");
        store.put("/services/meta/b", "{\"Addr\":\"b:1\",\"Metadata\":\"blue\"}");
        store.put("/services/meta/broken", "{\"Addr\":");
        var metadata = Map.of("zone", "z\u00fcrich \"1\"");
        try (var registry = new ServiceRegistry(store, LONG);
                var own = registry.register("meta", "c:1", metadata)) {
            assertEquals(
                    List.of(
                            new ServiceInstance("a:1", Map.of("Addr", "x", "weight", "3")),
                            new ServiceInstance("b:1", Map.of("", "blue")),
                            new ServiceInstance("c:1", metadata)),
                    registry.instances("meta"));
        }
    }

    @Test
    void configurationPrefixWithoutSeparator_getsSlash() {
        store.when()
                .then(put("shop/limit", "1"), put("shop.limit", "2"), put("shoplimit", "3"))
                .commit();
        Map.of("shop", "1", "shop/", "1", "shop.", "2").forEach((prefix, value) -> {
            try (var config = new LiveConfiguration(store, prefix)) {
                assertEquals(value, config.get("limit").orElseThrow());
            }
        });
    }
}
