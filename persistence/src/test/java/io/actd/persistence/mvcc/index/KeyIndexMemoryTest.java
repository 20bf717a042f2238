package io.actd.persistence.mvcc.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The limit of the index is only as good as its estimate, so this compares the estimate with the heap. */
@Isolated
@Tag("slow")
final class KeyIndexMemoryTest {
    @ParameterizedTest
    @CsvSource({
        "300000, 8, 1, 35",
        "100000, 8, 3, 180",
        "1, 8, 500000, 8100000",
        "10000, 600, 1, 650",
        "4000, 2000, 1, 2200"
    })
    void estimate_isCloseToTheHeapUsed(int keys, int keyBytes, int revisions, long maxBytesPerKey) {
        var index = new AtomicReference<>(index(keys, keyBytes, revisions));
        long estimate = index.get().heapBytes();
        // Measures what releasing the index frees. While it is built, earlier tests of this JVM still release memory.
        long withIndex = usedAfterCollection();
        index.set(null);
        long used = withIndex - usedAfterCollection();
        assertEquals(1, (double) estimate / used, 0.3, used + " bytes used");
        assertTrue(estimate / keys < maxBytesPerKey, estimate / keys + " bytes a key");
    }

    private static KeyIndex index(int keys, int keyBytes, int revisions) {
        var index = new KeyIndex(KeyNode.Leaf.EMPTY);
        for (int i = 0; i < keys * revisions; i++) {
            var key = ByteBuffer.allocate(keyBytes).putLong(Long.reverse(i % keys));
            index.put(ByteString.copyFrom(key.array()), i + 2, 0, ByteString.EMPTY, 0);
        }
        return index;
    }

    private static long usedAfterCollection() {
        for (int i = 0; i < 3; i++) System.gc();
        var runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
