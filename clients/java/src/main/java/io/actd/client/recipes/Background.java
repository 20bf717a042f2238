package io.actd.client.recipes;

import io.actd.client.internal.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;

/** Runs each wait of the recipes on a thread of its own, which is virtual from Java 21 on. */
final class Background {
    /** A wait that cleans up after itself when it is interrupted. */
    interface Wait<T> {
        T call() throws InterruptedException;
    }

    private Background() {}

    /**
     * Starts a wait. If the caller cancels or completes the future first, the wait is interrupted.
     *
     * @param discard releases a result that the future no longer accepts
     */
    static <T> CompletableFuture<T> start(Wait<T> wait, Consumer<T> discard) {
        var future = new CompletableFuture<T>();
        // Another thread completes the future, so that the interrupt cannot hit its dependent stages or the release.
        var task = new FutureTask<Void>(() -> {
            try {
                T result = wait.call();
                Threads.execute(() -> {
                    if (!future.complete(result)) discard.accept(result);
                });
            } catch (InterruptedException | RuntimeException | Error e) {
                Threads.execute(() -> future.completeExceptionally(e));
            }
            return null;
        });
        future.whenComplete((result, failure) -> task.cancel(true));
        Threads.start("actd-wait", task);
        return future;
    }

    /** Starts work that cannot be cancelled. */
    static CompletionStage<Void> run(Runnable work) {
        return CompletableFuture.runAsync(work, Threads::execute).minimalCompletionStage();
    }
}
