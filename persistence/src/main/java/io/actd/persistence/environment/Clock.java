package io.actd.persistence.environment;

import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.management.OperatingSystemMXBean;
import io.actd.protocol.ExtensionApi;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The source of time. Tests and the simulation provide their own. */
@ExtensionApi
public interface Clock {
    /** Returns monotonic nanoseconds since an arbitrary origin. Leases and elections depend only on this time. */
    long nanoTime();

    /**
     * Returns the time in which transports state the deadlines of calls. A test that advances a member's time does not
     * advance its clients'.
     */
    default long clientNanoTime() {
        return nanoTime();
    }

    /** Returns milliseconds since the epoch. Used for ids, log lines and the times of commands, never for timeouts. */
    long epochMillis();

    /**
     * Runs a task after a delay, less than a millisecond late on an idle host. Meant for code outside the actors, and
     * for delays below 10 ms, which not every actor system's timers can measure. The task must be short and may run on
     * any thread.
     */
    void schedule(Duration delay, Runnable task);

    /** Blocks the thread for about this long, so that background work leaves the CPU and the disk to requests. */
    default void pause(long nanos) {
        LockSupport.parkNanos(nanos);
    }

    /**
     * Blocks the thread until the latch is open, or at most for this long. A clock whose time is virtual may return at
     * once.
     */
    default void await(CountDownLatch latch, Duration timeout) {
        var unused = Uninterruptibles.awaitUninterruptibly(latch, timeout);
    }

    /** Returns the CPU time that this process has used, in nanoseconds. It is constant if it is unknown. */
    default long processCpuNanos() {
        return 0;
    }

    /** Returns the clock of the host. */
    static Clock system() {
        return new Clock() {
            @Override
            public long processCpuNanos() {
                return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                        ? system.getProcessCpuTime()
                        : 0;
            }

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
