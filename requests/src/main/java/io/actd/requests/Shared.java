package io.actd.requests;

import java.util.function.Function;

/** An object that all calls of one member share, created on first use like a Pekko extension. Keep it in a constant. */
public record Shared<T>(Function<RequestProcessor, T> factory) {
    /** Returns the instance of the member that serves the call. */
    @SuppressWarnings("unchecked") // each key maps to the result of its own factory
    public T get(Call call) {
        return (T) call.processor().shared(this);
    }
}
