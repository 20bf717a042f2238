package io.actd.junit5.server;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The system clock plus an offset that a test can increase. */
final class AdvancingClock implements Clock {
    private final Clock system = Clock.system();
    private final AtomicLong aheadNanos = new AtomicLong();

    void advance(Duration time) {
        aheadNanos.addAndGet(time.toNanos());
    }

    @Override
    public long nanoTime() {
        return system.nanoTime() + aheadNanos.get();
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
