package io.actd.extensions.timetravel;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The thinned spans are replicated, so every release must choose the same ones. */
class TimeSpanTest {
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 128, 255, 256})
    void thinning_joinsTheFirstOfTheClosestPairsAndKeepsTheFirstSpan(int limit) {
        var random = new SplittableRandom(limit);
        var spans = new ArrayList<TimeSpan>();
        for (long revision = 1, millis = 0; revision <= 256; revision++, millis += random.nextInt(10, 15)) {
            spans.add(new TimeSpan(millis, millis + random.nextInt(10), revision));
        }
        var expected = new ArrayList<>(spans);
        while (expected.size() > limit) {
            int at = IntStream.range(1, expected.size() - 1)
                    .boxed()
                    .min(Comparator.<Integer>comparingLong(i -> joinedMillis(expected, i))
                            .thenComparing(Comparator.naturalOrder()))
                    .orElseThrow();
            var later = expected.remove(at + 1);
            expected.set(at, new TimeSpan(expected.get(at).firstMillis(), later.lastMillis(), later.revision()));
        }

        assertEquals(expected, TimeSpan.thinned(spans, limit));
    }

    private static long joinedMillis(List<TimeSpan> spans, int at) {
        return spans.get(at + 1).lastMillis() - spans.get(at).firstMillis();
    }
}
