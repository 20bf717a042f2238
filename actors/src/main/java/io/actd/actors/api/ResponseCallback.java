package io.actd.actors.api;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.statemachine.range.DeferredResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Receives the outcome of a request. Called once, on any thread; must neither block nor throw. */
@FunctionalInterface
public interface ResponseCallback {
    /** Receives the response or the error. It may run before the method that took this callback has returned. */
    void complete(Outcome outcome);

    /**
     * Makes a request with a new callback, and returns its response. The future fails with {@link RequestException}.
     */
    static <R extends Message> CompletableFuture<R> ask(Consumer<ResponseCallback> request, Class<R> responseType) {
        return ask(request, responseType, () -> false);
    }

    /** Like {@link #ask(Consumer, Class)}, for a request that may be {@linkplain #isAbandoned abandoned}. */
    static <R extends Message> CompletableFuture<R> ask(
            Consumer<ResponseCallback> request, Class<R> responseType, BooleanSupplier abandoned) {
        var response = new CompletableFuture<R>();
        request.accept(of(abandoned, outcome -> {
            switch (outcome) {
                case Outcome.Success(var message) -> response.complete(responseType.cast(message));
                case Outcome.Failure(var error, var detail) ->
                    response.completeExceptionally(new RequestException(error, detail));
            }
        }));
        return response;
    }

    /**
     * Returns whether nobody waits for the outcome any more. The command is then neither appended nor sent to a leader,
     * because its client may have written something newer. It fails with {@code CANCELED} if it is certainly in no log.
     */
    default boolean isAbandoned() {
        return false;
    }

    /** Returns a callback that passes its outcome to {@code onOutcome}, and is abandoned when the supplier says so. */
    static ResponseCallback of(BooleanSupplier abandoned, Consumer<Outcome> onOutcome) {
        return new ResponseCallback() {
            @Override
            public void complete(Outcome outcome) {
                onOutcome.accept(outcome);
            }

            @Override
            public boolean isAbandoned() {
                return abandoned.getAsBoolean();
            }
        };
    }

    /**
     * Reports the nanoseconds that the applier spent on the command. It precedes the outcome if this member has applied
     * the command.
     */
    default void onApplied(long applyNanos) {}

    /**
     * Takes a response whose key-values have yet to be read from the store, in place of {@link #complete}. Runs on the
     * applier's thread directly after the command. By default, reads a small response immediately and drops a large
     * one.
     *
     * @return the action that completes the request, which the applier runs after it has published the command's events
     */
    default Runnable prepare(DeferredResponse response) {
        var outcome =
                response.isSmall() ? Outcome.success(response.readAll()) : Outcome.failure(EtcdError.RESPONSE_DROPPED);
        return () -> complete(outcome);
    }
}
