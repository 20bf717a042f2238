package io.actd.persistence.mvcc.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.persistence.mvcc.TestEnvironment;
import io.actd.persistence.mvcc.compaction.PhysicalCompaction;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.EtcdError;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Long-running reads during compactions. */
final class PagedRangeTest {
    private static final KeyRange ALL = KeyRange.of(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("l"));

    private final AtomicLong now = new AtomicLong();
    /** The time that passes between two readings of the clock. */
    private long tickNanos;

    private final Clock clock = new Clock() {
        @Override
        public long nanoTime() {
            return now.addAndGet(tickNanos);
        }

        @Override
        public long epochMillis() {
            throw new AssertionError("nobody needs the date");
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            throw new AssertionError("nobody needs a timer");
        }
    };
    private final BufferedBackend backend = new BufferedBackend(new MemoryBackend(), new Failpoints());
    private final MvccStore store = MvccStore.load(
            backend, TestEnvironment.withCache(TestEnvironment.of(new Failpoints(), clock), 0), 0, (key, lease) -> {});

    private void putAll(String value) {
        for (int i = 0; i < 10; i++) {
            var txn = store.write();
            txn.put(ByteString.copyFromUtf8("k" + i), ByteString.copyFromUtf8(value), 0);
            txn.commit();
        }
    }

    private PhysicalCompaction compactNow() {
        assertNull(store.compact(store.revision()));
        Objects.requireNonNull(backend.beginFlush(() -> true)).run();
        return Objects.requireNonNull(store.compactor().nextRunnable());
    }

    @Test
    void compaction_waitsForAReadBelowIt() {
        putAll("old");
        try (var txn = store.reader().read(store.revision())) {
            var pages = txn.range(ALL, ReadRevision.of(store.revision()), false);
            pages.next(1);
            putAll("new");
            var run = compactNow();
            for (int i = 0; i < 5; i++) assertTrue(run.step(100));
            var rest = pages.next(Long.MAX_VALUE);
            assertEquals(9, rest.size());
            for (var kv : rest) assertEquals("old", kv.getValue().toStringUtf8());
            assertEquals(
                    EtcdError.COMPACTED,
                    RangeResult.read(store, ALL, 5, 0).error(),
                    "new reads are rejected meanwhile");
            txn.close();
            assertFalse(run.step(100));
        }
    }

    @Test
    void readExceedsMaxWait_isInvalidatedByCompaction() {
        putAll("old");
        try (var txn = store.reader().read(store.revision())) {
            var pages = txn.range(ALL, ReadRevision.of(store.revision()), false);
            pages.next(1);
            putAll("new");
            var run = compactNow();
            assertTrue(run.step(100));
            now.addAndGet(OpenReads.MAX_WAIT_NANOS + 1);
            assertFalse(run.step(100));
            assertThrows(ReadCompactedException.class, () -> pages.next(1));
        }
    }

    @Test
    void optimisticRead_doesNotDelayACompactionAndDetectsIt() {
        putAll("old");
        var pages =
                store.reader().optimisticRead(store.revision()).range(ALL, ReadRevision.of(store.revision()), false);
        pages.next(1);
        putAll("new");
        assertFalse(compactNow().step(100));
        assertThrows(ReadCompactedException.class, pages::count);
        assertThrows(ReadCompactedException.class, () -> pages.next(1));
    }

    @Test
    void rangeLargerThanTheCache_doesNotDisplaceOtherRecords() {
        var cached = MvccStore.load(
                backend,
                TestEnvironment.withCache(TestEnvironment.of(new Failpoints(), clock), 256 << 10),
                0,
                (key, lease) -> {});
        var hot = ByteString.copyFromUtf8("hot");
        var txn = cached.write();
        for (int i = 0; i < 1_000; i++) {
            txn.put(ByteString.copyFromUtf8("k" + i), ByteString.copyFrom(new byte[1_000]), 0);
        }
        txn.put(hot, hot, 0);
        long revision = txn.commit();

        var pages = cached.reader().optimisticRead(revision).range(ALL, ReadRevision.of(revision), false);
        while (!pages.isFinished()) pages.next(16 << 10);

        assertNotNull(cached.reader().cachedRead(revision).get(hot));
    }

    @ParameterizedTest
    @CsvSource({"k, 1000000, true", "k, 0, false", "k10, 1000000, false"})
    void largePartOfTheStoreOnASlowDisk_isReadInLargeBlocks(String prefix, long readNanos, boolean expected) {
        var disk = new SimulatedDisk();
        var environment = TestEnvironment.withCache(new Environment(clock, disk, new Random(1), new Failpoints()), 0);
        var blobs = new BufferedBackend(
                SplitBackend.open(
                        Path.of("store"), path -> new MemoryBackend(), environment, BlobBackend.Sizes.DEFAULT),
                new Failpoints());
        var large = MvccStore.load(blobs, environment, 0, (key, lease) -> {});
        var txn = large.write();
        for (int i = 1_000; i < 2_000; i++) {
            txn.put(ByteString.copyFromUtf8("k" + i), ByteString.copyFrom(new byte[1_000]), 0);
        }
        long revision = txn.commit();
        Objects.requireNonNull(blobs.beginFlush(() -> true)).run();
        while (blobs.stored().loadPointers()) {}
        tickNanos = readNanos;

        large.reader()
                .optimisticRead(revision)
                .range(KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)), ReadRevision.of(revision), false)
                .next(16 << 10);

        assertEquals(expected, disk.readsAround() > 0);
    }

    @Test
    void readCost_stopsAfterTheKeyThatExceedsTheBound() {
        putAll("v".repeat(1_000));
        var now = ReadRevision.of(store.revision());
        assertEquals(10, store.reader().readCost(ALL, now, 0, 1 << 20, false).keyValues());
        assertEquals(4, store.reader().readCost(ALL, now, 4, 1 << 20, false).keyValues());
        assertEquals(3, store.reader().readCost(ALL, now, 0, 2_500, false).keyValues());
    }
}
