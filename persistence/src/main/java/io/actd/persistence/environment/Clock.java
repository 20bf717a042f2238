package io.actd.persistence.environment;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The door to time. */
public interface Clock {
    /** Monotonic nanoseconds from an arbitrary origin. Leases and elections depend on this one only. */
    long nanoTime();

    /** Milliseconds since the epoch: for ids and log lines, never for decisions. */
    long epochMillis();

    /**
     * Runs a task after this delay, on an idle machine less than a millisecond late. It is for delays that are too short for
     * an actor system's timers, which have steps of 10 ms. The task must be short, and runs on any thread.
     */
    void schedule(Duration delay, Runnable task);

    /** The clock of the machine. */
    static Clock system() {
        return new Clock() {
            @Override
            public long nanoTime() {
                return System.nanoTime();
            }

            @Override
            public long epochMillis() {
                return System.currentTimeMillis();
            }

            @Override
            public void schedule(Duration delay, Runnable task) {
                CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                        .execute(task);
            }
        };
    }
}
