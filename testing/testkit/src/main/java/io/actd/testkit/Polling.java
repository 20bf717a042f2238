package io.actd.testkit;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/** Waits for a condition by checking it repeatedly. */
public final class Polling {
    private Polling() {}

    /**
     * Like {@link #await(String, Duration, Duration, Supplier)}, polling every two milliseconds at first. The pauses
     * then grow to 100 ms, so that a long wait leaves the processors to what it waits for.
     */
    public static <T> T await(String description, Duration timeout, Supplier<Optional<T>> value) {
        return await(description, timeout, waitedNanos -> Math.clamp(waitedNanos / 20, 2_000_000, 100_000_000), value);
    }

    /**
     * Polls {@code value} until it is present, and returns it.
     *
     * @throws AssertionError with the description, if the timeout passes first
     */
    public static <T> T await(String description, Duration timeout, Duration interval, Supplier<Optional<T>> value) {
        return await(description, timeout, waitedNanos -> interval.toNanos(), value);
    }

    private static <T> T await(
            String description, Duration timeout, LongUnaryOperator pauseNanos, Supplier<Optional<T>> value) {
        long start = System.nanoTime();
        while (true) {
            Optional<T> result = value.get();
            if (result.isPresent()) return result.get();
            long waitedNanos = System.nanoTime() - start;
            if (waitedNanos > timeout.toNanos()) {
                throw new AssertionError("timed out after " + timeout.toSeconds() + " s waiting for: " + description);
            }
            LockSupport.parkNanos(pauseNanos.applyAsLong(waitedNanos));
        }
    }
}
