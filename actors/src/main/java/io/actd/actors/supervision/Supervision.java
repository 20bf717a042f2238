package io.actd.actors.supervision;

import io.actd.persistence.environment.Failpoints;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Decides what happens when an actor throws. An actor may survive an exception. A broken invariant or any other error
 * always ends it, and no actor of a member ends alone: its guardian watches it and stops, and the process ends.
 *
 * <p>If failpoints are armed when an actor starts, it hits the failpoint {@code actor-NAME} after each message.
 */
public final class Supervision {
    private static final Pattern NUMERIC_SUFFIX = Pattern.compile("-\\d+$");

    private Supervision() {}

    /** For an actor that writes to a disk or holds state found nowhere else: any exception ends it. */
    public static <T> Behavior<T> stopOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return failpoints.isArmed()
                ? Behaviors.intercept(() -> new FailpointInterceptor<T>(failpoints), behavior)
                : behavior;
    }

    /** For an actor that can rebuild its state from the applied state: it restarts after an exception. */
    public static <T> Behavior<T> restartOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return supervise(behavior, failpoints, SupervisorStrategy.restart());
    }

    /** For an actor whose messages are repeated or followed by newer ones: it drops the message at hand and goes on. */
    public static <T> Behavior<T> resumeOnFailure(Behavior<T> behavior, Failpoints failpoints) {
        return supervise(behavior, failpoints, SupervisorStrategy.resume());
    }

    /** Applies the strategy after any exception. */
    public static <T> Behavior<T> supervise(Behavior<T> behavior, Failpoints failpoints, SupervisorStrategy strategy) {
        return Behaviors.supervise(stopOnFailure(behavior, failpoints)).onFailure(Exception.class, strategy);
    }

    private static final class FailpointInterceptor<T> extends BehaviorInterceptor<T, T> {
        private final Failpoints failpoints;

        @SuppressWarnings("unchecked") // it only decides which messages come here: all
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
