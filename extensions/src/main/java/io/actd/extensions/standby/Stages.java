package io.actd.extensions.standby;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Helpers for completion stages. */
final class Stages {
    private Stages() {}

    static <T> CompletionStage<T> of(T value) {
        return CompletableFuture.completedFuture(value);
    }

    static CompletionStage<Void> done() {
        return CompletableFuture.completedFuture(null);
    }

    /** Runs a step at once, and turns its exception into a failed stage. */
    static <T> CompletionStage<T> start(Supplier<? extends CompletionStage<T>> step) {
        return done().thenCompose(done -> step.get());
    }

    /** Returns the results of all stages, in order. */
    static <T> CompletionStage<List<T>> all(List<CompletionStage<T>> stages) {
        var futures = stages.stream().map(CompletionStage::toCompletableFuture).toList();
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
    }

    /** Continues with {@code recovery} if the stage fails with an exception of this type. */
    static <T, E extends Throwable> CompletionStage<T> recover(
            CompletionStage<T> stage, Class<E> type, Function<E, CompletionStage<T>> recovery) {
        return stage.exceptionallyCompose(failure -> type.isInstance(cause(failure))
                ? recovery.apply(type.cast(cause(failure)))
                : CompletableFuture.failedFuture(failure));
    }

    /** Returns the exception that a stage has wrapped. */
    static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null
                ? cause(failure.getCause())
                : failure;
    }
}
