package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Tests that must wait for a timeout or a TTL begin with a short one, and get a longer one if the machine was too slow
 * for it.
 */
public final class Timeouts {
    private static final Duration MAX = Duration.ofMinutes(1);

    /** One run of a test. A failed assertion ends the test, and is not repeated. */
    @FunctionalInterface
    public interface Attempt {
        /** Returns false if the time has run out before the test has reached the situation that it checks. */
        boolean run(Duration timeout) throws Exception;
    }

    private Timeouts() {}

    /** Doubles the timeout until the attempt returns true. */
    public static void doubling(Duration first, Attempt attempt) throws Exception {
        for (var timeout = first; timeout.compareTo(MAX) < 0; timeout = timeout.multipliedBy(2)) {
            if (attempt.run(timeout)) return;
        }
        fail("the test has not succeeded with any timeout");
    }

    /** Asserts that a call times out as unavailable for this reason, and returns the message. */
    static String assertUnavailable(String reason, Settings settings, Consumer<Store> call) {
        for (var timeout = Duration.ofMillis(250); ; timeout = timeout.multipliedBy(2)) {
            try (var store = Store.connect(settings.withTimeout(timeout))) {
                var failure = assertThrows(StoreException.class, () -> call.accept(store));
                if (failure instanceof StoreUnavailableException
                        && failure.getMessage().contains(reason)) {
                    return failure.getMessage();
                }
                if (timeout.multipliedBy(2).compareTo(MAX) > 0) fail("expected: " + reason, failure);
            }
        }
    }
}
