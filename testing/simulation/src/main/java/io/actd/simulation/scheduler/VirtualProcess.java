package io.actd.simulation.scheduler;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.dispatch.Mailbox;
import org.jspecify.annotations.Nullable;

/**
 * A simulated process. A dead process runs no more tasks, even if they were already scheduled. A paused process keeps
 * its tasks until it is resumed.
 *
 * <p>Its clock and timers may run faster or slower than those of other processes.
 */
public final class VirtualProcess {
    private static final int THROTTLED_PERCENT = 3;
    private static final ThreadLocal<Deque<VirtualProcess>> STARTING = ThreadLocal.withInitial(ArrayDeque::new);

    private record Throttle(long startNanos, long periodNanos) {}

    private final String name;
    private final RunQueue queue;
    private final double clockRate;
    private final List<Runnable> parked = new ArrayList<>();
    private final List<String> hungActors = new ArrayList<>();
    private final List<Throttle> throttles = new ArrayList<>();
    private boolean alive = true;
    private boolean paused;
    private long parkedTasks;

    /**
     * Creates a running process.
     *
     * @param clockRate the rate of its clock relative to virtual time; 1 is exact
     */
    public VirtualProcess(String name, RunQueue queue, double clockRate) {
        this.name = name;
        this.queue = queue;
        this.clockRate = clockRate;
    }

    /** The process whose actor system is being created now. */
    static VirtualProcess starting() {
        var process = STARTING.get().peek();
        if (process == null) throw new IllegalStateException("no process is being started");
        return process;
    }

    /** Creates an actor system (or another object) as part of this process. */
    public <T> T start(Supplier<T> factory) {
        STARTING.get().push(this);
        try {
            return factory.get();
        } finally {
            STARTING.get().pop();
        }
    }

    /** The name of the process in the trace. */
    public String name() {
        return name;
    }

    /** Returns false after {@link #kill}. */
    public boolean isAlive() {
        return alive;
    }

    /** Returns true between {@link #pause} and {@link #resume}. */
    public boolean isPaused() {
        return paused;
    }

    /** Kills the process: none of its tasks runs any more. */
    public void kill() {
        alive = false;
        parked.clear();
    }

    /** Pauses the process until {@link #resume}; its clock continues. */
    public void pause() {
        paused = true;
    }

    /** Makes the tasks that became due during the pause runnable. */
    public void resume() {
        paused = false;
        unpark();
    }

    /** Lets the actor with this name handle no message until the returned action runs. */
    public Runnable hang(String actor) {
        hungActors.add(actor);
        return () -> {
            hungActors.remove(actor);
            unpark();
        };
    }

    /** Returns whether a {@link #hang} is in effect. */
    public boolean hasHungActor() {
        return !hungActors.isEmpty();
    }

    /**
     * Lets the process run only in the first 3 % of each period, until the returned action runs. Of overlapping calls,
     * the last applies.
     */
    public Runnable throttle(long periodNanos) {
        var throttle = new Throttle(queue.now(), periodNanos);
        throttles.add(throttle);
        return () -> throttles.remove(throttle);
    }

    /** Returns for how long a task that is due now waits for the CPU. */
    long cpuWaitNanos() {
        if (throttles.isEmpty()) return 0;
        var throttle = throttles.getLast();
        long elapsedNanos = Math.floorMod(queue.now() - throttle.startNanos(), throttle.periodNanos());
        if (elapsedNanos <= throttle.periodNanos() * THROTTLED_PERCENT / 100) return 0;
        parkedTasks++;
        return throttle.periodNanos() - elapsedNanos;
    }

    boolean mustPark(String label) {
        return paused || hungActors.contains(label);
    }

    private void unpark() {
        var all = List.copyOf(parked);
        parked.clear();
        all.forEach(Runnable::run);
    }

    /** The number of tasks that had to wait because the process was paused or throttled, or their actor hung. */
    public long parkedTasks() {
        return parkedTasks;
    }

    void park(Runnable task) {
        parkedTasks++;
        parked.add(task);
    }

    /** The time of its monotonic clock. */
    public long nanoTime() {
        return (long) (queue.now() * clockRate);
    }

    /** Runs the task in this process after a delay on its own clock; returns an action that cancels it. */
    public Runnable after(long delayNanos, String label, Runnable run) {
        return queue.after(this, (long) (delayNanos / clockRate), label, run);
    }

    /** Runs the task in this process as soon as a thread is free. */
    public void submit(String label, Runnable run) {
        queue.submit(this, run, label, run);
    }

    /** See {@link RunQueue#afterBlocking}. */
    public void afterBlocking(Runnable run) {
        queue.afterBlocking(this, run);
    }

    /** Returns an unbounded thread pool of this process. */
    ExecutorService executor(String pool) {
        return new Pool(pool);
    }

    /**
     * A lock between the tasks of this process. Acquiring it takes the virtual time until its last holder has released
     * it.
     */
    public final class Lock implements AutoCloseable {
        private long releasedNanos;

        /** Returns this lock, which {@link #close} releases. */
        public Lock acquire() {
            queue.spend(Math.max(0, releasedNanos - queue.now()));
            return this;
        }

        @Override
        public void close() {
            releasedNanos = queue.now();
        }
    }

    private final class Pool extends AbstractExecutorService {
        private final String pool;
        private boolean shutDown;

        Pool(String pool) {
            this.pool = pool;
        }

        @Override
        public void execute(Runnable task) {
            queue.submit(VirtualProcess.this, task, label(task), task);
        }

        private String label(Runnable task) {
            return task instanceof Mailbox mailbox && mailbox.actor() != null
                    ? withoutNumber(mailbox.actor().self().path().name())
                    : pool;
        }

        /**
         * Strips trailing digits: Pekko numbers some actors across all systems of a JVM, so they differ between runs.
         */
        private String withoutNumber(String name) {
            int end = name.length();
            while (end > 0 && Character.isDigit(name.charAt(end - 1))) end--;
            return name.substring(0, end);
        }

        @Override
        public void shutdown() {
            shutDown = true;
        }

        @Override
        public List<Runnable> shutdownNow() {
            shutDown = true;
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return shutDown;
        }

        @Override
        public boolean isTerminated() {
            return shutDown;
        }

        @Override
        public boolean awaitTermination(long timeout, @Nullable TimeUnit unit) {
            return shutDown;
        }
    }
}
