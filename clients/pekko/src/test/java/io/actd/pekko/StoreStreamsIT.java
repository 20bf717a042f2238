package io.actd.pekko;

import static io.actd.client.Keys.key;
import static io.actd.client.Keys.prefix;
import static io.actd.client.Op.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Bytes;
import io.actd.client.CallInterceptor;
import io.actd.client.CompactedException;
import io.actd.client.KeyValue;
import io.actd.client.LeaseNotFoundException;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.recipes.DistributedQueue;
import io.actd.client.recipes.SessionLostException;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Polling;
import io.actd.testkit.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@link RangeSource}, {@link WriteFlow} and {@link QueueSource}, which share a store and an actor system. */
@ActdTest
@Tag("slow")
class StoreStreamsIT {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);
    private static final Duration NEVER_EXPIRES = Duration.ofHours(1);
    private static final String MEBIBYTE = "x".repeat(1 << 20);
    private static ActorSystem system;

    /** Counts the puts of a client. */
    private static final class Puts implements CallInterceptor {
        final AtomicInteger started = new AtomicInteger();
        final AtomicInteger mostInFlight = new AtomicInteger();
        private final AtomicInteger inFlight = new AtomicInteger();

        @Override
        public Listener onStart(String method, BiConsumer<String, String> headers) {
            if (!method.endsWith("/Put")) return (status, elapsed) -> {};
            started.incrementAndGet();
            mostInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
            return new Listener() {
                @Override
                public void onResponse(long clusterId, long revision) {
                    inFlight.decrementAndGet();
                }

                @Override
                public void onComplete(String status, Duration elapsed) {}
            };
        }

        Store connect(String url) {
            return Store.connect(Settings.of(url).withTimeout(MAX_WAIT).withInterceptor(this));
        }
    }

    @BeforeAll
    static void start(ActdCluster cluster) {
        system = TestActorSystems.start(cluster.endpoints(), "pekko.actor.provider = local");
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static <T> List<T> all(Source<T, ?> source) {
        return join(source.runWith(Sink.seq(), system));
    }

    /** Runs the source into a sink that buffers one element. */
    private static <T> SinkQueueWithCancel<T> run(Source<T, ?> source) {
        return source.runWith(Sink.<T>queue().addAttributes(Attributes.inputBuffer(1, 1)), system);
    }

    private static <T> T next(SinkQueueWithCancel<T> queue) {
        return join(queue.pull()).orElseThrow();
    }

    private static Throwable failureOf(CompletionStage<?> stage) {
        var failure = join(stage.handle((result, cause) -> cause));
        return failure instanceof CompletionException ? failure.getCause() : failure;
    }

    private static void await(String description, BooleanSupplier condition) {
        Polling.await(description, MAX_WAIT, () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }

    private static List<Op.Put> puts(String prefix, int count, String value) {
        return IntStream.range(0, count)
                .mapToObj(i -> put(prefix + "%04d".formatted(i), value))
                .toList();
    }

    private static void write(Store store, List<? extends Op> writes) {
        all(Source.<Op>from(List.copyOf(writes)).via(WriteFlow.create(store, 32)));
    }

    @Test
    void rangeChangesWhileItIsRead_pagesShowOneRevision(Store store) {
        write(store, puts("range/", 30, "old"));
        var expected = store.getAll(prefix("range/"));
        var pages = run(RangeSource.pages(store, Op.get(prefix("range/")).limit(4)));
        var page = next(pages);
        var found = new ArrayList<>(page.keyValues());
        store.when()
                .then(Op.delete("range/0028"), put("range/0029", "new"), put("range/x", ""))
                .commit();
        while (page.hasMore()) {
            page = next(pages);
            assertEquals(expected.revision(), page.revision());
            assertTrue(page.keyValues().size() <= 4);
            found.addAll(page.keyValues());
        }
        assertEquals(expected.keyValues(), found);
        assertEquals(Optional.empty(), join(pages.pull()));
    }

    @Test
    void largeValuesFollowSmallOnes_pagesStayWithinTheLimit(Store store) {
        write(store, puts("mixed/a", 20, ""));
        write(store, puts("mixed/b", 6, MEBIBYTE));
        var pages = all(RangeSource.pages(store, Op.get(prefix("mixed/"))));
        for (var page : pages) {
            assertTrue(page.keyValues().stream()
                            .mapToInt(found -> found.value().length())
                            .sum()
                    <= 4 << 20);
        }
        assertEquals(
                store.getAll(prefix("mixed/")).keyValues(),
                pages.stream().flatMap(page -> page.keyValues().stream()).toList());
    }

    @Test
    void emptyRangeOrSingleKey_isOnePage(Store store) {
        long revision = store.put("one", "1");
        assertEquals(
                List.of(new Result.GetResult(List.of(), 0, revision)),
                all(RangeSource.pages(store, Op.get(prefix("none/")))));
        assertEquals(List.of(store.get("one").orElseThrow()), all(RangeSource.keyValues(store, key("one"))));
        assertThrows(
                IllegalArgumentException.class,
                () -> RangeSource.pages(store, Op.get("one").countOnly()));
    }

    @Test
    void revisionIsCompactedWhileTheConsumerStalls_rangeFails(Store store) {
        write(store, puts("compacted/", 20, ""));
        var pages = run(RangeSource.pages(store, Op.get(prefix("compacted/")).limit(2)));
        next(pages);
        long compacted = store.put("elsewhere", "");
        store.compact(compacted);
        var failure = assertThrows(CompletionException.class, () -> {
            while (true) next(pages);
        });
        assertEquals(
                compacted,
                assertInstanceOf(CompactedException.class, failure.getCause()).revision());
    }

    @Test
    void writesToOneKey_areAppliedOneByOneInOrder(ActdCluster cluster) {
        var puts = new Puts();
        try (var client = puts.connect(cluster.endpoints())) {
            var results = all(Source.range(0, 19)
                    .map(i -> put("ordered", "" + i).withPrevious())
                    .via(WriteFlow.create(client, 8)));
            for (int i = 1; i < 20; i++) {
                assertEquals(
                        i - 1, ((Result.PutResult) results.get(i)).previous().asLong());
            }
            assertEquals(1, puts.mostInFlight.get());
        }
    }

    @Test
    void storeStalls_writesAreBoundedInNumberAndInBytes(ActdCluster cluster) throws Exception {
        assertEquals(5, mostInFlight(cluster, puts("few/", 20, ""), 5, 5));
        assertEquals(16, mostInFlight(cluster, puts("large/", 18, MEBIBYTE), 100, 16));
    }

    private static int mostInFlight(ActdCluster cluster, List<Op.Put> writes, int maxInFlight, int awaited)
            throws Exception {
        var puts = new Puts();
        try (var proxy = new TcpProxy(cluster.endpoints());
                var client = puts.connect(proxy.url())) {
            proxy.pause();
            var results = Source.from(writes)
                    .via(WriteFlow.create(client, maxInFlight))
                    .runWith(Sink.seq(), system);
            await("the flow is full", () -> puts.started.get() >= awaited);
            proxy.resume();
            assertEquals(
                    writes.stream().map(Op.Put::key).toList(),
                    join(results).stream()
                            .map(result -> ((Result.PutResult) result).key())
                            .toList());
            return puts.mostInFlight.get();
        }
    }

    @Test
    void writeFails_earlierContextsAreEmittedAndItsKeyIsNotWrittenAgain(Store store) {
        var writes = new ArrayList<Op>(Collections.nCopies(5, put("failing/before", "")));
        writes.add(put("failing/key", "1").withLease(404));
        writes.add(put("failing/key", "2"));
        var committed = new CopyOnWriteArrayList<Integer>();
        var done = Source.range(0, writes.size() - 1)
                .map(offset -> Pair.create(writes.get(offset), offset))
                .via(WriteFlow.<Op, Integer>withContext(store, 16))
                .runForeach(written -> committed.add(written.second()), system);
        assertInstanceOf(LeaseNotFoundException.class, failureOf(done));
        assertEquals(List.of(0, 1, 2, 3, 4), committed);
        assertEquals(Optional.empty(), store.get("failing/key"));
    }

    @Test
    void upstreamFails_acceptedWritesAreFinishedFirst(Store store) {
        var cause = new IllegalStateException("upstream");
        var done = Source.range(0, 5)
                .map(i -> {
                    if (i == 5) throw cause;
                    return new Op.Txn(List.of(key("finished").hasVersion(i)), List.of(put("finished", "")), List.of());
                })
                .via(WriteFlow.create(store, 16))
                .run(system);
        assertSame(cause, failureOf(done));
        assertEquals(5, store.get("finished").orElseThrow().version());
    }

    private static void enqueue(Store store, String path, String... values) {
        try (var session = store.session(MAX_WAIT)) {
            var queue = new DistributedQueue(store, session, path);
            for (var value : values) queue.put(Bytes.of(value));
        }
    }

    /** Completes that many items, and returns their values. */
    private static List<String> consume(Store store, String path, int count) {
        return all(QueueSource.items(store, path, NEVER_EXPIRES).take(count).mapAsync(1, item -> item.complete()
                .thenApply(held -> held ? item.value().toString() : "lost")));
    }

    private static long lease(Store store, String path) {
        return store.get(Op.get(prefix(path + "/claims/")))
                .first()
                .map(KeyValue::lease)
                .orElseThrow();
    }

    @Test
    void queueStreamIsCancelled_emittedItemsCanBeSettledAndThenTheSessionEnds(Store store) {
        var items = QueueSource.items(store, "cancelled", NEVER_EXPIRES).take(2).runWith(Sink.seq(), system);
        enqueue(store, "cancelled", "a", "b", "c");
        var taken = join(items);
        long lease = lease(store, "cancelled");
        assertTrue(join(taken.get(0).complete(put("result", "of a"))));
        join(taken.get(1).release());
        await("the session has ended", () -> store.lease(lease).isEmpty());
        assertEquals("of a", store.get("result").orElseThrow().asString());
        assertEquals(List.of("b", "c"), consume(store, "cancelled", 2));
    }

    @Test
    void queueItemIsDroppedAtTheCancellation_itReturnsAfterTheTtl(Store store) {
        enqueue(store, "dropped", "a");
        var dropped =
                join(QueueSource.items(store, "dropped", Duration.ofSeconds(2)).runWith(Sink.head(), system));
        assertEquals(List.of("a"), consume(store, "dropped", 1));
        assertFalse(join(dropped.complete()));
    }

    @Test
    void processingFails_queueItemReturnsAtOnce(Store store) {
        enqueue(store, "failed", "a");
        var cause = new IllegalStateException("processing");
        var done = QueueSource.items(store, "failed", NEVER_EXPIRES)
                .mapAsync(1, item -> CompletableFuture.failedFuture(cause))
                .run(system);
        assertSame(cause, failureOf(done));
        assertEquals(List.of("a"), consume(store, "failed", 1));
    }

    @Test
    void completionIsRejected_queueItemIsEmittedAgain(Store store) {
        enqueue(store, "rejected", "a");
        var items = run(QueueSource.items(store, "rejected", NEVER_EXPIRES));
        assertInstanceOf(
                LeaseNotFoundException.class,
                failureOf(next(items).complete(put("result", "").withLease(404))));
        assertTrue(join(next(items).complete()));
        items.cancel();
    }

    @Test
    void consumersLeaseEnds_anotherGetsTheItemAndTheStreamFails(Store store) {
        enqueue(store, "died", "a");
        var items = run(QueueSource.items(store, "died", NEVER_EXPIRES));
        var item = next(items);
        store.revokeLease(lease(store, "died"));
        assertInstanceOf(SessionLostException.class, failureOf(items.pull()));
        assertEquals(List.of("a"), consume(store, "died", 1));
        assertFalse(join(item.complete()));
    }
}
