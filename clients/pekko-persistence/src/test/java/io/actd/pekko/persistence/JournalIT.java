package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the rules of Pekko's contract tests for journals and snapshot stores, with persistent actors. */
@ActdTest
@Tag("slow")
class JournalIT {
    private ActorSystem system;

    static ActorSystem start(ActdCluster cluster) {
        return start(cluster, "");
    }

    /** @param more settings in HOCON */
    static ActorSystem start(ActdCluster cluster, String more) {
        var config = """
                actd.endpoints = ["%s"]
                pekko {
                  loglevel = OFF
                  stdout-loglevel = OFF
                  coordinated-shutdown.exit-jvm = off
                  persistence {
                    journal.plugin = actd.journal
                    snapshot-store.plugin = actd.snapshot
                    state.plugin = actd.state
                    journal-plugin-fallback.circuit-breaker.call-timeout = 1m
                  }
                }
                """.formatted(cluster.endpoints());
        return ActorSystem.create(
                "shop", ConfigFactory.parseString(config + more).resolve().withFallback(ConfigFactory.load()));
    }

    @BeforeEach
    void open(ActdCluster cluster) {
        system = start(cluster);
    }

    @AfterEach
    void close() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private List<String> replayed(String id, Recovery recovery) throws Exception {
        var ledger = Ledger.of(system, id, recovery);
        List<String> events = Ledger.ask(ledger, Ledger.Ask.EVENTS);
        Ledger.stop(system, ledger);
        return events;
    }

    private static Recovery upTo(long sequence, long max) {
        return Recovery.create(SnapshotSelectionCriteria.none(), sequence, max);
    }

    @Test
    void replay_returnsOwnEventsInOrder() throws Exception {
        var one = Ledger.of(system, "p-1");
        var ten = Ledger.of(system, "p-10");
        assertEquals(1, Ledger.write(one, "a"));
        assertEquals(3, Ledger.write(one, "b", "c"));
        Ledger.write(ten, "x");
        Ledger.stop(system, one);
        assertEquals(List.of("a", "b", "c"), replayed("p-1", Recovery.create()));
        assertEquals(List.of("a", "b"), replayed("p-1", upTo(2, Long.MAX_VALUE)));
        assertEquals(List.of("a"), replayed("p-1", upTo(Long.MAX_VALUE, 1)));
        assertEquals(List.of(), replayed("p-1", upTo(0, 0)));
    }

    @Test
    void replayOverSeveralPages_returnsAllEvents() throws Exception {
        var ledger = Ledger.of(system, "long");
        int count = TestSize.of(110, 700); // the first page has 100 writes, and later ones up to 500
        var events = IntStream.range(0, count).mapToObj(i -> "e" + i).toList();
        for (var event : events) Ledger.write(ledger, event);
        assertEquals(Long.valueOf(count), Ledger.<Long>ask(ledger, Ledger.Ask.SEQUENCE));
        Ledger.stop(system, ledger);
        assertEquals(events, replayed("long", Recovery.create()));
    }

    @Test
    void eventsDeleted_sequenceNumbersContinue() throws Exception {
        var ledger = Ledger.of(system, "deleted");
        Ledger.write(ledger, "a", "b", "c");
        Ledger.write(ledger, "d");
        assertEquals("done", Ledger.ask(ledger, new Ledger.Delete(2)));
        assertEquals(List.of("c", "d"), replayed("deleted", Recovery.create()));
        assertEquals("done", Ledger.ask(ledger, new Ledger.Delete(Long.MAX_VALUE)));
        Ledger.stop(system, ledger);
        assertEquals(List.of(), replayed("deleted", Recovery.create()));
        assertEquals(5, Ledger.write(Ledger.of(system, "deleted"), "e"));
    }

    @Test
    void unserializableEvent_isRejectedAndActorContinues() throws Exception {
        var ledger = Ledger.of(system, "rejected");
        ledger.tell(new Ledger.Write(List.of(new Object())), ActorRef.noSender());
        Ledger.write(ledger, "a");
        assertEquals(List.of("rejected", "a"), Ledger.ask(ledger, Ledger.Ask.EVENTS));
        assertEquals(List.of("a"), replayed("rejected", Recovery.create()));
    }

