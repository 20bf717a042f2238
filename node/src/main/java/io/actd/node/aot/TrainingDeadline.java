package io.actd.node.aot;

import java.util.function.BooleanSupplier;

/** The deadline of the training run, which keeps a slow host from stalling the build. */
final class TrainingDeadline {
    private static final long TIMEOUT_NANOS = 300_000_000_000L;
    private static final long POLL_INTERVAL_MILLIS = 20;

    private final long deadlineNanos = System.nanoTime() + TIMEOUT_NANOS;

    long nanosLeft() {
        return Math.max(0, deadlineNanos - System.nanoTime());
    }

    void await(String what, BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            if (nanosLeft() == 0) throw new IllegalStateException(what + " took too long");
            Thread.sleep(POLL_INTERVAL_MILLIS);
        }
    }
}
