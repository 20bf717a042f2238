package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.ProjectionIT.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.slf4j.LoggerFactory;

@ActdTest
@Tag("slow")
class SliceProjectionIT {
    private static final int ENTITIES = 16;

    private final Logger rootLogger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final ListAppender<ILoggingEvent> errors = new ListAppender<>();
    private ActorSystem system;
    private Store store;
    private List<ActorRef> carts;
    private long written;

    @BeforeEach
    void open(ActdCluster cluster, Store store, TestInfo test) {
        this.store = store;
        errors.start();
        rootLogger.addAppender(errors);
        store.delete(Op.delete(Keys.all()));
        // Without restarts, a worker that takes a change of the workers for a failure stops for good.
        var restarts = test.getDisplayName().startsWith("nameHasOffsetsOfTags") ? -1 : 0;
        system = JournalIT.start(
                cluster,
                ProjectionIT.SETTINGS + "pekko.loglevel = ERROR, pekko.projection.restart-backoff.max-restarts = "
                        + restarts);
        // The last character spreads the IDs evenly over the slices.
        carts = IntStream.range(0, ENTITIES)
                .mapToObj(i -> Ledger.of(system, "cart|" + (char) ('a' + 64 * i)))
                .toList();
    }

    @AfterEach
    void close() {
        rootLogger.detachAppender(errors);
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private void writeToAll() {
        carts.stream()
                .map(cart -> Patterns.ask(cart, new Ledger.Write(List.of("a", "b")), Duration.ofMinutes(1)))
                .toList()
                .forEach(reply -> reply.toCompletableFuture().join());
        written += 2;
    }

    private ActorRef start(int min, int max, ActdProjection.Handler<EventEnvelope<String>> handler) {
        var source =
                EventSourcedProvider.<String>eventsBySlices(Adapter.toTyped(system), "actd.query", "cart", min, max);
        return Adapter.toClassic(Adapter.spawnAnonymous(
                system, ActdProjection.exactlyOnce(ProjectionId.of("carts", min + "-" + max), source, handler)));
    }

    private List<ActorRef> start(int workers) {
        return EventSourcedProvider.sliceRanges(Adapter.toTyped(system), "actd.query", workers).stream()
                .map(range -> start(range.first(), range.second(), SliceProjectionIT::mark))
                .toList();
    }

    /** It reads nothing, so only the offsets can fence it. The version of a key counts the commits of its event. */
    private static void mark(ProjectionTransaction transaction, EventEnvelope<String> envelope) {
        transaction.put("seen/" + envelope.persistenceId() + "/" + envelope.sequenceNr(), "");
    }

    private void awaitSeen(long events) {
        await(
                events + " events",
                () -> store.get(Op.get(Keys.prefix("seen/")).countOnly()).count() >= events);
    }

    private void assertEachEventIsSeenOnce() {
        awaitSeen(ENTITIES * written);
        assertEquals(
                List.of(),
                store.getAll(Keys.prefix("seen/")).keyValues().stream()
                        .filter(seen -> seen.version() != 1)
                        .toList());
    }

    @Test
    void twoToFourToTwoWorkersUnderLoad_eachEventCountsOnce() throws Exception {
        var writing = new AtomicBoolean(true);
        var load = CompletableFuture.runAsync(() -> {
            while (writing.get()) writeToAll();
        });
        List<ActorRef> old = List.of();
        for (int workers : List.of(2, 4, 2)) {
            var started = start(workers);
            awaitMoreEvents();
            for (var worker : old) Ledger.stop(system, worker);
            awaitMoreEvents();
            old = started;
        }
        writing.set(false);
        load.join();
        assertEachEventIsSeenOnce();
        assertEquals(List.of(), loggedErrors());
    }

    private void awaitMoreEvents() {
        awaitSeen(store.getAll(Keys.prefix("seen/")).count() + 300);
    }

    @Test
    void overtakenByALargerRange_commitsNothingStale() throws Exception {
        overtake(new SliceRange(768, 1023), new SliceRange(0, 1023));
    }

    @Test
    void overtakenByASmallerRange_processesOnlyTheOtherSlices() throws Exception {
        overtake(new SliceRange(0, 1023), new SliceRange(512, 1023));
    }

    private void overtake(SliceRange slow, SliceRange fast) throws Exception {
        var entered = new CompletableFuture<Void>();
        var overtaken = new CompletableFuture<Void>();
        writeToAll();
        start(slow.min(), slow.max(), (transaction, envelope) -> {
            entered.complete(null);
            overtaken.join();
            mark(transaction, envelope);
        });
        entered.join();
        var other = start(fast.min(), fast.max(), SliceProjectionIT::mark);
        awaitSeen(written * (fast.max() + 1 - fast.min()) / 64);
        Ledger.stop(system, other);
        overtaken.complete(null);
        writeToAll();
        await("a commit of the slow worker", () -> store.get("pekko/projection/carts/" + slow.key())
                .isPresent());

        start(2);
        assertEachEventIsSeenOnce();
        assertEquals(List.of(), loggedErrors());
    }

    private List<ILoggingEvent> loggedErrors() {
        synchronized (errors) {
            return List.copyOf(errors.list);
        }
    }

    @Test
    void nameHasOffsetsOfTags_failsUntilItIsReset() {
        store.put("pekko/projection/carts/tag-0", "7000000");
        writeToAll();
        start(1);
        await("the failure", () -> ActdProjection.status(system, "carts").toCompletableFuture().join().values().stream()
                .anyMatch(status -> status.error().contains("reset the projection")));

        await("the logged failure", () -> !loggedErrors().isEmpty());
        for (int i = 0; i < 2; i++) {
            ActdProjection.reset(system, "carts", Keys.prefix("seen/"))
                    .toCompletableFuture()
                    .join();
            assertEachEventIsSeenOnce();
        }
        assertThrows(IllegalArgumentException.class, () -> start(1, 512, SliceProjectionIT::mark));
    }
}
