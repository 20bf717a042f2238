package io.actd.persistence.mvcc.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.TestEnvironment;
import io.actd.persistence.testkit.MemoryBackend;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class CompactorTest {
    private final BufferedBackend backend = new BufferedBackend(new MemoryBackend(), new Failpoints());
    private final MvccStore store =
            MvccStore.load(backend, TestEnvironment.of(new Failpoints()), 0, (key, lease) -> {});

    @Test
    void compactionsFasterThanTheyRun_queueStaysBounded() {
        for (int i = 0; i < 3 * Compactor.MAX_PENDING; i++) {
            var txn = store.write();
            for (int key = 0; key < 10; key++) {
                txn.put(ByteString.copyFromUtf8("k" + key), ByteString.copyFromUtf8("v"), 0);
            }
            txn.commit();
            assertNull(store.compact(store.revision()));
        }
        Objects.requireNonNull(backend.beginFlush(() -> true)).run();
        int runs = 0;
        for (var run = store.compactor().nextRunnable();
                run != null;
                run = store.compactor().nextRunnable(), runs++) {
            while (run.step(1_000)) {}
        }
        assertEquals(Compactor.MAX_PENDING, runs);
        var flushed = store.space().flushedView();
        flushed.view().close();
        assertEquals(10, flushed.maxRecords());
    }
}
