package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The limit of the index is only as good as its estimate, so this compares the estimate with the heap. */
@Isolated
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
        long before = usedAfterCollection();
        var index = new KeyIndex(KeyNode.Leaf.EMPTY);
        for (int i = 0; i < keys * revisions; i++) {
            index.put(
                    ByteBuffer.allocate(keyBytes)
                            .putLong(Long.reverse(i % keys))
                            .array(),
                    i + 2,
                    0,
                    0);
        }
        long used = usedAfterCollection() - before;
        assertEquals(1, (double) index.heapBytes() / used, 0.3, used + " bytes used");
        assertTrue(index.heapBytes() / keys < maxBytesPerKey, index.heapBytes() / keys + " bytes a key");
    }

    private static long usedAfterCollection() {
        for (int i = 0; i < 3; i++) System.gc();
        var runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
