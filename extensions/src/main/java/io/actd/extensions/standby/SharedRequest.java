package io.actd.extensions.standby;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A read of which one is in flight at a time. Each caller gets the result of one that has begun after its call, and
 * shares it with all who have arrived during the previous one. Thread-safe.
 */
final class SharedRequest<T> {
    private final Supplier<CompletionStage<T>> request;

    // Guarded by this.
    private boolean isInFlight;
    private @Nullable CompletableFuture<T> next;

    SharedRequest(Supplier<CompletionStage<T>> request) {
        this.request = request;
    }

    CompletionStage<T> get() {
        CompletableFuture<T> result;
        synchronized (this) {
            if (next == null) next = new CompletableFuture<>();
            result = next;
            if (isInFlight) return result;
            isInFlight = true;
        }
        sendNext();
        return result;
    }

    private void sendNext() {
        CompletableFuture<T> result;
        synchronized (this) {
            result = next;
            next = null;
            isInFlight = result != null;
        }
        if (result == null) return;
        Stages.start(request).whenComplete((value, failure) -> {
            sendNext();
            if (failure == null) result.complete(value);
            else result.completeExceptionally(failure);
        });
    }
}
