package io.actd.persistence.mvcc.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.mvcc.HistoryResult;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.persistence.mvcc.TestEnvironment;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Readers run concurrently with a writer, flushes and compactions. Every write puts or deletes all keys, so a read that
 * mixes two revisions is detected.
 */
final class ConcurrentReadsTest {
    private static final int KEYS = 10;
    private static final int WRITES = 4000;
    private static final KeyRange ALL =
            KeyRange.of(ByteString.copyFrom(new byte[] {0}), ByteString.copyFrom(new byte[] {0}));

    private final AtomicBoolean done = new AtomicBoolean();
    private final AtomicReference<BufferedBackend.Flush> nextFlush = new AtomicReference<>();

    @Test
    void everyRead_showsExactlyOneRevision(@TempDir Path directory) throws Exception {
        var real = new Environment(Clock.system(), new SystemDisk(), new Random(1), new Failpoints());
        var delegate = BackendFactory.NATIVE.open(directory.resolve("db"), real);
        var backend = new BufferedBackend(delegate, new Failpoints());
        var store = MvccStore.load(
                backend,
                TestEnvironment.withCache(TestEnvironment.of(new Failpoints()), 100_000),
                0,
                (key, lease) -> {});
        try (var threads = Executors.newCachedThreadPool()) {
            var tasks = new ArrayList<Future<Void>>();
            Callable<Void> engineWork = () -> flushAndCompact(store);
            tasks.add(threads.submit(engineWork));
            for (int i = 0; i < 3; i++) {
                var random = new Random(i);
                tasks.add(threads.submit(() -> read(store, random)));
            }
            try {
                write(store, backend);
            } finally {
                done.set(true);
            }
            for (var task : tasks) task.get();
        }
        backend.close();
    }

    private void write(MvccStore store, BufferedBackend backend) {
        boolean flushing = false;
        for (int i = 0; i < WRITES; i++) {
            var txn = store.write();
            if (i % 5 == 4) {
                txn.delete(ALL);
            } else {
                for (int k = 0; k < KEYS; k++) {
                    txn.put(ByteString.copyFromUtf8("k" + k), ByteString.copyFromUtf8("v"), 0);
                }
            }
            assertEquals(i + 2, txn.commit());
            if (i % 50 == 49) store.compact(store.revision() - 20);
            if (nextFlush.get() == null && (!flushing || i % 7 == 0)) {
                var flush = backend.beginFlush(() -> true);
                flushing = flush != null;
                nextFlush.set(flush);
            }
        }
    }

    private @Nullable Void flushAndCompact(MvccStore store) {
        while (!done.get()) {
            var flush = nextFlush.get();
            if (flush != null) {
                flush.run();
                nextFlush.set(null);
            }
            var run = store.compactor().nextRunnable();
            if (run != null) run.step(100);
        }
        var last = nextFlush.get();
        if (last != null) last.run();
        return null;
    }

    private @Nullable Void read(MvccStore store, Random random) {
        long lastSeen = 0;
        while (!done.get()) {
            var newest = RangeResult.read(store, ALL, 0, 0);
            assertTrue(newest.storeRevision() >= lastSeen);
            lastSeen = newest.storeRevision();
            assertOneRevision(newest, lastSeen);
            long at = Math.max(1, lastSeen - random.nextInt(60));
            var older = RangeResult.read(store, ALL, at, 0);
            if (older.error() == null) {
                assertOneRevision(older, at);
            } else {
                assertEquals(EtcdError.COMPACTED, older.error());
                assertTrue(store.compactedRevision() > at);
            }
            var page = HistoryResult.read(store, at, lastSeen, key -> true, 10, 100_000);
            if (page.error() == null) assertWhole(page, at);
            var hash = store.hashKv(at);
            if (hash.error() == null && hash.compactRevision() < at) assertEquals(at, hash.hashRevision());
        }
        return null;
    }

    private static void assertOneRevision(RangeResult result, long at) {
        boolean deleted = at == 1 || (at - 2) % 5 == 4;
        assertEquals(deleted ? 0 : KEYS, result.count(), "at " + at);
        for (var kv : result.kvs()) assertEquals(at, kv.getModRevision());
    }

    private static void assertWhole(HistoryResult page, long from) {
        long expected = Math.max(2, from);
        for (var revision : page.revisions()) {
            assertEquals(expected++, revision.revision());
            assertEquals(KEYS, revision.events().size());
        }
    }
}
