package io.actd.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.node.Actd;
import io.actd.pekko.persistence.ActdProjection;
import io.actd.pekko.persistence.ActdReadJournal;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.ReleaseFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.ProjectionManagement;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An application continues on what the programs in {@code testing/releases/journal} have written with each release. */
class EveryReleaseIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Persists each message as an event, and replies with what it has recovered and the new sequence number. */
    private static final class Entity extends AbstractPersistentActor {
        private final String id;
        private final List<Object> recovered = new ArrayList<>();

        Entity(String id) {
            this.id = id;
        }

        @Override
        public String persistenceId() {
            return id;
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder()
                    .match(SnapshotOffer.class, offer -> recovered.add(offer.snapshot()))
                    .match(String.class, recovered::add)
                    .build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .matchAny(event -> persist(
                            event, persisted -> getSender().tell(recovered + " " + lastSequenceNr(), getSelf())))
                    .build();
        }
    }

    private ActorSystem system;

    @ParameterizedTest
    @MethodSource("io.actd.testkit.ReleaseFixture#all")
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64", disabledReason = "the stores need LevelDB")
    void dataOfARelease_isReadAndContinued(ReleaseFixture release, @TempDir Path directory) throws Exception {
        release.unpack(directory);
        var parts = Files.readAllLines(directory.resolve("parts"));
        var flags = MemberFlags.of(
                "default", directory.resolve("data"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        try (var member = Actd.start(flags)) {
            system = start(member.clientUrls().get(0));
            try {
                assertListsIds(parts);
                assertContinuesEntity();
                assertContinuesStates();
                if (parts.contains("Tags")) assertContinuesTags();
                if (parts.contains("TagProjection")) assertContinuesTagProjection();
                if (parts.contains("SliceProjection")) assertContinuesSliceProjection();
                if (parts.contains("LargeSnapshot")) assertReadsLargeSnapshot();
                if (parts.contains("GuardedSnapshot")) assertTrustsGuardedSnapshot();
                if (parts.contains("KeptSequenceNumber")) assertContinuesDeletedEntity();
                if (parts.contains("MigratedState")) assertContinuesMigratedState();
                if (parts.contains("PausedWorker")) assertResumesPausedWorker();
            } finally {
                system.terminate();
                system.getWhenTerminated().toCompletableFuture().join();
            }
        }
    }

    private static ActorSystem start(String endpoint) {
        var settings = ConfigFactory.parseString("""
                pekko.projection.management { ask-timeout = 20s, operation-timeout = 1m }
                actd { endpoints = ["%s"], user = root, password = %s }
                pekko.loglevel = WARNING
                pekko.persistence { journal.plugin = actd.journal, snapshot-store.plugin = actd.snapshot }
                """.formatted(endpoint, ReleaseFixture.PASSWORD));
        return ActorSystem.create("shop", settings.withFallback(ConfigFactory.defaultReference()));
    }

    private static Object ask(ActorRef actor, Object message) {
        return Patterns.ask(actor, message, TIMEOUT).toCompletableFuture().join();
    }

    private Object recoverAndPersist(String id, Object event) {
        return ask(system.actorOf(Props.create(Entity.class, () -> new Entity(id))), event);
    }

    private ActdReadJournal journal() {
        return PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER);
    }

    private <T> List<T> all(Source<T, ?> source) {
        return source.runWith(Sink.seq(), system).toCompletableFuture().join();
    }

    private void assertListsIds(List<String> parts) {
        var expected = new ArrayList<>(List.of("till|1"));
        if (parts.contains("Tags")) expected.add("cart|1");
        if (parts.contains("LargeSnapshot")) expected.add("depot|1");
        if (parts.contains("GuardedSnapshot")) expected.add("safe|1");
        if (parts.contains("KeptSequenceNumber")) expected.add("kiosk|1");
        assertEquals(expected, all(journal().currentPersistenceIds()));
    }

    private void assertContinuesEntity() {
        assertEquals("[two apples, fig, plum] 5", recoverAndPersist("till|1", "pear"));
        assertEquals("[] 1", recoverAndPersist("till|unused", "first"));

        var events = journal()
                .<String>currentEventsBySlices("till", 0, 1023, Offset.noOffset())
                .map(envelope -> envelope.sequenceNr() + " " + envelope.event());
        assertEquals(List.of("2 apple", "3 fig", "4 plum", "5 pear", "1 first"), all(events));
    }

    @SuppressWarnings("unchecked")
    private DurableStateUpdateStore<Object> states() {
        return DurableStateStoreRegistry.get(system)
                .getDurableStateStoreFor(DurableStateUpdateStore.class, "actd.state");
    }

    @SuppressWarnings("unchecked")
    private void assertContinuesStates() {
        var states = states();
        assertEquals(
                new GetObjectResult<>(Optional.of("full"), 2),
                states.getObject("shelf").toCompletableFuture().join());
        assertEquals(
                new GetObjectResult<>(Optional.empty(), 2),
                states.getObject("bin").toCompletableFuture().join());
        var changes = ((DurableStateStoreQuery<Object>) states).currentChanges("stock", Offset.noOffset());
        assertEquals(List.of("shelf"), all(changes.map(change -> change.persistenceId())));
        states.upsertObject("shelf", 3, "empty", "stock").toCompletableFuture().join();
    }

    private void assertContinuesTags() {
        var snapshots = Persistence.get(system).snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        var loaded = (SnapshotProtocol.LoadSnapshotResult)
                ask(snapshots, new SnapshotProtocol.LoadSnapshot("cart|1", SnapshotSelectionCriteria.latest(), 3));
        assertEquals("replica A", loaded.snapshot().get().metadata().metadata().get());

        assertEquals("[three things] 4", recoverAndPersist("cart|1", new Tagged("pear", Set.of("sale"))));
        var sales = journal().currentEventsByTag("sale", Offset.noOffset()).map(envelope -> envelope.event());
        assertEquals(List.of("apple", "plum", "pear"), all(sales));
    }

    private void assertContinuesTagProjection() {
        var source = EventSourcedProvider.<String>eventsByTag(Adapter.toTyped(system), "actd.query", "sale");
        assertResumesAtThePear("tags", source, envelope -> envelope.event());
    }

    private void assertContinuesSliceProjection() {
        var source =
                EventSourcedProvider.<String>eventsBySlices(Adapter.toTyped(system), "actd.query", "cart", 0, 1023);
        assertResumesAtThePear("slices", source, envelope -> envelope.event());
    }

    private <E> void assertResumesAtThePear(String name, SourceProvider<Offset, E> source, Function<E, String> event) {
        assertBeginsWithThePear(startProjection(name, source, event));
    }

    /** Returns the growing list of the events that it has handled. */
    private <E> List<String> startProjection(String name, SourceProvider<Offset, E> source, Function<E, String> event) {
        var seen = new CopyOnWriteArrayList<String>();
        Adapter.spawnAnonymous(
                system,
                ActdProjection.exactlyOnce(
                        ProjectionId.of(name, "all"),
                        source,
                        (transaction, envelope) -> seen.add(event.apply(envelope))));
        return seen;
    }

    private static void assertBeginsWithThePear(List<String> seen) {
        assertEquals(
                "pear", Polling.await("an event", TIMEOUT, () -> seen.stream().findFirst()));
    }

    private void assertReadsLargeSnapshot() {
        assertEquals("[" + "x".repeat(1_600_000) + "] 2", recoverAndPersist("depot|1", "box"));
    }

    private void assertTrustsGuardedSnapshot() {
        assertEquals("[two coins] 3", recoverAndPersist("safe|1", "coin"));
    }

    private void assertContinuesDeletedEntity() {
        assertEquals("[] 3", recoverAndPersist("kiosk|1", "mint"));
    }

    private void assertContinuesMigratedState() {
        assertEquals(
                new GetObjectResult<>(Optional.of("3 hats"), 3),
                states().getObject("rack").toCompletableFuture().join());
        states().upsertObject("rack", 4, "4 hats", "moved")
                .toCompletableFuture()
                .join();
        assertEquals(
                new GetObjectResult<>(Optional.of("4 hats"), 4),
                states().getObject("rack").toCompletableFuture().join());
    }

    private void assertResumesPausedWorker() {
        var id = ProjectionId.of("timed", "all");
        var offset = ActdProjection.readOffset(system, id).toCompletableFuture().join();
        assertEquals(
                Map.of("cart|1", 3L),
                assertInstanceOf(TimestampOffset.class, offset.orElseThrow()).getSeen());

        var source = EventSourcedProvider.<String>eventsByTag(Adapter.toTyped(system), "actd.query", "sale");
        var seen = startProjection(id.name(), source, envelope -> envelope.event());
        // Pekko repeats a call that comes before the worker has registered, but only after a timeout.
        Polling.await(
                "the worker",
                TIMEOUT,
                () -> Optional.ofNullable(ActdProjection.status(system, id.name())
                        .toCompletableFuture()
                        .join()
                        .get(id.key())));
        var management = ProjectionManagement.get(Adapter.toTyped(system));
        assertTrue(management.isPaused(id).toCompletableFuture().join());
        assertEquals(List.of(), seen);
        management.resume(id).toCompletableFuture().join();
        assertBeginsWithThePear(seen);
    }
}
