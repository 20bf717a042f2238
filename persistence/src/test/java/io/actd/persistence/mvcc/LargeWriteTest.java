package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.BlobBackend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.SplitBackend;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A write that changes more than the write buffer may hold. */
final class LargeWriteTest {
    private static final int KEYS = 2_000;
    private static final int KEY_BYTES = 10_000;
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
        return MvccStore.load(backend, TestEnvironment.of(new Failpoints(), Clock.system()), (key, lease) -> {});
    }

    private void crash() {
        databases.values().forEach(MemoryBackend::crash);
        backend = open();
        store = load();
    }

    private void flush() {
        Objects.requireNonNull(backend.beginFlush()).run();
    }

    private void put(String key) {
        var txn = store.write();
        txn.put(ByteString.copyFromUtf8(key), ByteString.EMPTY, 0);
        txn.commit();
    }

    private void deleteAll() {
        var txn = store.write();
        assertTrue(txn.delete(ALL, key -> assertTrue(backend.bufferedBytes() < 3 << 20)) >= KEYS);
        assertEquals(0, txn.events().size());
        txn.commit();
    }

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) put("k" + i + "-".repeat(KEY_BYTES));
        flush();
    }

    @Test
    void largeDelete_isReadableAtOnceAndDurableWithTheNextFlush() {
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
    void crashBeforeTheFlush_losesTheWholeDelete() {
        int hash = store.hashKv(0).hash();
        deleteAll();
        // A compaction writes past the buffer.
        var unrelated = new WriteBatch();
        unrelated.put(Bucket.META, new byte[] {1}, new byte[] {1});
        backend.writeThrough(unrelated);
        crash();
        assertEquals(KEYS, store.keyCount());
        assertEquals(hash, store.hashKv(0).hash());

        // Replay may apply different commands. No record of the lost write may reappear.
        put("a");
        put("b");
        flush();
        crash();
        assertEquals(KEYS + 2, store.keyCount());
    }

    @Test
    void snapshotBeforeTheFlush_hasNoPartOfTheDelete() {
        long revision = store.revision();
        deleteAll();
        try (var view = backend.flushedView();
                var records = view.scan(Bucket.KEY, RevisionKeys.start(revision + 1), null)) {
            assertFalse(records.next());
        }
    }
}
