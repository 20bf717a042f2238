package io.actd.grpc;

import com.google.common.base.Stopwatch;
import io.actd.persistence.environment.Clock;
import java.time.Duration;

/** The system clock, whose monotonic time a test can pause. */
public final class PausableClock implements Clock {
    private final Clock system = Clock.system();
    private final Stopwatch time = Stopwatch.createStarted();

    public synchronized void setPaused(boolean paused) {
        if (paused && time.isRunning()) time.stop();
        else if (!paused && !time.isRunning()) time.start();
    }

    @Override
    public synchronized long nanoTime() {
        return time.elapsed().toNanos();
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
