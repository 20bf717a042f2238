package io.actd.actors.member;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A clock that only a test advances. Thread-safe. */
public final class ManualClock implements Clock {
    private record Alarm(long nanos, Runnable task) {}

    private final AtomicLong nanos;
    private final List<Alarm> alarms = new CopyOnWriteArrayList<>();

    /** Begins at 0. */
    public ManualClock() {
        this(0);
    }

    private ManualClock(long nanos) {
        this.nanos = new AtomicLong(nanos);
    }

    /** Begins shortly before an overflow, so that wrong comparisons of times show. */
    public static ManualClock nearOverflow() {
        return new ManualClock(Long.MAX_VALUE - 1_000_000_000L);
    }

    /** Runs nothing by itself; see {@link #runDue}. */
    @Override
    public void schedule(Duration delay, Runnable task) {
        alarms.add(new Alarm(nanos.get() + delay.toNanos(), task));
    }

    /** Runs the tasks that are due, also those that they schedule themselves. */
    public void runDue() {
        for (var alarm = due(); alarm != null; alarm = due()) {
            alarms.remove(alarm);
            alarm.task().run();
        }
    }

    private @Nullable Alarm due() {
        return alarms.stream()
                .filter(alarm -> alarm.nanos() - nanos.get() <= 0)
                .findFirst()
                .orElse(null);
    }

    /** Sets the clock to that time after 0. */
    public void set(Duration time) {
        nanos.set(time.toNanos());
    }

    public void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    @Override
    public long nanoTime() {
        return nanos.get();
    }

    @Override
    public long epochMillis() {
        return 0;
    }
}
