package io.actd.requests;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Chains asynchronous steps, most of which have nothing to wait for. */
final class Stages {
    /** A step that did not wait. */
    static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    private Stages() {}

    /** Like {@code thenCompose}. After {@link #DONE} a rejection is thrown directly, which saves an overloaded member a stack trace. */
    static <T> CompletableFuture<T> after(CompletableFuture<?> step, Supplier<CompletableFuture<T>> next) {
        return step == DONE ? next.get() : step.thenCompose(done -> next.get());
    }

    /** Runs the step on an executor. */
    static <T> CompletableFuture<T> on(Executor executor, Supplier<CompletableFuture<T>> step) {
        return DONE.thenComposeAsync(done -> step.get(), executor);
    }
}
