package io.actd.requests;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Which attempts count as one call that keeps returning. */
class AttemptCounterTest {
    private static final long SECOND = 1_000_000_000;

    private long now;
    private final AttemptCounter counter = new AttemptCounter(() -> now, Duration.ofSeconds(2));

    @Test
    void sameCallIsRepeated_keepsReturningUntilItStaysAway() {
        assertTrue(anyKeepsReturning(25, () -> counter.record("connection", "put", 60 * SECOND)));
        now += 2 * SECOND;
        assertFalse(counter.record("connection", "put", 60 * SECOND));
    }

    @Test
    void callsDifferInOneRespect_noneKeepsReturning() {
        assertFalse(anyKeepsReturning(10, () -> counter.record("connection", "put", now + 5 * SECOND)));
        assertFalse(anyKeepsReturning(10, () -> counter.record("connection", "put " + now, 0)));
        assertFalse(anyKeepsReturning(10, () -> counter.record("connection " + now, "put", 0)));
    }

    @Test
    void manyStreamsMoveAtOnce_noneKeepsReturning() {
        assertFalse(anyKeepsReturning(1, () -> counter.record("connection", "watch", 0)));
    }

    private boolean anyKeepsReturning(long intervalMillis, BooleanSupplier attempt) {
        for (int i = 0; i < 100; i++) {
            now += intervalMillis * 1_000_000;
            if (attempt.getAsBoolean()) return true;
        }
        return false;
    }
}
