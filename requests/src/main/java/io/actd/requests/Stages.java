package io.actd.requests;

import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Helps with the stages whose failure is ordinary, such as a read of a stream that its client cancels. */
public final class Stages {
    private Stages() {}

    /**
     * Passes the value or the failure of a stage to the action. Unlike {@code whenComplete}, this does not wrap the
     * failure in a new exception, whose stack trace would cost more than most calls.
     */
    public static <T> void onOutcome(CompletionStage<T> stage, BiConsumer<T, @Nullable Throwable> action) {
        stage.handle((value, failure) -> {
            action.accept(value, failure);
            return null;
        });
    }
}
