package io.actd.client;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Runs callbacks, such as those of one watch or session, in order and one at a time, without holding a lock. */
final class SerialExecutor {
    private record Task(Runnable work, long bytes) {}

    private static final System.Logger LOG = System.getLogger("io.actd.client");

    private final Executor executor;
    private final Runnable onEmpty;
    private final Queue<Task> queue = new ArrayDeque<>();
    private boolean running;
    private long bytes;
    /** What the next callback waits for. Only the thread that runs the callbacks uses it. */
    private CompletableFuture<?> ready = CompletableFuture.completedFuture(null);

    /** @param onEmpty runs whenever the queue has been drained */
    SerialExecutor(Executor executor, Runnable onEmpty) {
        this.executor = executor;
        this.onEmpty = onEmpty;
    }

    /** Queues a callback and returns the total size in bytes of all queued callbacks, including this one. */
    long add(long sizeBytes, Runnable work) {
        long queuedBytes;
        synchronized (this) {
            queue.add(new Task(work, sizeBytes));
            bytes += sizeBytes;
            queuedBytes = bytes;
            if (running) return queuedBytes;
            running = true;
        }
        executor.execute(this::run);
        return queuedBytes;
    }

    /** Called by a callback, to delay the next one until the stage completes. No thread waits. */
    void suspendUntil(CompletionStage<?> stage) {
        ready = stage.toCompletableFuture();
    }

    private void run() {
        while (true) {
            if (!ready.isDone()) {
                ready.whenCompleteAsync((result, failure) -> run(), executor);
                return;
            }
            Task task;
            synchronized (this) {
                task = queue.poll();
                if (task == null) {
                    running = false;
                    break;
                }
            }
            try {
                task.work.run();
            } catch (RuntimeException | Error e) {
                LOG.log(Level.WARNING, "a callback failed", e);
            }
            synchronized (this) {
                bytes -= task.bytes;
            }
        }
        onEmpty.run();
    }
}
