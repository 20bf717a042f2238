package io.actd.persistence.mvcc.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lincheck explores the interleavings of a read with a put into a full cache. That checks the order of the accesses
 * that the cache's fences preserve. Lincheck assumes sequential consistency, so it does not notice a missing fence as
 * such.
 */
@Tag("slow")
class RecordCacheConcurrencyTest {
    private static final int CAPACITY = 64 << 10;
    private static final int RECORD_BYTES = 4_000;
    private static final int OLDEST = 1;

    /** The first record that does not fit. It wraps around the end of the buffer, and overwrites the oldest. */
    private static final int NEWEST = 17;

    private static final int MAX_INTERLEAVINGS = 1_000;
    private static final byte[][] RECORDS = new byte[NEWEST + 1][RECORD_BYTES];

    static {
        for (int main = OLDEST; main <= NEWEST; main++) Arrays.fill(RECORDS[main], (byte) main);
    }

    @ParameterizedTest
    @ValueSource(ints = {OLDEST, NEWEST})
    void readDuringPut_missesOrReturnsTheWholeRecord(int main) throws Exception {
        assertEquals(main == OLDEST ? Read.HIT : Read.MISS, new FullCache().read(main));
        var afterPut = new FullCache();
        afterPut.put(NEWEST);
        assertEquals(main == OLDEST ? Read.MISS : Read.HIT, afterPut.read(main));

        var threads = List.of(List.of(call("put", NEWEST)), List.of(call("read", main)));
        new ModelCheckingOptions()
                .iterations(0) // no random scenarios
                .addCustomScenario(new ExecutionScenario(List.of(), threads, List.of(), null))
                .invocationsPerIteration(MAX_INTERLEAVINGS)
                .check(FullCache.class);
    }

    private static Actor call(String method, int main) throws NoSuchMethodException {
        return new Actor(FullCache.class.getMethod(method, int.class), List.of(main));
    }

    public enum Read {
        HIT,
        MISS,
        OTHER_BYTES
    }

    /** Lincheck accepts only the results that these operations also have in some sequential order. */
    public static final class FullCache {
        private final RecordCache cache = new RecordCache(CAPACITY);

        public FullCache() {
            for (int main = OLDEST; main < NEWEST; main++) put(main);
        }

        public void put(int main) {
            cache.put(main, 0, RECORDS[main]);
        }

        public Read read(int main) {
            var copy = new byte[RECORD_BYTES];
            if (!cache.copyTo(main, 0, ByteBuffer.wrap(copy), 0, RECORD_BYTES)) return Read.MISS;
            return copy[0] == main && copy[RECORD_BYTES - 1] == main ? Read.HIT : Read.OTHER_BYTES;
        }
    }
}
