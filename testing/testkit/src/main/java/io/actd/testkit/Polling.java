package io.actd.testkit;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Waits for a condition by checking it repeatedly. */
public final class Polling {
    private Polling() {}

    /** Like {@link #await(String, Duration, Duration, Supplier)}, polling every two milliseconds. */
    public static <T> T await(String description, Duration timeout, Supplier<Optional<T>> value) {
        return await(description, timeout, Duration.ofMillis(2), value);
    }

    /**
     * Polls {@code value} until it is present, and returns it.
     *
     * @throws AssertionError with the description, if the timeout passes first
     */
    public static <T> T await(String description, Duration timeout, Duration interval, Supplier<Optional<T>> value) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Optional<T> result = value.get();
            if (result.isPresent()) return result.get();
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("timed out after " + timeout.toSeconds() + " s waiting for: " + description);
            }
            LockSupport.parkNanos(interval.toNanos());
        }
    }
}
