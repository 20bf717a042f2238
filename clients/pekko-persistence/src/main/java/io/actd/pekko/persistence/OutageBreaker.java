package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.StoreUnavailableException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.event.Logging;
import org.apache.pekko.pattern.CircuitBreaker;
import org.apache.pekko.pattern.CircuitBreakerOpenException;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.FutureConverters;

/**
 * The circuit breaker of a plugin, which opens only if the store does not respond. Thread-safe.
 *
 * <p>Pekko's own breaker counts every failure, so a few entities whose writes are refused would stop all others. It
 * does not count rejections, but a classic actor continues after one, and its later events would overtake the refused
 * ones. A refusal therefore remains a failure, after which an actor writes nothing more, and {@code reference.conf}
 * keeps Pekko's breaker closed.
 */
final class OutageBreaker {
    private static final String MAX_FAILURES = "circuit-breaker.max-failures";
    private static final int NEVER = Integer.MAX_VALUE;

    /** The client retries these refusals until its timeout, and then gives the last one as the reason. */
    private static final Pattern PUSHBACK = Pattern.compile("actd: rate limit exceeded|etcdserver: too many requests");

    private final CircuitBreaker breaker;

    /** All writes of a {@link GroupCommit} fail with the same exception, which is one failure of the store. */
    private final AtomicReference<@Nullable Throwable> lastCounted = new AtomicReference<>();

    /**
     * @param config the block of the plugin
     * @param fallback the path of Pekko's defaults for this kind of plugin
     */
    OutageBreaker(ActorSystem system, String pluginId, Config config, String fallback) {
        int maxFailures = config.getInt(MAX_FAILURES);
        if (maxFailures == NEVER) {
            maxFailures = system.settings().config().getConfig(fallback).getInt(MAX_FAILURES);
        } else {
            Logging.getLogger(system, OutageBreaker.class)
                    .warning(
                            "refused writes of a few entities can stop all others: set {} to {}, and the limit in {}",
                            pluginId + "." + MAX_FAILURES,
                            NEVER,
                            fallback + "." + MAX_FAILURES);
        }
        var noCallTimeout = Duration.ZERO; // Pekko's breaker still enforces it
        this.breaker = CircuitBreaker.create(
                system.scheduler(), maxFailures, noCallTimeout, config.getDuration("circuit-breaker.reset-timeout"));
    }

    /**
     * Runs one call of the plugin.
     *
     * @throws CircuitBreakerOpenException while the breaker is open, as the cause with which Pekko fails the call
     */
    <T extends @Nullable Object> Future<T> call(Supplier<CompletionStage<T>> call) {
        if (breaker.isOpen()) {
            throw new CircuitBreakerOpenException(
                    FiniteDuration.Zero(), "the circuit breaker is open, because the store has not responded");
        }
        return FutureConverters.asScala(call.get().whenComplete((result, failure) -> record(failure)));
    }

    @SuppressWarnings("ReferenceEquality")
    private void record(@Nullable Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause == null) breaker.succeed();
        else if (isOutage(cause) && lastCounted.getAndSet(cause) != cause) breaker.fail();
    }

    private static boolean isOutage(Throwable failure) {
        return failure instanceof OutcomeUnknownException
                || (failure instanceof StoreUnavailableException
                        && !PUSHBACK.matcher(String.valueOf(failure.getMessage()))
                                .find());
    }
}
