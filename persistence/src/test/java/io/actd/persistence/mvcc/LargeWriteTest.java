package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.LazyTombstones;
import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A write that changes more than the write buffer may hold. */
final class LargeWriteTest {
    /** Enough for {@link LazyTombstones}, and for two batches of them. */
    private static final int MANY_KEYS = 25_000;

    private static final KeyRange ALL = KeyRange.of(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("l"));

    private final Map<Path, MemoryBackend> databases = new HashMap<>();
    private final Environment environment = new Environment(
            Clock.system(), new SimulatedDisk(), new Random(1), new Failpoints(), MemoryBudgets.ofHeap(1 << 30));
    private BufferedBackend backend = open();
    private MvccStore store = load();

    private BufferedBackend open() {
        var failpoints = new Failpoints();
        var delegate = SplitBackend.open(
                Path.of("store"),
                path -> databases.computeIfAbsent(path, none -> new MemoryBackend()),
                environment,
                BlobBackend.Sizes.DEFAULT);
        return new BufferedBackend(delegate, failpoints);
    }

    private MvccStore load() {
        return MvccStore.load(backend, TestEnvironment.of(new Failpoints(), Clock.system()), 0, (key, lease) -> {});
    }

    private void crash() {
        databases.values().forEach(MemoryBackend::crash);
        backend = open();
        store = load();
    }

    private void flush() {
        Objects.requireNonNull(backend.beginFlush(() -> true)).run();
    }

    private void put(String key) {
        var txn = store.write();
        txn.put(ByteString.copyFromUtf8(key), ByteString.EMPTY, 0);
        txn.commit();
    }

    private void deleteAll() {
        var txn = store.write();
        assertTrue(txn.delete(ALL, key -> assertTrue(backend.bufferedBytes() < 3 << 20)) > 0);
        assertTrue(backend.bufferedBytes() < 3 << 20);
        assertEquals(0, Objects.requireNonNull(txn.commitWithEvents()).events().size());
    }

    private static ByteString key(int number, int padding) {
        return ByteString.copyFromUtf8("k" + (100_000 + number) + "-".repeat(padding));
    }

    /** Every key has a lease. */
    private void fill(int keys, int padding) {
        var txn = store.write();
        for (int i = 0; i < keys; i++) txn.put(key(i, padding), ByteString.EMPTY, 1);
        txn.commit();
        flush();
    }

    /**
     * A few long keys are spilled during the write, and the tombstones of many short ones are computed by the flush.
     */
    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest
    @CsvSource({"2000, 10000", MANY_KEYS + ", 0"})
    private @interface LongAndShortKeys {}

    @LongAndShortKeys
    void largeDelete_isReadableAtOnceAndDurableWithTheNextFlush(int keys, int padding) {
        fill(keys, padding);
        put("other");
        deleteAll();
        int hash = store.hashKv(0).hash();
        assertEquals(
                1,
                RangeResult.read(store, KeyRange.of(ByteString.copyFromUtf8("other"), ByteString.EMPTY), 0, 0)
                        .kvs()
                        .size());
        flush();
        crash();
        assertEquals(1, store.keyCount());
        assertEquals(hash, store.hashKv(0).hash());
    }

    @Test
    void spillWhileAFlushMayNotRun_cancelsItAndKeepsItsRecordsForTheNext() {
        fill(2000, 10000);
        put("other");
        backend.put(Bucket.LEASE, new byte[] {1}, new byte[] {2});
        var held = Objects.requireNonNull(backend.beginFlush(() -> false));
        deleteAll();
        assertTrue(held.isCanceled());
        try (var view = backend.flushedView();
                var leases = view.scan(Bucket.LEASE, new byte[0], null)) {
            assertFalse(leases.next());
        }
        int hash = backend.hash();
        flush();
        crash();
        assertEquals(1, store.keyCount());
        assertArrayEquals(new byte[] {2}, backend.get(Bucket.LEASE, new byte[] {1}));
        assertEquals(hash, backend.hash());
    }

    @LongAndShortKeys
    void crashBeforeTheFlush_losesTheWholeDelete(int keys, int padding) {
        fill(keys, padding);
        int hash = store.hashKv(0).hash();
        deleteAll();
        // A compaction writes past the buffer.
        var unrelated = new WriteBatch();
        unrelated.put(Bucket.META, new byte[] {1}, new byte[] {1});
        backend.writeThrough(unrelated);
        crash();
        assertEquals(keys, store.keyCount());
        assertEquals(hash, store.hashKv(0).hash());

        // Replay may apply different commands. No record of the lost write may reappear.
        put("a");
        put("b");
        flush();
        crash();
        assertEquals(keys + 2, store.keyCount());
    }