    @Test
    void snapshots_areOverwrittenSelectedByTimeAndDeleted() throws Exception {
        var ledger = Ledger.of(system, "times");
        Ledger.write(ledger, "a");
        Ledger.ask(ledger, new Ledger.Save("old"));
        Ledger.ask(ledger, new Ledger.Save("new"));
        var longAgo = SnapshotSelectionCriteria.create(Long.MAX_VALUE, 1);
        assertEquals(List.of("a"), replayed("times", Recovery.create(longAgo)));

        var snapshots = Persistence.get(system).snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        Ledger.ask(snapshots, new SnapshotProtocol.DeleteSnapshots("times", longAgo));
        assertEquals(List.of("snapshot new"), replayed("times", Recovery.create()));
        Ledger.ask(snapshots, new SnapshotProtocol.DeleteSnapshot(new SnapshotMetadata("times", 1, 0)));
        assertEquals(List.of("a"), replayed("times", Recovery.create()));
    }

    @Test
    void snapshotWithMetadata_isLoadedWithIt() throws Exception {
        var snapshots = Persistence.get(system).snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        var metadata = new SnapshotMetadata("replicated", 1, 0).withMetadata("versions");
        Ledger.ask(snapshots, new SnapshotProtocol.SaveSnapshot(metadata, "state"));
        SnapshotProtocol.LoadSnapshotResult loaded = Ledger.ask(
                snapshots, new SnapshotProtocol.LoadSnapshot("replicated", SnapshotSelectionCriteria.latest(), 1));
        assertEquals("state", loaded.snapshot().get().snapshot());
        assertEquals(metadata.metadata(), loaded.snapshot().get().metadata().metadata());
    }

    @Test
    void staleWriterOfSameId_isRejected() throws Exception {
        var old = Ledger.of(system, "twice");
        Ledger.write(old, "a");
        var next = Ledger.of(system, "twice");
        assertEquals(2, Ledger.write(next, "b"));
        String failure = Ledger.ask(old, new Ledger.Write(List.of("lost")));
        assertTrue(failure.contains("another writer"), failure);
        assertEquals(3, Ledger.write(next, "c"));
        assertEquals(List.of("a", "b", "c"), replayed("twice", Recovery.create()));
    }

    @Test
    void writerOnAnotherNode_failsTheEntityThatWroteLast(ActdCluster cluster) throws Exception {
        var old = Ledger.of(system, "moved");
        Ledger.write(old, "a");
        var other = start(cluster);
        try {
            assertEquals(2, Ledger.write(Ledger.of(other, "moved"), "b"));
        } finally {
            other.terminate();
        }
        String failure = Ledger.ask(old, new Ledger.Write(List.of("lost")));
        assertTrue(failure.contains("another writer"), failure);
        assertEquals(List.of("a", "b"), replayed("moved", Recovery.create()));
    }

    @Test
    void manyConcurrentWrites_shareRequestsAndGetTheirOwnResults(Store store) {
        var keys = new JournalKeys("many/");
        var commits = new GroupCommit(store.async(), keys);
        var first = List.of(new EventBatch.Write(1, Bytes.of("event"), Map.of()));
        var revisions = IntStream.range(0, 1500)
                .mapToObj(i -> EventBatch.split("p" + i, i % 7 == 0 ? 5 : 0, first))
                .map(batches -> commits.commit(batches.getFirst()).toCompletableFuture())
                .toList();
        var stored = revisions.stream().map(CompletableFuture::join).toList();
        var entries = store.getAll(Keys.prefix(keys.idIndex())).keyValues().stream()
                .collect(Collectors.toMap(KeyValue::key, KeyValue::modRevision));
        for (int i = 0; i < stored.size(); i++) {
            assertEquals(i % 7 == 0, stored.get(i) == 0);
            assertEquals(entries.getOrDefault(keys.idEntry("p" + i).from(), 0L), stored.get(i));
        }
        assertTrue(Set.copyOf(stored).size() < stored.size() / 2, "the groups were refused and sent again singly");
    }

    @Test
    void highestSequenceNumberWrittenAgain_entityContinues(Store store) throws Exception {
        var ledger = Ledger.of(system, "rewritten");
        Ledger.write(ledger, "a");
        store.put(new JournalKeys("pekko/").highest("rewritten").from().toString(), JournalKeys.hex(1));
        assertEquals(2, Ledger.write(ledger, "b"));
        assertEquals(List.of("a", "b"), replayed("rewritten", Recovery.create()));
    }

    @Test
    void recovery_startsFromNewestMatchingSnapshot() throws Exception {
        var ledger = Ledger.of(system, "snap");
        Ledger.write(ledger, "a");
        assertEquals("done", Ledger.ask(ledger, new Ledger.Save("1")));
        Ledger.write(ledger, "b");
        assertEquals("done", Ledger.ask(ledger, new Ledger.Save("2")));
        Ledger.write(ledger, "c");
        assertEquals(List.of("snapshot 2", "c"), replayed("snap", Recovery.create()));
        var older = SnapshotSelectionCriteria.create(1, Long.MAX_VALUE);
        assertEquals(List.of("snapshot 1", "b", "c"), replayed("snap", Recovery.create(older)));
        assertEquals("done", Ledger.ask(ledger, new Ledger.DeleteSnapshots(2)));
        assertEquals(List.of("a", "b", "c"), replayed("snap", Recovery.create()));
    }

