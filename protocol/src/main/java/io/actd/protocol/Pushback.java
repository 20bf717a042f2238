package io.actd.protocol;

import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * A server's rejection of a call that it has not executed, and that the client should send again later (gRFC A6,
 * "Pushback").
 *
 * @param millis the time that the server asks the client to wait; 0 if it gave no hint
 */
public record Pushback(int millis) {
    /** The trailer with the hint, a decimal number of milliseconds. */
    public static final String TRAILER = "grpc-retry-pushback-ms";

    private static final Metadata.Key<String> KEY = Metadata.Key.of(TRAILER, Metadata.ASCII_STRING_MARSHALLER);
    private static final long INITIAL_BACKOFF_NANOS = Duration.ofMillis(20).toNanos();
    private static final int MAX_BACKOFF_SHIFT = 6;

    /** A write that is sent just before its deadline would end with an unknown outcome instead of a rejection. */
    private static final long MIN_ATTEMPT_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * Returns the pushback of {@code too many requests}, or of any error with a hint. A negative or malformed hint
     * forbids a retry.
     */
    public static Optional<Pushback> of(Status status, Metadata trailers) {
        var hint = trailers.get(KEY);
        if (hint == null && EtcdError.TOO_MANY_REQUESTS.text().equals(status.getDescription())) hint = "0";
        if (status.isOk() || hint == null || !hint.matches("[0-9]{1,9}")) return Optional.empty();
        return Optional.of(new Pushback(Integer.parseInt(hint)));
    }

    /**
     * Returns the time to wait: the hint, but at least 20 ms, plus a random time whose range doubles with each retry.
     *
     * @param retries the earlier retries of the call
     * @param remainingNanos the time until the call's deadline
     * @return empty if the wait would leave no time for another attempt
     */
    public OptionalLong delayNanos(int retries, long remainingNanos, RandomGenerator random) {
        long least = Math.max(INITIAL_BACKOFF_NANOS, TimeUnit.MILLISECONDS.toNanos(millis));
        long spare = remainingNanos - MIN_ATTEMPT_NANOS - least;
        if (spare <= 0) return OptionalLong.empty();
        long jitter = Math.max(least / 2, INITIAL_BACKOFF_NANOS << Math.min(retries, MAX_BACKOFF_SHIFT));
        return OptionalLong.of(least + random.nextLong(Math.min(jitter, spare)));
    }
}
