package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.io.Resources;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An application continues on the keys that an earlier build of the plugins has written. There, the entity
 * {@code till|1} sold two apples and saved a snapshot, and a projection counted them. The entity then sold an apple and
 * a plum, and deleted its first event.
 */
@ActdTest
@Tag("slow")
class PreviousReleaseIT {
    private static ActorSystem system;

    /**
     * Each line has a mod revision, and a key and its value in base64. The revisions are kept, because offsets refer to
     * them.
     */
    @BeforeAll
    static void open(ActdCluster cluster, Store store) throws IOException {
        var lines = Resources.readLines(
                Resources.getResource(PreviousReleaseIT.class, "previous-keys.csv"), StandardCharsets.US_ASCII);
        for (long revision = 2; revision <= 8; revision++) {
            var transaction = store.when().then(Op.put("other", ""));
            for (var line : lines) {
                var fields = line.split(",", -1);
                if (Long.parseLong(fields[0]) == revision) {
                    transaction = transaction.then(Op.put(decode(fields[1]), decode(fields[2])));
                }
            }
            assertEquals(revision, transaction.commit().revision());
        }
        system = JournalIT.start(cluster);
    }

    private static Bytes decode(String base64) {
        return Bytes.of(Base64.getDecoder().decode(base64));
    }

    @AfterAll
    static void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    @Test
    void entity_recoversAndContinuesInItsSlice() throws Exception {
        var till = Ledger.of(system, "till|1");
        assertEquals(List.of("snapshot two apples", "apple", "plum"), Ledger.ask(till, Ledger.Ask.EVENTS));
        assertEquals(5, Ledger.write(till, "pear"));

        var events = PersistenceQuery.get(system)
                .getReadJournalFor(ActdReadJournal.class, ActdReadJournal.IDENTIFIER)
                .<String>currentEventsBySlices("till", 0, 1023, Offset.noOffset())
                .map(envelope -> envelope.sequenceNr() + " " + envelope.event())
                .runWith(Sink.seq(), system);
        assertEquals(
                List.of("2 apple", "3 apple", "4 plum", "5 pear"),
                events.toCompletableFuture().join());
    }

    @Test
    void projection_continuesAfterItsOffset(Store store) {
        var source = EventSourcedProvider.<String>eventsByTag(Adapter.toTyped(system), "actd.query", "sale");
        Adapter.spawnAnonymous(
                system, ActdProjection.exactlyOnce(ProjectionId.of("sales", "all"), source, ProjectionIT::count));
        ProjectionIT.await("the plum is counted", () -> store.get("sold/plum").isPresent());
        assertEquals(Optional.of(3L), store.get("sold/apple").map(KeyValue::asLong));
    }

    @Test
    void durableState_isReadAndUpdated() {
        var states = DurableStateStoreRegistry.get(system).getDurableStateStoreFor(StateStore.class, "actd.state");
        assertEquals(
                Optional.of("full"),
                states.getObject("shelf").toCompletableFuture().join().value());
        states.upsertObject("shelf", 2, "empty", "stock").toCompletableFuture().join();
    }
}
