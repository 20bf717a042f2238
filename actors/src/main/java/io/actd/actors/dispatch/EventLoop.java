package io.actd.actors.dispatch;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;

/**
 * A thread that serves sockets. Its tasks must be short, and must not block. Thread-safe.
 *
 * @param queue runs each task that it accepts after the current one, and rejects tasks once the loop has stopped
 * @param isCurrent returns whether the calling thread is the loop
 */
public record EventLoop(Executor queue, BooleanSupplier isCurrent) {
    /** Queues the task. Returns false if the loop has stopped. */
    public boolean offer(Runnable task) {
        try {
            queue.execute(task);
            return true;
        } catch (RejectedExecutionException stopped) {
            return false;
        }
    }

    /** Runs the task at once if this thread is the loop or the loop has stopped, and queues it otherwise. */
    public void run(Runnable task) {
        if (isCurrent.getAsBoolean() || !offer(task)) task.run();
    }
}
