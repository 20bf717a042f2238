package io.actd.persistence.mvcc.index;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedKeyMapTest {
    /** Keys are prefixes of each other, have bytes above 127, and some are longer than a block. */
    @ParameterizedTest
    @ValueSource(ints = {0, 30, 2_000})
    void randomUpdates_matchATreeMap(int sharedBytes) {
        var random = new Random(sharedBytes);
        var map = new PackedKeyMap();
        var model = new TreeMap<byte[], Long>(Arrays::compareUnsigned);
        for (int step = 0; step < 30_000; step++) {
            int shared = random.nextInt(20) == 0 ? 0 : sharedBytes;
            var key = new byte[shared + 1 + random.nextInt(random.nextInt(100) == 0 ? 1_000 : 8)];
            for (int i = shared; i < key.length; i++) key[i] = (byte) (random.nextInt(3) - 1);
            assertArrayEquals(model.ceilingKey(key), map.ceilingKey(key));
            long value = random.nextInt(3) == 0 ? 0 : random.nextBoolean() ? -7 : random.nextLong();
            Long previous = value == 0 ? model.remove(key) : model.put(key, value);
            assertEquals(previous == null ? 0 : previous, map.put(key, value));
            assertEquals(model.size(), map.size());
        }
        map.drain((key, value) -> {
            var expected = model.pollFirstEntry();
            assertArrayEquals(expected.getKey(), key);
            assertEquals(expected.getValue(), value);
        });
        assertTrue(model.isEmpty());
        assertEquals(0, map.heapBytes());
    }
}
