package io.actd.pekko.persistence;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Runs the operations of each id one after the other, in the order of the calls. */
final class PerIdSequencer {
    private final ConcurrentHashMap<String, CompletableFuture<?>> last = new ConcurrentHashMap<>();

    <T> CompletionStage<T> then(String id, Supplier<CompletionStage<T>> work) {
        var done = new CompletableFuture<T>();
        var before = last.put(id, done);
        var start = before == null ? CompletableFuture.completedFuture(null) : before;
        start.handle((value, failure) -> null).thenCompose(ready -> work.get()).whenComplete((value, failure) -> {
            last.remove(id, done);
            if (failure == null) done.complete(value);
            else done.completeExceptionally(failure);
        });
        return done;
    }
}
