package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.ActdProjection.Handler;
import io.actd.testkit.Polling;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest
@Tag("slow")
class ProjectionIT {
    static final String SETTINGS = """
            pekko.projection.restart-backoff { min-backoff = 20ms, max-backoff = 50ms }
            pekko.projection.management { ask-timeout = 20s, operation-timeout = 1m }
            actd.projection.status-interval = 20ms
            pekko.projection.at-least-once.save-offset-after-duration = 1m
            """;

    private static final ProjectionId ID = ProjectionId.of("sales", "all");
    private static final String OFFSET_KEY = "pekko/projection/sales/all";

    private ActorSystem system;
    private Store store;
    private ActorRef till;

    @BeforeEach
    void open(ActdCluster cluster, Store store) {
        this.store = store;
        store.delete(Op.delete(Keys.all()));
        system = JournalIT.start(cluster, SETTINGS);
        till = Ledger.of(system, "till");
    }

    @AfterEach
    void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private void sell(String... items) throws Exception {
        var events = Stream.of(items).map(item -> new Tagged(item, Set.of("sale")));
        Ledger.ask(till, new Ledger.Write(events.toList()));
    }

    private static String[] times(int count, String item) {
        return IntStream.range(0, count).mapToObj(i -> item).toArray(String[]::new);
    }

    private ActorRef start(Handler<EventEnvelope<String>> handler) {
        return spawn(ActdProjection.exactlyOnce(ID, source(), handler));
    }

    private SourceProvider<Offset, EventEnvelope<String>> source() {
        return EventSourcedProvider.eventsByTag(Adapter.toTyped(system), "actd.query", "sale");
    }

    private ActorRef spawn(Behavior<Void> projection) {
        return Adapter.toClassic(Adapter.spawnAnonymous(system, projection));
    }

    static void count(ProjectionTransaction transaction, EventEnvelope<String> sale) {
        var key = "sold/" + sale.event();
        transaction.put(key, Bytes.of(transaction.get(key).map(Bytes::asLong).orElse(0L) + 1));
    }

    private long sold(String item) {
        return store.get("sold/" + item).map(KeyValue::asLong).orElse(0L);
    }

