package io.actd.simulation.scheduler;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The pending tasks of all processes, and the only source of ordering in a simulation. It picks one of the runnable
 * tasks at random; if there is none, time advances to the next task. So the same seed and tasks give the same order.
 *
 * <p>A task may block for virtual time ({@link #spend}), for example on a disk. Tasks that it submits start only after
 * that time, and so do other tasks of the same lane (an actor's mailbox). Not thread-safe.
 */
public final class RunQueue {
    private static final class Task {
        final VirtualProcess process;
        final Object lane;
        final String label;

        @Nullable
        Runnable run;

        long atNanos;
        long order;
        boolean runsFirst;

        Task(VirtualProcess process, Object lane, String label, Runnable run, long atNanos) {
            this.process = process;
            this.lane = lane;
            this.label = label;
            this.run = run;
            this.atNanos = atNanos;
        }
    }

    private static final int PURGE_THRESHOLD = 256;

    private final Thread thread = Thread.currentThread();
    private volatile @Nullable IllegalStateException foreignThreadError;
    private final SplittableRandom random;
    private final Trace trace;
    private final List<Task> ready = new ArrayList<>();
    private final PriorityQueue<Task> scheduled = new PriorityQueue<>(
            (a, b) -> a.atNanos != b.atNanos ? Long.compare(a.atNanos, b.atNanos) : Long.compare(a.order, b.order));
    private final IdentityHashMap<Object, Long> busyUntil = new IdentityHashMap<>();
    private long nowNanos;
    private long spentNanos;
    private long added;
    private long steps;
    private int cancelled;
    private long schedulingDelayNanos;

    /** Creates an empty queue at time 0, which only the calling thread may use. */
    public RunQueue(SplittableRandom random, Trace trace) {
        this.random = random;
        this.trace = trace;
    }

    /** Lets submitted tasks start up to {@code nanos} late, as on a busy host. */
    public void setMaxSchedulingDelay(long nanos) {
        schedulingDelayNanos = nanos;
    }

    /** The virtual time of the running task, in nanoseconds since the beginning. */
    public long now() {
        return nowNanos + spentNanos;
    }

    /** The time at which the running task began. */
    public long stepNanos() {
        return nowNanos;
    }

    /** The number of tasks that have run. */
    public long steps() {
        return steps;
    }

    /** The trace to which every step is added. */
    public Trace trace() {
        return trace;
    }

    /** Blocks the running task for this virtual time, for example on a disk. */
    public void spend(long nanos) {
        spentNanos += nanos;
    }

    /** Runs the task as soon as the process has a thread for it. */
    void submit(VirtualProcess process, Object lane, String label, Runnable run) {
        long delayNanos =
                schedulingDelayNanos == 0 || random.nextInt(4) != 0 ? 0 : random.nextLong(schedulingDelayNanos);
        add(new Task(process, lane, label, run, now() + delayNanos));
    }

    /**
     * Runs the task immediately if the running task has not blocked. Otherwise runs it when the blocking ends, before
     * all other tasks of that instant, and in call order.
     */
    void afterBlocking(VirtualProcess process, Runnable run) {
        if (spentNanos == 0) {
            run.run();
            return;
        }
        var task = new Task(process, run, "waited", run, now());
        task.runsFirst = true;
        add(task);
    }

    /** Runs the task after that virtual time; returns an action that cancels it. */
    Runnable after(VirtualProcess process, long delayNanos, String label, Runnable run) {
        var task = new Task(process, run, label, run, now() + Math.max(0, delayNanos));
        add(task);
        return () -> cancel(task);
    }

    private void cancel(Task task) {
        task.run = null;
        if (++cancelled > PURGE_THRESHOLD && cancelled > scheduled.size() / 2) {
            scheduled.removeIf(t -> t.run == null);
            cancelled = 0;
        }
    }

    private void add(Task task) {
        if (Thread.currentThread() != thread) {
            foreignThreadError =
                    new IllegalStateException("task submitted from another thread: " + Thread.currentThread());
            throw foreignThreadError;
        }
        task.order = added++;
        if (task.atNanos <= nowNanos) ready.add(task);
        else scheduled.add(task);
    }

    /** Runs one task; returns false if none is due by {@code untilNanos}. */
    public boolean step(long untilNanos) {
        while (true) {
            if (ready.isEmpty()) {
                if (!advanceTime(untilNanos)) return false;
                continue;
            }
            var task = pickRandom();
            if (task.run == null || !task.process.isAlive()) continue;
            if (task.process.mustPark(task.label)) {
                task.process.park(() -> add(task));
                continue;
            }
            long cpuWaitNanos = task.process.cpuWaitNanos();
            if (cpuWaitNanos > 0) {
                task.atNanos = nowNanos + cpuWaitNanos;
                add(task);
                continue;
            }
            var busy = busyUntil.isEmpty() ? null : busyUntil.get(task.lane);
            if (busy != null) {
                if (busy > nowNanos) {
                    task.atNanos = busy;
                    add(task);
                    continue;
                }
                busyUntil.remove(task.lane);
            }
            run(task, task.run);
            return true;
        }
    }

    private Task pickRandom() {
        int last = ready.size() - 1;
        int at = last == 0 ? 0 : random.nextInt(last + 1);
        var picked = ready.get(at);
        ready.set(at, ready.get(last));
        ready.remove(last);
        return picked;
    }

    private boolean advanceTime(long untilNanos) {
        var error = foreignThreadError;
        if (error != null) throw error;
        var next = scheduled.peek();
        if (next == null || next.atNanos > untilNanos) {
            nowNanos = Math.max(nowNanos, untilNanos);
            return false;
        }
        nowNanos = next.atNanos;
        while (next != null && next.atNanos <= nowNanos) {
            scheduled.remove();
            if (!next.runsFirst) ready.add(next);
            else if (next.run != null && next.process.isAlive()) next.run.run();
            next = scheduled.peek();
        }
        return true;
    }

    private void run(Task task, Runnable run) {
        steps++;
        trace.step(nowNanos, task.process.name(), task.label);
        try {
            run.run();
        } finally {
            if (spentNanos > 0) {
                busyUntil.put(task.lane, nowNanos + spentNanos);
                spentNanos = 0;
            }
        }
    }
}
