package io.actd.pekko.persistence;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.projection.javadsl.ActorHandler;
import org.apache.pekko.projection.javadsl.Handler;

/** The common form of all kinds of handlers. An instance is stopped even if its start has failed. */
interface ProjectionHandler<E> {
    CompletionStage<Done> process(ProjectionTransaction transaction, List<E> envelopes) throws Exception;

    default CompletionStage<Done> start() {
        return CompletableFuture.completedFuture(Done.getInstance());
    }

    default CompletionStage<Done> stop() {
        return CompletableFuture.completedFuture(Done.getInstance());
    }

    /** @param argument converts the envelopes of a call to what the handler takes */
    static <E, A> ProjectionHandler<E> transactional(ActdProjection.Handler<A> handler, Function<List<E>, A> argument) {
        return (transaction, envelopes) -> {
            handler.process(transaction, argument.apply(envelopes));
            return CompletableFuture.completedFuture(Done.getInstance());
        };
    }

    /** Also spawns the actor of an {@link ActorHandler}. */
    static <E, A> ProjectionHandler<E> of(ActorSystem<?> system, Handler<A> handler, Function<List<E>, A> argument) {
        return handler instanceof ActorHandler<A, ?> withActor
                ? spawn(system, withActor, argument)
                : new WithoutActor<>(handler, argument);
    }

    private static <E, A, T> ProjectionHandler<E> spawn(
            ActorSystem<?> system, ActorHandler<A, T> handler, Function<List<E>, A> argument) {
        var behavior = Behaviors.supervise(handler.behavior()).onFailure(SupervisorStrategy.restart());
        return new WithActor<>(handler, SystemActor.<T>spawn(system, "actd-projection-handler", behavior), argument);
    }

    record WithoutActor<E, A>(Handler<A> handler, Function<List<E>, A> argument) implements ProjectionHandler<E> {
        @Override
        public CompletionStage<Done> process(ProjectionTransaction transaction, List<E> envelopes) throws Exception {
            return handler.process(argument.apply(envelopes));
        }

        @Override
        public CompletionStage<Done> start() {
            return handler.start();
        }

        @Override
        public CompletionStage<Done> stop() {
            return handler.stop();
        }
    }

    record WithActor<E, A, T>(ActorHandler<A, T> handler, SystemActor<T> actor, Function<List<E>, A> argument)
            implements ProjectionHandler<E> {
        @Override
        public CompletionStage<Done> process(ProjectionTransaction transaction, List<E> envelopes) throws Exception {
            return handler.process(actor.ref(), argument.apply(envelopes));
        }

        @Override
        public CompletionStage<Done> start() {
            return handler.start();
        }

        /** The actor also stops if the handler's {@code stop} throws. */
        @Override
        public CompletionStage<Done> stop() {
            return CompletableFuture.completedFuture(handler)
                    .thenCompose(ActorHandler::stop)
                    .whenComplete((done, failure) -> actor.stop());
        }
    }
}
