package io.actd.requests.scheduler;

import java.time.Duration;

/** A task was not run, because its turn would have come too late. Has no stack trace. */
public final class OverloadException extends RuntimeException {
    private static final long MIN_RETRY_NANOS = Duration.ofMillis(50).toNanos();
    private static final long MAX_RETRY_NANOS = Duration.ofSeconds(2).toNanos();

    private final Duration retryAfter;

    /**
     * Creates an exception whose retry hint is half of the wait, but between 50 ms and 2 s. It is rounded down to 50
     * ms, so that HTTP/2 can compress the responses to a flood.
     *
     * @param waitNanos how long the task has waited, or would have to
     */
    public OverloadException(long waitNanos) {
        super(null, null, false, false);
        long nanos = Math.clamp(waitNanos / 2, MIN_RETRY_NANOS, MAX_RETRY_NANOS);
        this.retryAfter = Duration.ofNanos(nanos - nanos % MIN_RETRY_NANOS);
    }

    /** Returns how long the client should wait before it sends the request again. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
