package io.actd.actors.api;

import io.actd.persistence.environment.Clock;
import java.util.OptionalLong;

/** Times the operations of one actor, so that another can see how long they take, even while one hangs. Thread-safe. */
public final class OperationTimer {
    private final Clock clock;
    private boolean running;
    private long startNanos;
    private long totalNanos;
    private int count;

    public OperationTimer(Clock clock) {
        this.clock = clock;
    }

    /** Records that the next operation begins. */
    public synchronized void start() {
        running = true;
        startNanos = clock.nanoTime();
    }

    /** Records that the current operation has ended. */
    public synchronized void stop() {
        totalNanos += runningNanos();
        count++;
        running = false;
    }

    /** Returns for how long the current operation has run; 0 if there is none. */
    public synchronized long runningNanos() {
        return running ? clock.nanoTime() - startNanos : 0;
    }

    /**
     * Returns the mean duration since the last call, or that of the current operation if it is longer; empty if there
     * were no operations.
     */
    public synchronized OptionalLong takeMeanNanos() {
        if (count == 0 && !running) return OptionalLong.empty();
        long mean = totalNanos / Math.max(1, count);
        totalNanos = 0;
        count = 0;
        return OptionalLong.of(Math.max(mean, runningNanos()));
    }
}
