package io.actd.requests.scheduler;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** Runs its timers when a test advances it. */
final class VirtualClock implements Clock {
    private record Timer(long atNanos, Runnable task) {}

    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::atNanos));
    private long now;

    void advance(Duration time) {
        long end = now + time.toNanos();
        while (!timers.isEmpty() && timers.peek().atNanos <= end) {
            now = timers.peek().atNanos;
            timers.remove().task.run();
        }
        now = end;
    }

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public long epochMillis() {
        return now / 1_000_000;
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        timers.add(new Timer(now + delay.toNanos(), task));
    }
}
