package io.actd.simulation.cluster;

import io.actd.persistence.environment.Clock;
import io.actd.simulation.scheduler.VirtualProcess;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** The clock of one host. It can drift, and its wall-clock time can jump. */
public final class HostClock {
    /** 2026-01-01, for ids and log lines. */
    private static final long EPOCH_MILLIS = 1_767_225_600_000L;

    private double rate = 1;
    private long offsetMillis;

    HostClock() {}

    /** Sets the rate for processes that start from now on; 1 is exact. */
    public void setRate(double rate) {
        this.rate = rate;
    }

    double rate() {
        return rate;
    }

    /** Moves the wall clock; the monotonic clock is not affected. */
    public void jump(long millis) {
        offsetMillis += millis;
    }

    /** Returns the wall-clock time of a host without drift or jumps, at this time of the simulation. */
    public static long exactMillis(long nowNanos) {
        return EPOCH_MILLIS + nowNanos / 1_000_000;
    }

    /** Returns the view of this clock for one process. */
    Clock of(VirtualProcess process) {
        return new Clock() {
            @Override
            public long nanoTime() {
                return process.nanoTime();
            }

            @Override
            public long epochMillis() {
                return EPOCH_MILLIS + process.nanoTime() / 1_000_000 + offsetMillis;
            }

            @Override
            public void schedule(Duration delay, Runnable task) {
                process.after(delay.toNanos(), "alarm", task);
            }

            @Override
            public void pause(long nanos) {}

            @Override
            public void await(CountDownLatch latch, Duration timeout) {}
        };
    }
}