    @Test
    void oversizedEvent_failsAndNamesTheFlag() throws Exception {
        for (int size : new int[] {1_700_000, 3_000_000}) {
            String failure = Ledger.ask(Ledger.of(system, "large"), new Ledger.Write(List.of("x".repeat(size))));
            assertTrue(failure.contains("--max-request-bytes"), failure);
        }
    }

    @Test
    void largeSnapshot_isReplacedAndDeletedWithItsChunks(Store store) throws Exception {
        var chunks = Op.get(Keys.prefix("pekko/snapshot-chunk/chunked")).countOnly();
        var state = IntStream.range(0, 300_000).mapToObj(String::valueOf).collect(Collectors.joining());
        var ledger = Ledger.of(system, "chunked");
        Ledger.write(ledger, "a");
        for (int copies : new int[] {2, 1, 0, 1}) {
            assertEquals("done", Ledger.ask(ledger, new Ledger.Save(state.repeat(copies))));
            assertTrue(replayed("chunked", Recovery.create()).equals(List.of("snapshot " + state.repeat(copies))));
            assertEquals(copies == 0 ? 0 : copies + 1, store.get(chunks).count());
        }
        Ledger.write(ledger, "b");
        Ledger.ask(ledger, new Ledger.Save(state));
        var snapshots = Persistence.get(system).snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        Ledger.ask(
                snapshots,
                new SnapshotProtocol.DeleteSnapshots(
                        "chunked", SnapshotSelectionCriteria.create(1, Long.MAX_VALUE - 1)));
        assertEquals(2, store.get(chunks).count());
        new EventSourcedCleanup(system)
                .deleteAll("chunked")
                .toCompletableFuture()
                .join();
        assertEquals(0, store.get(chunks).count());
    }

    @Test
    void overlappingSavesOfALargeSnapshot_bothSucceedAndOneRemains() throws Exception {
        var snapshots = Persistence.get(system).snapshotStoreFor("actd.snapshot", ConfigFactory.empty());
        var state = "x".repeat(1_600_000);
        var save = new SnapshotProtocol.SaveSnapshot(new SnapshotMetadata("overlap", 1, 0), state);
        var replies = IntStream.range(0, 2)
                .mapToObj(i -> Patterns.ask(snapshots, save, Duration.ofSeconds(30)))
                .toList();
        for (var reply : replies) assertInstanceOf(SaveSnapshotSuccess.class, EntityMigration.join(reply));
        assertTrue(replayed("overlap", Recovery.create()).equals(List.of("snapshot " + state)));
    }

    @Test
    void largeEventsAfterSmallOnes_areReadInBoundedPages(Store store) throws Exception {
        var ledger = Ledger.of(system, "growing");
        for (int i = 0; i < 17; i++) Ledger.write(ledger, "x".repeat(i < 7 ? 1 : 500_000));
        var reader = new EventReader(store.async(), new JournalKeys("pekko/"), SerializationExtension.get(system));
        long next = 1;
        for (var range = new EventReader.Range(1, 17); !range.isEmpty(); ) {
            var page = reader.page("growing", range).toCompletableFuture().join();
            long bytes = 0;
            for (var event : page.events()) {
                assertEquals(next++, event.sequenceNr());
                bytes += event.payload().toString().length();
            }
            assertTrue(bytes <= SizeLimits.MAX_PAGE_BYTES, bytes + " bytes");
            range = page.rest();
        }
        assertEquals(18, next);
    }

    @Test
    void secondSnapshotAtOneSequenceNumberFails_firstRemains() throws Exception {
        var ledger = Ledger.of(system, "saved-twice");
        Ledger.write(ledger, "a");
        Ledger.ask(ledger, new Ledger.Save("first"));
        Ledger.ask(ledger, new Ledger.Save(new Object()));
        // Pekko has begun its deletion before it reports the failure, and this one takes at least as many requests.
        Ledger.ask(ledger, new Ledger.DeleteSnapshots(0));
        Ledger.ask(ledger, new Ledger.Delete(1));
        assertEquals(List.of("snapshot first"), Ledger.ask(Ledger.of(system, "saved-twice"), Ledger.Ask.EVENTS));
    }
}
