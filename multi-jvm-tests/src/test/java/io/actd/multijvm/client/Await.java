package io.actd.multijvm.client;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.testkit.Polling;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Polls for a condition. If the condition never holds, the failure names it. */
public final class Await {
    /**
     * The time after which a test counts as hanging. It is so long that a slow machine does not reach it. While you
     * debug a test, shorten it with {@code -Dactd.timeout=SECONDS}.
     */
    public static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("actd.timeout", 180));

    private static final Set<Status.Code> RETRYABLE_CODES =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

    private Await() {}

    /** Returns once the condition holds. */
    public static void until(String what, BooleanSupplier condition) {
        value(what, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty());
    }

    /** Returns the first value that the supplier gives. */
    public static <T> T value(String what, Supplier<Optional<T>> value) {
        return Polling.await(what, TIMEOUT, value);
    }

    /** Like {@link #value}, but polls only ten times a second, for conditions that are expensive to check. */
    public static <T> T pollSlowly(String what, Supplier<Optional<T>> value) {
        return Polling.await(what, TIMEOUT, Duration.ofMillis(100), value);
    }

    /** Returns once a counter has reached the target. That may take any time, as long as the counter keeps growing. */
    public static void count(String what, long target, LongSupplier counter) {
        for (long seen = counter.getAsLong(); seen < target; seen = counter.getAsLong()) {
            long before = seen;
            until(target + " " + what + ", after " + before, () -> counter.getAsLong() > before);
        }
    }

    /** Lets this time pass. It is for faults that must last for a while, and not for waiting on a result. */
    public static void elapse(Duration time) {
        Uninterruptibles.sleepUninterruptibly(time);
    }

    /**
     * Returns the response of the call. Retries while the server is unavailable, overloaded or too slow, as during an
     * election. Throws any other error.
     */
    public static <T> T retry(String what, Supplier<T> call) {
        return pollSlowly(what, () -> {
            try {
                return Optional.of(call.get());
            } catch (StatusRuntimeException e) {
                boolean busy =
                        "etcdserver: too many requests".equals(e.getStatus().getDescription()); // code UNKNOWN
                if (!busy && !RETRYABLE_CODES.contains(e.getStatus().getCode())) throw e;
                return Optional.empty();
            }
        });
    }
}
