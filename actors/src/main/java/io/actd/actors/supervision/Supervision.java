package io.actd.actors.supervision;

import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.ExtensionApi;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The supervision strategies of a member's actors. An actor may survive an exception, but an invariant violation or any
 * other {@link Error} always stops it. The guardian watches its children, so a stopped actor stops the member.
 *
 * <p>If failpoints are armed when an actor starts, it hits the failpoint {@code actor-NAME} after each message.
 */
@ExtensionApi
public final class Supervision {
    private static final Pattern NUMERIC_SUFFIX = Pattern.compile("-\\d+$");

    private Supervision() {}

    /** Stops the actor on any exception. Use it for actors that write to disk or hold state that cannot be rebuilt. */
    public static <T> Behavior<T> stopOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return failpoints.isArmed()
                ? Behaviors.intercept(() -> new FailpointInterceptor<T>(failpoints), behavior)
                : behavior;
    }

    /**
     * Restarts the actor after an exception, as {@code actd.supervision.restart} says. Use it for actors that clients
     * wait for.
     */
    public static <T> Behavior<T> restartOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return restart(behavior, failpoints, "restart");
    }

    /**
     * Restarts the actor after an exception, as {@code actd.supervision.slow-restart} says. Use it for actors that work
     * in the background.
     */
    public static <T> Behavior<T> restartSlowly(Behavior<T> behavior, Failpoints failpoints) {
        return restart(behavior, failpoints, "slow-restart");
    }

    private static <T> Behavior<T> restart(Behavior<T> behavior, Failpoints failpoints, String strategy) {
        return Behaviors.setup(context -> Behaviors.supervise(stopOnFailure(behavior, failpoints))
                .onFailure(Exception.class, strategy(context.getSystem(), strategy)));
    }

    /**
     * Returns the strategy with this name below {@code actd.supervision} in the configuration.
     *
     * @throws com.typesafe.config.ConfigException if the strategy is missing or malformed
     */
    public static SupervisorStrategy strategy(ActorSystem<?> system, String name) {
        var config = system.settings().config().getConfig("actd.supervision." + name);
        // The stash takes the place of the mailbox, and must not drop messages.
        return SupervisorStrategy.restartWithBackoff(
                        config.getDuration("min-backoff"), config.getDuration("max-backoff"), 0)
                .withMaxRestarts(config.getInt("max-restarts"))
                .withResetBackoffAfter(config.getDuration("reset-after"))
                .withStashCapacity(Integer.MAX_VALUE);
    }

    private static final class FailpointInterceptor<T> extends BehaviorInterceptor<T, T> {
        private final Failpoints failpoints;

        @SuppressWarnings("unchecked") // the class only selects the messages to intercept: all of them
        private FailpointInterceptor(Failpoints failpoints) {
            super((Class<T>) Object.class);
            this.failpoints = failpoints;
        }

        @Override
        public Behavior<T> aroundReceive(TypedActorContext<T> context, T message, ReceiveTarget<T> target) {
            var next = target.apply(context, message);
            var name = context.asJava().getSelf().path().name();
            failpoints.hit("actor-" + NUMERIC_SUFFIX.matcher(name).replaceFirst(""));
            return next;
        }
    }
}
