package io.actd.pekko;

import io.actd.client.CallInterceptor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.jspecify.annotations.Nullable;

/**
 * Configures the clients of an actor system from code. It is immutable.
 *
 * <pre>{@code
 * var setup = ActdSetup.create().withCallTimeout(Duration.ofSeconds(8)).withInterceptor(metrics);
 * ActorSystem.create(guardian, "orders", ActorSystemSetup.create(setup));
 * }</pre>
 */
public final class ActdSetup extends Setup {
    private final @Nullable Duration callTimeout;
    private final List<CallInterceptor> interceptors;

    private ActdSetup(@Nullable Duration callTimeout, List<CallInterceptor> interceptors) {
        this.callTimeout = callTimeout;
        this.interceptors = List.copyOf(interceptors);
    }

    /** A setup that changes nothing. */
    public static ActdSetup create() {
        return new ActdSetup(null, List.of());
    }

    static ActdSetup of(ActorSystem system) {
        return system.settings().setup().get(ActdSetup.class).orElseGet(ActdSetup::create);
    }

    /**
     * Returns a copy that replaces {@code actd.call-timeout}.
     *
     * @throws IllegalArgumentException if the timeout is less than a millisecond
     */
    public ActdSetup withCallTimeout(Duration timeout) {
        if (timeout.toMillis() < 1) throw new IllegalArgumentException("the timeout must be at least 1 ms: " + timeout);
        return new ActdSetup(timeout, interceptors);
    }

    /** Returns a copy with one more interceptor. It sees the calls to all stores, after those of the configuration. */
    public ActdSetup withInterceptor(CallInterceptor interceptor) {
        var all = Stream.concat(interceptors.stream(), Stream.of(interceptor)).toList();
        return new ActdSetup(callTimeout, all);
    }

    Optional<Duration> callTimeout() {
        return Optional.ofNullable(callTimeout);
    }

    List<CallInterceptor> interceptors() {
        return interceptors;
    }
}