    static void await(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofMinutes(1), Duration.ofMillis(50), () -> Optional.of(true)
                .filter(x -> condition.getAsBoolean()));
    }

    private void awaitSold(String item) {
        await(item + " is counted", () -> sold(item) > 0);
    }

    private Optional<Offset> offset() {
        return ActdProjection.readOffset(system, ID).toCompletableFuture().join();
    }

    @Test
    void backlog_isCommittedInBatchesWithTheOffset() throws Exception {
        assertEquals(Optional.empty(), offset());
        sell(times(500, "apple"));
        sell("plum");
        long lastEvent = store.put("marker", "") - 1;

        start(ProjectionIT::count);
        awaitSold("plum");

        assertEquals(500, sold("apple"));
        assertEquals(Optional.of(Offset.sequence(TagOffset.of(lastEvent, 0))), offset());
        var stored = store.get(OFFSET_KEY).orElseThrow();
        assertEquals(store.get("sold/plum").orElseThrow().modRevision(), stored.modRevision());
        assertTrue(stored.version() < 100, stored.version() + " transactions");
    }

    @Test
    void stoppedAndStartedAgain_continuesAfterTheOffset() throws Exception {
        var calls = new AtomicInteger();
        var first = start((transaction, sale) -> {
            calls.incrementAndGet();
            count(transaction, sale);
        });
        sell("apple");
        awaitSold("apple");
        Ledger.stop(system, first);

        start(ProjectionIT::count);
        sell("apple", "plum");
        awaitSold("plum");

        assertEquals(2, sold("apple"));
        assertEquals(1, calls.get());
    }

    @Test
    void secondInstanceIsAhead_firstCommitsNothingStale() throws Exception {
        var entered = new CompletableFuture<Void>();
        var overtaken = new CompletableFuture<Void>();
        sell("apple");
        // These handlers read nothing, so only the offset can fence them.
        start((transaction, sale) -> {
            entered.complete(null);
            overtaken.join();
            transaction.put("sold/" + sale.event(), "1");
        });
        entered.join();
        var second = start((transaction, sale) -> transaction.put("sold/" + sale.event(), "2"));
        awaitSold("apple");
        Ledger.stop(system, second);

        overtaken.complete(null);
        sell("plum");
        awaitSold("plum");

        assertEquals(2, sold("apple"));
    }

    @Test
    void keyChangedAfterItWasRead_handlerRunsAgain() throws Exception {
        var disturbed = new AtomicBoolean();
        start((transaction, sale) -> {
            count(transaction, sale);
            if (!disturbed.getAndSet(true)) store.put("sold/apple", "10");
        });
        sell("apple", "plum");
        awaitSold("plum");

        assertEquals(11, sold("apple"));
    }

    @Test
    void handlerAlwaysFailsAtOneEnvelope_earlierOnesAreCommittedAndAnOperatorCanSkipIt() throws Exception {
        var failedAt = new CopyOnWriteArrayList<Sequence>();
        sell("apple", "apple", "apple", "rotten", "plum");
        start((transaction, sale) -> {
            count(transaction, sale);
            if (!sale.event().equals("rotten")) return;
            failedAt.add((Sequence) sale.offset());
            throw new IllegalArgumentException("rotten");
        });
        await("several restarts", () -> failedAt.size() > 10);
        assertEquals(List.of(3L, 0L, 0L), List.of(sold("apple"), sold("rotten"), sold("plum")));

        store.put(OFFSET_KEY, Long.toString(failedAt.get(0).value()));
        awaitSold("plum");

        assertEquals(List.of(3L, 0L), List.of(sold("apple"), sold("rotten")));
    }

    @Test
    void unreadableEvent_earlierOnesAreCommittedAndAnOperatorCanSkipIt() throws Exception {
        sell(times(20, "apple"));
        sell("rotten");
        sell("plum");
        var rotten = new JournalKeys("pekko/").events("till").at(21);
        long revision =
                store.get(Op.get(Keys.key(rotten))).first().orElseThrow().modRevision();
        store.put(Op.put(rotten, Bytes.of("garbage")));
        start(ProjectionIT::count);
        await("the earlier events are counted", () -> sold("apple") == 20);

        store.put(OFFSET_KEY, Long.toString(TagOffset.of(revision, 0)));
        awaitSold("plum");
    }

    @Test
    void firstEventIsUnreadable_lagGrowsAcrossRestartsUntilItIsSkipped() throws Exception {
        sell("rotten");
        store.put(Op.put(new JournalKeys("pekko/").events("till").at(1), Bytes.of("garbage")));
        start(ProjectionIT::count);
        awaitStatus(status -> !status.lag().isZero());

        store.put(OFFSET_KEY, Long.toString(TagOffset.of(store.put("marker", ""), 0)));
        awaitStatus(new ProjectionStatus(ProjectionStatus.State.RUNNING, Duration.ZERO, "")::equals);
    }

    @Test
    void storeIsUnreachable_idleWorkerHasALag() {
        // Its error could otherwise reach the log during another test, which expects none.
        var config = ConfigFactory.parseString("actd.endpoints = [\"http://127.0.0.1:1\"], pekko.loglevel = OFF");
        var isolated = ActorSystem.create("isolated", config);
        try {
            var status = new StatusReporter(ActdStore.get(isolated), "status");
            status.onDrained();
            status.publish();
            await("a lag", () -> status.getLagMillis() > 0);
        } finally {
            isolated.terminate();
        }
    }

    @Test
    void batchExceedsTheLimitsOfATransaction_isSplit() throws Exception {
        sell(times(6, "apple"));
        sell("plum");
        start((transaction, sale) -> {
            count(transaction, sale);
            for (int i = 0; i < 126; i++) transaction.put("copy/" + sale.sequenceNr() + "/" + i, "x".repeat(5000));
        });
        awaitSold("plum");

        assertEquals(6, sold("apple"));
        assertEquals(7 * 126, store.getAll(Keys.prefix("copy/")).count());
    }

    @Test
    void keyWrittenAndDeletedInOneTransaction_lastWriteCounts() throws Exception {
        store.put("old", "1");
        Set<Optional<Bytes>> afterDelete = ConcurrentHashMap.newKeySet();
        start((transaction, sale) -> {
            transaction.put("old", "2");
            transaction.delete("old");
            afterDelete.add(transaction.get("old"));
            count(transaction, sale);
        });
        sell("apple");
        awaitSold("apple");

        assertEquals(Set.of(Optional.empty()), afterDelete);
        assertEquals(Optional.empty(), store.get("old"));
    }

    @Test
    void resetWhileIdle_rebuildsTheResults() throws Exception {
        start(ProjectionIT::count);
        sell("apple", "apple", "plum");
        awaitSold("plum");
        store.put("pekko/projection/sales-2/all", "7");

        ActdProjection.reset(system, "sales", Keys.prefix("sold/"))
                .toCompletableFuture()
                .join();
        awaitSold("plum");

        assertEquals(2, sold("apple"));
        assertTrue(store.get("pekko/projection/sales-2/all").isPresent());
        assertThrows(IllegalArgumentException.class, () -> ActdProjection.reset(system, "sales/all"));
    }

    private static ProjectionOptions<EventEnvelope<String>> recovering(RecoveryStrategy strategy) {
        return ProjectionOptions.<EventEnvelope<String>>defaults().withRecoveryStrategy(strategy);
    }

    private static void countUnlessRotten(ProjectionTransaction transaction, EventEnvelope<String> sale) {
        count(transaction, sale);
        if (sale.event().equals("rotten")) throw new IllegalArgumentException("rotten");
    }

    private Map<String, ProjectionStatus> status() {
        return ActdProjection.status(system, "sales").toCompletableFuture().join();
    }

    private void awaitStatus(Predicate<ProjectionStatus> expected) {
        await("the status", () -> status().values().stream().anyMatch(expected));
    }

    private long metric(String attribute) throws JMException {
        var name =
                new ObjectName("io.actd:type=Projection,system=\"" + system.name() + "\",name=\"sales\",key=\"all\"");
        return (Long) ManagementFactory.getPlatformMBeanServer().getAttribute(name, attribute);
    }

    @Test
    void retryAndSkip_discardsOnlyTheWritesForThatEnvelope() throws Exception {
        var calls = new CopyOnWriteArrayList<String>();
        sell("apple", "apple", "rotten", "plum");
        var options = recovering(RecoveryStrategy.retryAndSkip(2, Duration.ofMillis(1)))
                .withStatusObserver(new Observer(calls));
        spawn(ActdProjection.exactlyOnce(ID, source(), ProjectionIT::countUnlessRotten, options));
        await("the last commit", () -> calls.contains("offset plum"));

        assertEquals(List.of(2L, 0L, 1L), List.of(sold("apple"), sold("rotten"), sold("plum")));
        assertEquals(3, Collections.frequency(calls, "error rotten"));
        assertEquals(1, metric("SkippedEnvelopes"));
    }

    @Test
    void handlerThrowsAnAssertionError_followsTheStrategy() throws Exception {
        assertRottenIsSkipped((transaction, sale) -> {
            if (sale.event().equals("rotten")) throw new AssertionError("rotten");
            count(transaction, sale);
        });
    }

    @Test
    void handlerThrowsAfterManyReads_previousEnvelopeIsCommitted() throws Exception {
        assertRottenIsSkipped((transaction, sale) -> {
            if (!sale.event().equals("plum")) {
                for (int i = 0; i < 65; i++) transaction.get(sale.event() + i);
            }
            countUnlessRotten(transaction, sale);
        });
    }

    private void assertRottenIsSkipped(Handler<EventEnvelope<String>> handler) throws Exception {
        var calls = new CopyOnWriteArrayList<String>();
        // The first envelope is handled alone, and the others wait for the next step.
        sell("plum", "apple", "rotten", "plum");
        var options = recovering(RecoveryStrategy.skip()).withStatusObserver(new Observer(calls));
        spawn(ActdProjection.exactlyOnce(ID, source(), handler, options));
        await("the end or a restart", () -> sold("plum") == 2 || calls.contains("stopped"));

        assertEquals(List.of(1L, 0L, 2L), List.of(sold("apple"), sold("rotten"), sold("plum")));
    }

    @Test
    void rememberedValueIsStale_isNeitherCommittedNorAReasonToSkip() throws Exception {
        Handler<EventEnvelope<String>> handler = (transaction, sale) -> {
            if (sale.event().equals("fig") && transaction.get("sold/fig").equals(Optional.of(Bytes.of(1)))) {
                throw new IllegalStateException("sold out");
            }
            count(transaction, sale);
        };
        spawn(ActdProjection.exactlyOnce(ID, source(), handler, recovering(RecoveryStrategy.skip())));
        sell("fig", "apple");
        awaitSold("apple");
        store.put("sold/fig", "10");
        store.put("sold/apple", "20");
        sell("fig", "apple", "plum");
        awaitSold("plum");

        assertEquals(List.of(11L, 21L), List.of(sold("fig"), sold("apple")));
    }

    @Test
    void stopBetweenTheRetriesOfRetryAndSkip_skipsNothing() throws Exception {
        sell("rotten", "plum");
        var options = recovering(RecoveryStrategy.retryAndSkip(1, Duration.ofHours(1)));
        var first = spawn(ActdProjection.exactlyOnce(ID, source(), ProjectionIT::countUnlessRotten, options));
        awaitStatus(status -> status.state() == ProjectionStatus.State.FAILING
                && status.error().contains("rotten"));
        Ledger.stop(system, first);
        await("the status is deleted", () -> status().isEmpty());

        start(ProjectionIT::count);
        awaitSold("plum");

        assertEquals(1, sold("rotten"));
    }

    @Test
    void atLeastOnceWithRetryAndFail_restartsTheHandlerAtTheEnvelope() throws Exception {
        var calls = new CopyOnWriteArrayList<String>();
        var attempts = new AtomicInteger();
        sell("apple");
        Supplier<CompletionStage<Done>> result = () -> attempts.incrementAndGet() <= 2
                ? CompletableFuture.failedStage(new IllegalStateException("no connection"))
                : CompletableFuture.completedStage(Done.getInstance());
        var options = recovering(RecoveryStrategy.retryAndFail(1, Duration.ofMillis(1)))
                .withStatusObserver(new Observer(calls));
        spawn(ActdProjection.atLeastOnce(ID, source(), () -> new Mailer(calls, result), options));
        await("the commit", () -> calls.contains("offset apple"));

        assertEquals(
                "started, open, before apple, error apple, before apple, error apple, close, failed, stopped, "
                        + "started, open, before apple, after apple, offset apple",
                String.join(", ", calls));
        assertTrue(offset().isPresent());
    }

    @Test
    void stopWhileTheHandlerHangs_closesItAndSkipsNothing() throws Exception {
        var calls = new CopyOnWriteArrayList<String>();
        sell("apple");
        var options = recovering(RecoveryStrategy.skip()).withStatusObserver(new Observer(calls));
        var worker = spawn(
                ActdProjection.atLeastOnce(ID, source(), () -> new Mailer(calls, CompletableFuture::new), options));
        await("the call", () -> calls.contains("before apple"));
        Ledger.stop(system, worker);
        await("the stop", () -> calls.contains("stopped"));

        assertEquals(List.of("started", "open", "before apple", "close", "stopped"), calls);
        assertEquals(Optional.empty(), offset());
    }

    private static List<String> items(List<EventEnvelope<String>> group) {
        return group.stream().map(EventEnvelope::event).toList();
    }

    /** Only the number of envelopes ends a group. */
    private static ProjectionOptions<EventEnvelope<String>> groupsOf(int envelopes, RecoveryStrategy strategy) {
        return recovering(strategy).withGroup(envelopes, Duration.ofHours(1));
    }

    private void startGrouped(Handler<EventEnvelope<String>> each, ProjectionOptions<EventEnvelope<String>> options) {
        spawn(ActdProjection.groupedWithin(
                ID, source(), (transaction, group) -> group.forEach(sale -> each.process(transaction, sale)), options));
    }

    @Test
    void groupFails_isRetriedAndSkippedAsAWhole() throws Exception {
        var calls = new CopyOnWriteArrayList<String>();
        sell("apple", "rotten", "fig", "plum");
        var options = groupsOf(2, RecoveryStrategy.retryAndSkip(1, Duration.ofMillis(1)));
        startGrouped(ProjectionIT::countUnlessRotten, options.withStatusObserver(new Observer(calls)));
        await("the last commit", () -> calls.contains("offset plum"));

        assertEquals(
                "started, before apple, before rotten, error apple, before apple, before rotten, error apple, "
                        + "offset rotten, before fig, before plum, after fig, after plum, offset plum",
                String.join(", ", calls));
        assertEquals(List.of(0L, 1L, 1L), List.of(sold("apple"), sold("fig"), sold("plum")));
        assertEquals(
                store.get("sold/fig").orElseThrow().modRevision(),
                store.get(OFFSET_KEY).orElseThrow().modRevision());
        assertEquals(2, metric("SkippedEnvelopes"));
    }

    @Test
    void groupExceedsTheLimitsOfATransaction_isDividedAlsoIfItFails() throws Exception {
        var calls = new CopyOnWriteArrayList<String>();
        sell("apple", "apple", "apple", "rotten");
        startGrouped(
                (transaction, sale) -> {
                    for (int i = 0; i < 65; i++) transaction.get(sale.sequenceNr() + "/" + i);
                    countUnlessRotten(transaction, sale);
                },
                groupsOf(4, RecoveryStrategy.skip()).withStatusObserver(new Observer(calls)));
        await("the last commit", () -> calls.contains("offset rotten"));

        assertEquals(List.of(3L, 0L), List.of(sold("apple"), sold("rotten")));
    }

    @Test
    void incompleteGroup_isProcessedAfterTheConfiguredDuration() throws Exception {
        var groups = new CopyOnWriteArrayList<List<String>>();
        sell("apple");
        spawn(ActdProjection.groupedWithinAsync(
                ID,
                source(),
                () -> org.apache.pekko.projection.javadsl.Handler.<List<EventEnvelope<String>>>fromFunction(group -> {
                    groups.add(items(group));
                    return CompletableFuture.completedFuture(Done.getInstance());
                })));
        await("the offset", () -> offset().isPresent());

        assertEquals(List.of(List.of("apple")), groups);
        assertThrows(IllegalArgumentException.class, () -> groupsOf(0, RecoveryStrategy.fail()));
    }

    @Test
    void pause_outlastsTheWorkerAndShowsAsLag() throws Exception {
        var first = start(ProjectionIT::count);
        sell("apple");
        awaitSold("apple");
        ActdProjection.pause(system, "sales").toCompletableFuture().join();
        awaitStatus(status -> status.state() == ProjectionStatus.State.PAUSED);
        sell("plum");
        Ledger.stop(system, first);
        await("the status is deleted", () -> status().isEmpty());
        start(ProjectionIT::count);

        awaitStatus(status -> !status.lag().isZero());
        assertTrue(metric("LagMillis") > 0);
        assertTrue(
                ActdProjection.isPaused(system, "sales").toCompletableFuture().join());
        assertEquals(0, sold("plum"));

        ActdProjection.resume(system, "sales").toCompletableFuture().join();
        awaitSold("plum");
        awaitStatus(new ProjectionStatus(ProjectionStatus.State.RUNNING, Duration.ZERO, "")::equals);
    }

    private static final class Mailer extends org.apache.pekko.projection.javadsl.Handler<EventEnvelope<String>> {
        private final List<String> calls;
        private final Supplier<CompletionStage<Done>> result;

        Mailer(List<String> calls, Supplier<CompletionStage<Done>> result) {
            this.calls = calls;
            this.result = result;
        }

        @Override
        public CompletionStage<Done> process(EventEnvelope<String> sale) {
            return result.get();
        }

        @Override
        public CompletionStage<Done> start() {
            calls.add("open");
            return super.start();
        }

        @Override
        public CompletionStage<Done> stop() {
            calls.add("close");
            return super.stop();
        }
    }

    private static final class Observer extends StatusObserver<EventEnvelope<String>> {
        private final List<String> calls;

        Observer(List<String> calls) {
            this.calls = calls;
        }

        @Override
        public void started(ProjectionId id) {
            calls.add("started");
        }

        @Override
        public void failed(ProjectionId id, Throwable cause) {
            calls.add("failed");
        }

        @Override
        public void stopped(ProjectionId id) {
            calls.add("stopped");
        }

        @Override
        public void beforeProcess(ProjectionId id, EventEnvelope<String> sale) {
            calls.add("before " + sale.event());
        }

        @Override
        public void afterProcess(ProjectionId id, EventEnvelope<String> sale) {
            calls.add("after " + sale.event());
        }

        @Override
        public void offsetProgress(ProjectionId id, EventEnvelope<String> sale) {
            calls.add("offset " + sale.event());
        }

        @Override
        public void error(
                ProjectionId id, EventEnvelope<String> sale, Throwable cause, HandlerRecoveryStrategy strategy) {
            calls.add("error " + sale.event());
        }
    }
}
