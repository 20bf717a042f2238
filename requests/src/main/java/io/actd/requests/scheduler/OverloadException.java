package io.actd.requests.scheduler;

import java.io.Serial;
import java.time.Duration;

/** A task was not run, because its turn would have come too late. Has no stack trace. */
public final class OverloadException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final Duration retryAfter;

    OverloadException(Duration retryAfter) {
        super(null, null, false, false);
        this.retryAfter = retryAfter;
    }

    /** Returns how long the client should wait before it sends the request again. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
