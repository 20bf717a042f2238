package io.actd.pekko;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Connects a producer of messages to one incarnation of an actor. The producer learns when the actor has processed a
 * message, and when the incarnation has ended. Messages that are still in the mailbox after a restart are dropped.
 *
 * @param <T> the actor's message type
 */
final class Subscription<T> {
    private record Envelope(Subscription<?> sender, Supplier<?> message, CompletableFuture<Boolean> processed)
            implements NoSerializationVerificationNeeded {}

    private final ActorRef<Object> actor;
    private final ActorSystem<Void> system;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private Subscription(ActorRef<Object> actor, ActorSystem<Void> system) {
        this.actor = actor;
        this.system = system;
    }

    /** Wraps the behavior. Whenever it has started, {@code producer} gets a new subscription; it must not block. */
    @SuppressWarnings(
            "unchecked") // envelopes are not part of the actor's protocol, and all other messages pass through
    static <T> Behavior<T> around(Behavior<T> behavior, Consumer<Subscription<T>> producer) {
        return (Behavior<T>) Behaviors.<Object>setup(context -> {
            var subscription = new Subscription<T>(context.getSelf(), context.getSystem());
            return Behaviors.intercept(() -> subscription.new Interceptor(producer), (Behavior<Object>) behavior);
        });
    }

    ActorSystem<Void> system() {
        return system;
    }

    /** Completes after the actor has handled {@link PostStop} or {@link PreRestart}. */
    CompletionStage<Void> ended() {
        return ended;
    }

    /**
     * Sends a message. The supplier runs in the actor, so an exception from it reaches the actor's supervisor.
     *
     * @return completes when the actor has processed the message, or the subscription has ended
     */
    CompletableFuture<Object> send(Supplier<T> message) {
        var processed = new CompletableFuture<Boolean>();
        if (!ended.isDone()) actor.tell(new Envelope(this, message, processed));
        return CompletableFuture.anyOf(processed, ended);
    }

    private final class Interceptor extends BehaviorInterceptor<Object, Object> {
        private final Consumer<Subscription<T>> producer;

        Interceptor(Consumer<Subscription<T>> producer) {
            super(Object.class);
            this.producer = producer;
        }

        @Override
        public Behavior<Object> aroundStart(TypedActorContext<Object> context, PreStartTarget<Object> target) {
            var started = target.start(context);
            if (Behavior.isAlive(started)) producer.accept(Subscription.this);
            return started;
        }

        @Override
        public Behavior<Object> aroundReceive(
                TypedActorContext<Object> context, Object message, ReceiveTarget<Object> target) {
            if (!(message instanceof Envelope envelope)) return target.apply(context, message);
            if (envelope.sender.ended.isDone()) return Behaviors.same();
            if (envelope.sender != Subscription.this) return target.apply(context, message); // for a nested wrapper
            try {
                return target.apply(context, envelope.message.get());
            } finally {
                envelope.processed.complete(true);
            }
        }

        @Override
        public Behavior<Object> aroundSignal(
                TypedActorContext<Object> context, Signal signal, SignalTarget<Object> target) {
            try {
                return target.apply(context, signal);
            } finally {
                if (signal instanceof PostStop || signal instanceof PreRestart) ended.complete(null);
            }
        }
    }
}
