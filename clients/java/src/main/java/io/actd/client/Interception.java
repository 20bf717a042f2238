package io.actd.client;

import io.grpc.Metadata;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs the {@link CallInterceptor}s for one call, and keeps the headers that they add. */
final class Interception {
    private static final System.Logger LOG = System.getLogger("io.actd.client");

    private final Metadata headers = new Metadata();

    Interception(String method, List<CallInterceptor> interceptors, CompletableFuture<?> call) {
        for (var interceptor : interceptors) {
            logFailure(() -> {
                var listener = interceptor.onStart(method, (name, value) -> headers.put(Call.header(name), value));
                long startNanos = System.nanoTime();
                call.whenComplete((result, failure) -> logFailure(
                        () -> listener.onComplete(status(failure), Duration.ofNanos(System.nanoTime() - startNanos))));
            });
        }
    }

    private static void logFailure(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "an interceptor failed", e);
        }
    }

    private static String status(@Nullable Throwable failure) {
        if (failure == null) return "OK";
        return failure instanceof StoreException known ? known.status() : "CANCELLED";
    }

    void addHeadersTo(Metadata request) {
        request.merge(headers);
    }
}
