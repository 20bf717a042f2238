package io.actd.client.internal;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A thread pool that grows with the number of blocked tasks, but not with the number of queued ones. Idle threads end.
 *
 * <p>The JDK's pools do not suit callbacks that may block. A fixed pool deadlocks when all its tasks wait for queued
 * ones, a cached pool starts up to a thread for each task of a burst, and a fork-join pool notices only managed
 * blocking.
 */
final class ElasticThreadPool implements Executor {
    private static final long TICK_MILLIS = 20;
    private static final long IDLE_SECONDS = 10;
    /** A thread that blocks in I/O is {@code RUNNABLE}, so a task also counts as blocked after this many ticks. */
    private static final long BLOCKED_AFTER_TICKS = 10;

    private final int parallelism;
    private final ThreadPoolExecutor workers;
    private final ScheduledThreadPoolExecutor timer;
    /**
     * For each busy thread, the tick at which its task began. Ticks, unlike a clock, stand still while the JVM does.
     */
    private final Map<Thread, Long> running = new ConcurrentHashMap<>();

    private final AtomicLong ticks = new AtomicLong();
    private final AtomicBoolean tickScheduled = new AtomicBoolean();

    /** @param parallelism the number of threads while no task blocks */
    ElasticThreadPool(int parallelism, ThreadFactory factory) {
        this.parallelism = parallelism;
        this.workers = new ThreadPoolExecutor(
                parallelism, parallelism, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
        workers.allowCoreThreadTimeOut(true);
        this.timer = new ScheduledThreadPoolExecutor(1, factory);
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        workers.execute(() -> {
            running.put(Thread.currentThread(), ticks.get());
            try {
                task.run();
            } finally {
                running.remove(Thread.currentThread());
            }
        });
        scheduleTick();
    }

    private void scheduleTick() {
        if (tickScheduled.compareAndSet(false, true)) timer.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        tickScheduled.set(false);
        if (!workers.getQueue().isEmpty()) scheduleTick();
        long now = ticks.incrementAndGet();
        long blocked = running.entrySet().stream()
                .filter(task -> isWaiting(task.getKey()) || now - task.getValue() > BLOCKED_AFTER_TICKS)
                .count();
        // The queued tasks are likely to block too. Doubling gets past n of them in log n steps.
        int size = parallelism + 2 * (int) blocked;
        if (size > workers.getMaximumPoolSize()) workers.setMaximumPoolSize(size);
        workers.setCorePoolSize(size);
        workers.setMaximumPoolSize(size);
    }

    private static boolean isWaiting(Thread thread) {
        var state = thread.getState();
        return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
    }
}
