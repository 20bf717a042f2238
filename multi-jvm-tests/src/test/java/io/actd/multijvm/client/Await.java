package io.actd.multijvm.client;

import io.actd.testkit.Polling;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls for a condition. On a timeout, the failure names the condition. */
public final class Await {
    private static final Set<Status.Code> RETRYABLE_CODES =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

    private Await() {}

    /** Returns once the condition holds; throws an {@link AssertionError} naming it after the timeout. */
    public static void until(String what, Duration timeout, BooleanSupplier condition) {
        value(what, timeout, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty());
    }

    /** Returns the first value the supplier gives. */
    public static <T> T value(String what, Duration timeout, Supplier<Optional<T>> value) {
        return Polling.await(what, timeout, value);
    }

    /** Like {@link #value}, but polls only ten times a second, for conditions that are expensive to check. */
    public static <T> T pollSlowly(String what, Duration timeout, Supplier<Optional<T>> value) {
        return Polling.await(what, timeout, Duration.ofMillis(100), value);
    }

    /**
     * Returns the response of the call. Retries while the server is unavailable, overloaded or too slow, as during an
     * election. Throws any other error.
     */
    public static <T> T retry(String what, Duration timeout, Supplier<T> call) {
        return pollSlowly(what, timeout, () -> {
            try {
                return Optional.of(call.get());
            } catch (StatusRuntimeException e) {
                boolean busy =
                        "etcdserver: too many requests".equals(e.getStatus().getDescription()); // code UNKNOWN
                if (!busy && !RETRYABLE_CODES.contains(e.getStatus().getCode())) {
                    throw e;
                }
                return Optional.empty();
            }
        });
    }
}
