package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyRangeMapTest {
    private static final ByteString OPEN = ByteString.copyFrom(new byte[] {0});

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("slow")
    void randomChanges_matchAListOfRanges(long seed) {
        var random = new SplittableRandom(seed);
        var map = new KeyRangeMap<Integer>();
        var model = new HashMap<KeyRange, Integer>();
        for (int step = 0; step < 2000; step++) {
            var range = range(random);
            if (random.nextInt(3) == 0) {
                map.remove(range);
                model.remove(range);
            } else {
                int value = step;
                assertEquals(model.computeIfAbsent(range, r -> value), map.computeIfAbsent(range, () -> value));
            }
            var key = key(random);
            var match = new HashSet<Integer>();
            map.forEachContaining(key, value -> assertTrue(match.add(value), "visited twice"));
            assertEquals(containing(model, key), match, "seed " + seed + " step " + step);
            assertEquals(!match.isEmpty(), map.covers(key));
            assertEquals(model.isEmpty(), map.isEmpty());
        }
        model.keySet().forEach(map::remove);
        assertTrue(map.isEmpty());
    }

    private static Set<Integer> containing(Map<KeyRange, Integer> model, ByteString key) {
        var values = new HashSet<Integer>();
        model.forEach((range, value) -> {
            if (range.contains(key)) values.add(value);
        });
        return values;
    }

    private static ByteString key(RandomGenerator random) {
        int length = 1 + random.nextInt(3);
        var bytes = new byte[length];
        for (int i = 0; i < length; i++) bytes[i] = (byte) (random.nextInt(5) * 60);
        return ByteString.copyFrom(bytes);
    }

    private static KeyRange range(RandomGenerator random) {
        var a = key(random);
        return switch (random.nextInt(4)) {
            case 0 -> KeyRange.of(a, ByteString.EMPTY);
            case 1 -> KeyRange.of(a, OPEN);
            default -> {
                var b = key(random);
                int order = ByteString.unsignedLexicographicalComparator().compare(a, b);
                // The end 00 means no end, and an empty range is no range.
                if (order == 0 || b.equals(OPEN) || a.equals(OPEN)) yield KeyRange.of(a, ByteString.EMPTY);
                yield order < 0 ? KeyRange.of(a, b) : KeyRange.of(b, a);
            }
        };
    }

    @Test
    void tenThousandAdjacentRanges_eachKeyHitsOne() {
        var map = new KeyRangeMap<Integer>();
        for (int i = 0; i < 10_000; i++) {
            int value = i;
            map.computeIfAbsent(KeyRange.of(decimal(i), decimal(i + 1)), () -> value);
        }
        var hits = new int[1];
        for (int i = 0; i < 10_000; i++) map.forEachContaining(decimal(i), value -> hits[0]++);
        assertEquals(10_000, hits[0]);
    }

    @Test
    void rangesInAnyOrder_keepTheTreeBalanced() {
        var numbers = IntStream.range(0, 1 << 12).boxed().toList();
        var shuffled = new ArrayList<>(numbers);
        Collections.shuffle(shuffled, new Random(1));
        for (var order : List.of(numbers, numbers.reversed(), shuffled)) {
            var map = new KeyRangeMap<Integer>();
            order.forEach(i -> map.computeIfAbsent(KeyRange.of(decimal(i), OPEN), () -> i));
            assertTrue(map.height() <= 17, () -> "height " + map.height());
            order.stream().skip(16).forEach(i -> map.remove(KeyRange.of(decimal(i), OPEN)));
            assertTrue(map.height() <= 5, () -> "height " + map.height());
        }
    }

    /**
     * "Aa" and "BB" have the same hash code. Searching a list of these keys for each of them would take many minutes.
     */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void manyKeysWithTheSameHashCode_areFound() {
        var keys = IntStream.range(1 << 17, 1 << 18)
                .mapToObj(i -> Integer.toBinaryString(i).replace("0", "Aa").replace("1", "BB"))
                .map(ByteString::copyFromUtf8)
                .toList();
        assertEquals(keys.getFirst().hashCode(), keys.getLast().hashCode());
        var map = new KeyRangeMap<ByteString>();
        keys.forEach(key -> map.computeIfAbsent(KeyRange.of(key, ByteString.EMPTY), () -> key));
        assertTrue(map.covers(keys.get(77)));
    }

    private static ByteString decimal(int number) {
        return ByteString.copyFromUtf8("%08d".formatted(number));
    }
}
