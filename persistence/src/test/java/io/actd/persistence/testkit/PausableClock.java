package io.actd.persistence.testkit;

import io.actd.persistence.environment.Clock;
import java.time.Duration;

/** The system clock, whose monotonic time a test can pause and advance. */
public final class PausableClock implements Clock {
    private final Clock system = Clock.system();
    private long offsetNanos;
    private boolean paused;

    public synchronized void setPaused(boolean pause) {
        if (pause != paused) offsetNanos += pause ? system.nanoTime() : -system.nanoTime();
        paused = pause;
    }

    public synchronized void advance(Duration duration) {
        offsetNanos += duration.toNanos();
    }

    @Override
    public synchronized long nanoTime() {
        return paused ? offsetNanos : offsetNanos + system.nanoTime();
    }

    @Override
    public long clientNanoTime() {
        return system.nanoTime();
    }

    @Override
    public long epochMillis() {
        return system.epochMillis();
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        system.schedule(delay, task);
    }
}
