package io.actd.pekko.persistence;

import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/** An actor of a projection. Pekko starts a projection without a parent actor, so its owner must stop it. */
record SystemActor<T>(ActorSystem<?> system, ActorRef<T> ref) {
    private static final AtomicLong COUNT = new AtomicLong();

    static <T> SystemActor<T> spawn(ActorSystem<?> system, String namePrefix, Behavior<T> behavior) {
        var name = namePrefix + "-" + COUNT.incrementAndGet();
        return new SystemActor<>(system, system.systemActorOf(behavior, name, Props.empty()));
    }

    void stop() {
        system.classicSystem().stop(Adapter.toClassic(ref));
    }
}
