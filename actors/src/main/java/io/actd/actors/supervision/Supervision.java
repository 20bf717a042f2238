package io.actd.actors.supervision;

import io.actd.persistence.environment.Failpoints;
import java.time.Duration;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The supervision strategies of a member's actors. An actor may survive an exception, but an invariant violation or any
 * other {@link Error} always stops it. The guardian watches its children, so a stopped actor stops the member and the
 * process exits.
 *
 * <p>If failpoints are armed when an actor starts, it hits the failpoint {@code actor-NAME} after each message.
 */
public final class Supervision {
    private static final Pattern NUMERIC_SUFFIX = Pattern.compile("-\\d+$");

    private static final SupervisorStrategy RESTART = SupervisorStrategy.restartWithBackoff(
                    Duration.ofMillis(10), Duration.ofSeconds(1), 0)
            .withMaxRestarts(8)
            .withResetBackoffAfter(Duration.ofSeconds(10))
            .withStashCapacity(
                    Integer.MAX_VALUE); // the stash takes the place of the mailbox, and must not drop messages

    private Supervision() {}

    /** Stops the actor on any exception. For actors that write to disk or hold state that cannot be rebuilt. */
    public static <T> Behavior<T> stopOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return failpoints.isArmed()
                ? Behaviors.intercept(() -> new FailpointInterceptor<T>(failpoints), behavior)
                : behavior;
    }

    /**
     * Restarts the actor after an exception, with a backoff that doubles from 10 ms. The ninth failure stops it, unless it has run for ten
     * seconds in between. For actors that can rebuild their state from the applied state.
     */
    public static <T> Behavior<T> restartOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return supervise(behavior, failpoints, RESTART);
    }

    /** Drops the failed message and continues. For actors whose messages are resent or superseded by newer ones. */
    public static <T> Behavior<T> resumeOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return supervise(behavior, failpoints, SupervisorStrategy.resume());
    }

    /** Applies the strategy after any exception. */
    public static <T> Behavior<T> supervise(Behavior<T> behavior, Failpoints failpoints, SupervisorStrategy strategy) {
        return Behaviors.supervise(stopOnFailure(behavior, failpoints)).onFailure(Exception.class, strategy);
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
