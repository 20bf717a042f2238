package io.actd.testkit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Lets cases of the same kind take turns from run to run. Each JVM draws a seed and prints it, and {@code -Dactd.seed}
 * repeats its choice. At full size, all cases run.
 */
public final class Rotation {
    private static final long SEED = Long.getLong("actd.seed", new Random().nextLong(1_000_000));

    static {
        System.out.println("new seed for the samples of cases in this JVM; replay: -Dactd.seed=" + SEED);
    }

    private Rotation() {}

    /** Returns every {@code n}th case, and at least one unless there is none. */
    public static <T> List<T> everyNth(int n, List<T> cases) {
        if (cases.isEmpty()) return cases;
        int first = new SplittableRandom(SEED + cases.size()).nextInt(Math.min(n, cases.size()));
        var sample = IntStream.iterate(first, i -> i < cases.size(), i -> i + n).mapToObj(cases::get);
        return TestSize.of(sample.toList(), cases);
    }

    /** Returns {@code count} of the cases, or all if there are fewer. */
    public static <T> List<T> someOf(int count, List<T> cases) {
        var shuffled = new ArrayList<>(cases);
        Collections.shuffle(shuffled, new SplittableRandom(SEED + cases.size()));
        return TestSize.of(shuffled.stream().limit(count).toList(), cases);
    }

    /** Returns one of the cases, unless there is none. */
    public static <T> List<T> oneOf(List<T> cases) {
        return everyNth(cases.size(), cases);
    }
}
