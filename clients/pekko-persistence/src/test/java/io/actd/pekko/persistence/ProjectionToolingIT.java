package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.ProjectionIT.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.ActorHandler;
import org.apache.pekko.projection.javadsl.ProjectionManagement;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.testkit.javadsl.ProjectionTestKit;
import org.apache.pekko.projection.testkit.javadsl.TestSourceProvider;
import org.apache.pekko.stream.javadsl.FlowWithContext;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/** Tests the projections with Pekko's management, its testkit, flows and actor handlers. */
@ActdTest
@Tag("slow")
class ProjectionToolingIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int ENTITIES = 16;

    private static ActorSystem<Void> system;
    private static Store store;
    private static ProjectionManagement management;
    private static ProjectionTestKit testKit;

    /** The name of the projection, the tag, the entity type and the key of the results of this test. */
    private final String name = "sales-" + UUID.randomUUID();

    private final ProjectionId id = ProjectionId.of(name, "all");
    private final List<String> calls = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void open(ActdCluster cluster) {
        system = Adapter.toTyped(JournalIT.start(cluster, ProjectionIT.SETTINGS + """
                pekko.projection.restart-backoff.max-restarts = 3
                pekko.test.single-expect-default = 1m
                """));
        store = ActdStore.get(system).store();
        management = ProjectionManagement.get(system);
        testKit = ProjectionTestKit.create(system);
    }

    @AfterAll
    static void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private void write(String entity, String... events) throws Exception {
        var ledger = Ledger.of(system.classicSystem(), name + "|" + entity);
        Ledger.ask(
                ledger,
                new Ledger.Write(Stream.of(events)
                        .map(event -> new Tagged(event, Set.of(name)))
                        .toList()));
        Ledger.stop(system.classicSystem(), ledger);
    }

    private SourceProvider<Offset, EventEnvelope<String>> source() {
        return EventSourcedProvider.eventsByTag(system, "actd.query", name);
    }

    private static <T> ActorRef<T> spawn(Behavior<T> behavior) {
        return Adapter.spawnAnonymous(system.classicSystem(), behavior);
    }

    private static void stop(ActorRef<?> actor) throws Exception {
        Ledger.stop(system.classicSystem(), Adapter.toClassic(actor));
    }

    /** Waits until the actor has stopped, without asking it to. */
    private static void awaitStopped(ActorRef<?> actor) {
        var stopped = new CompletableFuture<Done>();
        spawn(Behaviors.<Done>setup(context -> {
            context.watchWith(actor, Done.getInstance());
            return Behaviors.receiveMessage(done -> {
                stopped.complete(done);
                return Behaviors.stopped();
            });
        }));
        stopped.join();
    }

    private void append(ProjectionTransaction transaction, String event) {
        transaction.put(name, transaction.get(name).orElse(Bytes.EMPTY) + event);
    }

    private ActorRef<Void> start(ProjectionId worker) {
        return spawn(
                ActdProjection.exactlyOnce(worker, source(), (transaction, sale) -> append(transaction, sale.event())));
    }

    private String result() {
        return store.get(name).map(KeyValue::asString).orElse("");
    }

    private void assertResult(String expected) {
        await(expected, () -> result().length() >= expected.length());
        assertEquals(expected, result());
    }

    private void awaitPaused(String worker) {
        await("the pause", () -> Optional.ofNullable(
                        join(ActdProjection.status(system, name)).get(worker))
                .filter(status -> status.state() == ProjectionStatus.State.PAUSED)
                .isPresent());
    }

    @Test
    void offsetIsUpdatedAndCleared_continuesThere() throws Exception {
        write("till", "a");
        start(id);
        assertResult("a");
        Offset afterFirst = join(management.<Offset>getOffset(id)).orElseThrow();
        write("till", "b");
        assertResult("ab");

        join(management.updateOffset(id, afterFirst));
        assertResult("abb");
        join(management.clearOffset(id));
        assertResult("abbab");
    }

    @Test
    void offsetOfAnotherType_isRefusedAndChangesNothing() {
        store.put("pekko/projection/" + name + "/all", "7");
        var control = new ProjectionControl(
                system,
                ProjectionDefinition.exactlyOnce(
                        id, source(), (transaction, sale) -> {}, ProjectionOptions.defaults()));

        for (var offset : List.of(8L, SliceOffset.parse("8:1:cart|1"))) {
            var failure = assertThrows(CompletionException.class, () -> join(control.setOffset(offset)));
            assertInstanceOf(IllegalArgumentException.class, failure.getCause());
        }
        assertEquals(Optional.of(Offset.sequence(7)), join(control.offset()));
    }

    @Test
    void pauseOfOneWorker_outlastsItAndLeavesTheOthersRunning() throws Exception {
        var first = start(id);
        write("till", "a");
        assertResult("a");
        join(management.pause(id));
        stop(first);
        await("the status is deleted", () -> join(ActdProjection.status(system, name))
                .isEmpty());
        write("till", "b");
        start(id);
        var other = ProjectionId.of(name, "other");
        spawn(ActdProjection.exactlyOnce(other, source(), (transaction, sale) -> calls.add(sale.event())));

        awaitPaused("all");
        await("the other worker", () -> calls.contains("b"));
        assertEquals(List.of(true, false), List.of(join(management.isPaused(id)), join(management.isPaused(other))));
        assertEquals("a", result());
        join(management.resume(id));
        assertResult("ab");

        join(management.pause(id));
        join(ActdProjection.pause(system, name));
        assertTrue(join(management.isPaused(other)));
        join(ActdProjection.resume(system, name));
        assertFalse(join(management.isPaused(id)));
    }

    /** The version of a key counts the commits of its event. */
    private ActorRef<Void> startSlices(int min, int max) {
        return spawn(ActdProjection.exactlyOnce(
                ProjectionId.of(name, min + "-" + max),
                EventSourcedProvider.<String>eventsBySlices(system, "actd.query", name, min, max),
                (transaction, sale) -> transaction.put(name + "/" + sale.event() + "/" + sale.slice(), "")));
    }

    private List<KeyValue> commits(String event) {
        return store.getAll(Keys.prefix(name + "/" + event + "/")).keyValues();
    }

    private void writeToAllSlices(String event) throws Exception {
        for (int i = 0; i < ENTITIES; i++) write("" + (char) ('a' + 64 * i), event);
    }

    @Test
    void offsetIsClearedAfterAChangeOfTheRanges_repeatsExactlyThatRange() throws Exception {
        writeToAllSlices("old");
        var whole = startSlices(0, 1023);
        await("the first events", () -> commits("old").size() == ENTITIES);
        stop(whole);
        var cleared = ProjectionId.of(name, "256-511");
        store.put(
                "pekko/projection/" + name + "/slices-0256-0383",
                store.get("pekko/projection/" + name + "/slices-0000-1023")
                        .orElseThrow()
                        .asString());
        var quarter = startSlices(256, 511);
        await("the worker", () -> join(ActdProjection.status(system, name)).containsKey("slices-0256-0511"));
        join(management.pause(cleared));
        assertTrue(join(management.getOffset(cleared)).isPresent());

        join(management.clearOffset(cleared));
        assertEquals(Optional.empty(), join(management.getOffset(cleared)));
        stop(quarter);
        startSlices(0, 1023);
        writeToAllSlices("new");
        await("the new events", () -> commits("new").size() == ENTITIES);

        for (var commit : commits("old")) {
            int slice = Integer.parseInt(commit.key().toString().split("/", -1)[2]);
            assertEquals(slice / 256 == 1 ? 2 : 1, commit.version(), "slice " + slice);
        }
    }

    @Test
    void nameIsInvalidForAnActor_projectionStillRuns() throws Exception {
        start(ProjectionId.of(name + " per day", "all"));
        write("till", "a");
        assertResult("a");
        write("till", "b");
        assertResult("ab");
    }

    @Test
    void outOfRestarts_behaviorStops() throws Exception {
        write("till", "rotten");
        awaitStopped(spawn(ActdProjection.exactlyOnce(id, source(), (transaction, sale) -> {
            throw new IllegalStateException("rotten");
        })));

        assertEquals(Optional.empty(), join(ActdProjection.readOffset(system, id)));
    }

    @Test
    void testKit_runsAndStopsTheProjection() throws Exception {
        var projection = ProjectionBuilder.of(id, source())
                .exactlyOnce((transaction, sale) -> append(transaction, sale.event()));
        write("till", "a", "b");
        testKit.run(projection, TIMEOUT, () -> assertEquals("ab", result()));
        write("till", "c");
        testKit.run(projection, TIMEOUT, () -> assertEquals("abc", result()));
    }

    private static SourceProvider<Offset, Integer> numbers() {
        return TestSourceProvider.<Offset, Integer>create(Source.range(1, 4), number -> Offset.sequence(number))
                .withAllowCompletion(true);
    }

    @Test
    void testSink_getsAnElementForEachEnvelopeOrGroup() {
        var single = ProjectionBuilder.of(id, numbers())
                .exactlyOnce((transaction, number) -> append(transaction, number + ""));
        testKit.runWithTestSink(single, probe -> {
            probe.request(5).expectNextN(4);
            probe.expectComplete();
        });
        var grouped = ProjectionBuilder.of(ProjectionId.of(name, "grouped"), numbers())
                .withOptions(ProjectionOptions.<Integer>defaults().withGroup(2, Duration.ofHours(1)))
                .groupedWithin((transaction, group) -> append(transaction, group.toString()));
        testKit.runWithTestSink(grouped, probe -> {
            probe.request(3).expectNextN(2);
            probe.expectComplete();
        });

        assertEquals("1234[1, 2][3, 4]", result());
    }

    @Test
    void flowFailsOrIsPaused_continuesAfterTheSavedOffset() throws Exception {
        var failed = new AtomicBoolean();
        var flow = FlowWithContext.<EventEnvelope<String>, ProjectionContext>create()
                .map(EventEnvelope::event)
                .filter(event -> !event.equals("dropped"))
                .mapAsync(2, event -> {
                    if (event.equals("b") && !failed.getAndSet(true)) throw new IllegalStateException("no connection");
                    calls.add(event);
                    return CompletableFuture.completedFuture(Done.getInstance());
                });
        var worker = spawn(
                ProjectionBehavior.create(ProjectionBuilder.of(id, source()).atLeastOnceFlow(flow)));
        write("till", "a");
        await("the offset", () -> join(ActdProjection.readOffset(system, id)).isPresent());
        join(management.pause(id));
        write("till", "dropped", "b");
        awaitPaused("all");
        assertEquals(List.of("a"), calls);

        var before = join(management.getOffset(id));
        join(management.resume(id));
        await("the next offset", () -> !join(management.getOffset(id)).equals(before));
        worker.tell(ProjectionBehavior.stopMessage());
        awaitStopped(worker);

        assertEquals(List.of("a", "b"), calls);
    }

    private record Sale(String item, ActorRef<Done> replyTo) {}

    private Behavior<Sale> clerk() {
        return Behaviors.receive(Sale.class)
                .onAnyMessage(sale -> {
                    calls.add(sale.item);
                    sale.replyTo.tell(Done.getInstance());
                    return Behaviors.same();
                })
                .onSignal(PostStop.class, signal -> {
                    calls.add("stopped");
                    return Behaviors.same();
                })
                .build();
    }

    private static CompletionStage<Done> ask(ActorRef<Sale> clerk, String item) {
        return AskPattern.ask(clerk, replyTo -> new Sale(item, replyTo), TIMEOUT, system.scheduler());
    }

    private void assertClerkGets(String item, Projection<?> projection) {
        testKit.run(projection, TIMEOUT, () -> assertEquals(List.of(item), calls));
        await("the stop of the actor", () -> calls.equals(List.of(item, "stopped")));
    }

    @Test
    void actorHandler_hasItsActorWhileTheProjectionRuns() throws Exception {
        write("till", "a");
        assertClerkGets(
                "a",
                ProjectionBuilder.of(id, source())
                        .atLeastOnce(() -> new ActorHandler<EventEnvelope<String>, Sale>(clerk()) {
                            @Override
                            public CompletionStage<Done> process(ActorRef<Sale> actor, EventEnvelope<String> sale) {
                                return ask(actor, sale.event());
                            }
                        }));
    }

    @Test
    void actorHandlerAndFlowForScala_getTheEnvelopes() throws Exception {
        write("till", "a");
        var builder = ScalaProjectionBuilder.of(
                id,
                org.apache.pekko.projection.eventsourced.scaladsl.EventSourcedProvider.<String>eventsByTag(
                        system, "actd.query", name));
        assertClerkGets(
                "a",
                builder.atLeastOnce(() ->
                        new org.apache.pekko.projection.scaladsl.ActorHandler<EventEnvelope<String>, Sale>(clerk()) {
                            @Override
                            public Future<Done> process(ActorRef<Sale> actor, EventEnvelope<String> sale) {
                                return FutureConverters.asScala(ask(actor, sale.event()));
                            }
                        }));

        write("till", "b");
        var flow = FlowWithContext.<EventEnvelope<String>, ProjectionContext>create()
                .map(sale -> {
                    calls.add(sale.event());
                    return Done.getInstance();
                })
                .asScala();
        testKit.run(builder.atLeastOnceFlow(flow), TIMEOUT, () -> assertTrue(calls.contains("b")));
    }

    @Test
    void otherVersionOfPekkoProjection_isRefused() {
        var newer = assertThrows(IllegalStateException.class, () -> ProjectionSpi.checkVersion("2.0.0"));
        assertEquals(
                "ActdProjection requires pekko-projection-core 1.x, but the class path has 2.0.0", newer.getMessage());
        var unknown = assertThrows(IllegalStateException.class, () -> ProjectionSpi.checkVersion("", Runnable.class));
        assertTrue(unknown.getMessage().endsWith("Runnable.run()"), unknown.getMessage());
    }
}