    @Test
    void crashDuringTheFlush_losesTheWholeDelete() {
        fill(MANY_KEYS, 0);
        deleteAll();
        environment.failpoints().arm("backend-after-revisions", name -> {
            throw new IllegalStateException("crash");
        });

        assertThrows(IllegalStateException.class, this::flush);
        crash();

        assertEquals(MANY_KEYS, store.keyCount());
    }

    @Test
    void deleteOfManyKeys_writesNothingBeforeTheFlush() {
        fill(MANY_KEYS, 100);
        long stored = storedBytes();
        long inUse = store.space().sizeInUseBytes();

        deleteAll();

        assertEquals(stored, storedBytes());
        long added = store.space().sizeInUseBytes() - inUse;
        flush();
        assertEquals(stored + added, storedBytes(), 10); // the watermark has become longer
    }

    private long storedBytes() {
        return databases.values().stream().mapToLong(MemoryBackend::sizeBytes).sum();
    }

    @Test
    void deleteOfManyKeysAmongOtherChanges_hasAnEventForEachInOrder() {
        fill(MANY_KEYS, 0);
        var txn = store.write();
        var expected = new ArrayList<String>();
        var leased = new ArrayList<ByteString>();
        txn.delete(KeyRange.of(key(2_000, 0), key(2_200, 0)));
        for (int i = 2_000; i < 2_200; i++) expected.add("DELETE " + key(i, 0).toStringUtf8());
        txn.put(key(2_100, 0), ByteString.EMPTY, 0);
        expected.add("PUT " + key(2_100, 0).toStringUtf8());
        txn.delete(KeyRange.of(key(10, 0), key(MANY_KEYS - 10, 0)), leased::add);
        for (int i = 10; i < MANY_KEYS - 10; i++) {
            if (i < 2_000 || i == 2_100 || i >= 2_200) {
                expected.add("DELETE " + key(i, 0).toStringUtf8());
            }
        }
        txn.put(key(20, 0), ByteString.EMPTY, 0);
        expected.add("PUT " + key(20, 0).toStringUtf8());
        long revision = txn.commit();
        put(key(30, 0).toStringUtf8());

        assertEquals(MANY_KEYS - 220, leased.size());
        assertEquals(22, store.keyCount());
        assertEquals(expected, events(revision));
        flush();
        crash();
        assertEquals(22, store.keyCount());
        assertEquals(expected, events(revision));
    }

    private List<String> events(long revision) {
        var events = new ArrayList<String>();
        var history = store.reader().history(revision, false);
        for (var rest = HistoryReader.Span.of(revision, revision); !rest.isEmpty(); ) {
            var page = history.read(rest, event -> 1, 777);
            for (var change : page.changes()) {
                events.add(change.event().getType() + " "
                        + change.event().getKv().getKey().toStringUtf8());
            }
            rest = page.rest();
        }
        return events;
    }

    /** A watch may start at the compacted revision, whose tombstones only the backend keeps. */
    @Test
    void scanFromBeforeTheFlush_findsTheTombstonesThatACompactionRemovesFromTheIndex() {
        fill(MANY_KEYS, 0);
        deleteAll();
        try (var records = backend.scan(Bucket.KEY, RevisionKeys.start(store.revision()), null)) {
            assertTrue(records.next());

            store.compact(store.revision());
            flush();
            for (var run = Objects.requireNonNull(store.compactor().nextRunnable()); run.step(10_000); ) {}

            assertEquals(0, store.index().indexedKeys(ALL, 1));
            for (int i = 1; i < MANY_KEYS; i++) {
                assertTrue(records.next());
                assertEquals(key(i, 0), ByteString.copyFrom(RevisionRecords.userKey(records.value())));
            }
            assertFalse(records.next());
        }
    }

    @LongAndShortKeys
    void snapshotBeforeTheFlush_hasNoPartOfTheDelete(int keys, int padding) {
        fill(keys, padding);
        long revision = store.revision();
        deleteAll();
        try (var view = backend.flushedView();
                var records = view.scan(Bucket.KEY, RevisionKeys.start(revision + 1), null)) {
            assertFalse(records.next());
        }
    }
}
