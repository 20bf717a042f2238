package io.actd.actors.supervision;

import java.util.function.BiFunction;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/** The behavior of an actor that has timers. */
public abstract class AbstractTimerBehavior<T> extends AbstractMatchingBehavior<T> {
    protected final TimerScheduler<T> timers;

    protected AbstractTimerBehavior(ActorContext<T> context, TimerScheduler<T> timers) {
        super(context);
        this.timers = timers;
    }

    /** Returns a behavior that calls the factory each time the actor starts or restarts. */
    protected static <T> Behavior<T> setup(BiFunction<ActorContext<T>, TimerScheduler<T>, Behavior<T>> factory) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> factory.apply(context, timers)));
    }
}
