package io.actd.pekko.persistence;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.BySlicesSourceProvider;
import org.apache.pekko.projection.javadsl.ActorHandler;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import scala.Function0;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/** Gives the sources and handlers of Pekko Projection for Scala their Java types. Pekko's own adapters are internal. */
final class ScalaProjectionAdapters {
    private ScalaProjectionAdapters() {}

    static <E> SourceProvider<Offset, E> source(org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source) {
        return source instanceof BySlicesSourceProvider slices
                ? new SlicesAdapter<>(source, slices)
                : new SourceAdapter<>(source);
    }

    /** @param toScala converts an envelope or a group */
    private static <J, S> Handler<J> handler(
            org.apache.pekko.projection.scaladsl.Handler<S> handler, Function<J, S> toScala) {
        if (handler instanceof org.apache.pekko.projection.scaladsl.ActorHandler<S, ?> withActor) {
            return actorHandler(withActor, toScala);
        }
        return new Handler<>() {
            @Override
            public CompletionStage<Done> process(J envelope) {
                return FutureConverters.asJava(handler.process(toScala.apply(envelope)));
            }

            @Override
            public CompletionStage<Done> start() {
                return FutureConverters.asJava(handler.start());
            }

            @Override
            public CompletionStage<Done> stop() {
                return FutureConverters.asJava(handler.stop());
            }
        };
    }

    private static <J, S, T> Handler<J> actorHandler(
            org.apache.pekko.projection.scaladsl.ActorHandler<S, T> handler, Function<J, S> toScala) {
        return new ActorHandler<J, T>(handler.behavior()) {
            @Override
            public CompletionStage<Done> process(ActorRef<T> actor, J envelope) {
                return FutureConverters.asJava(handler.process(actor, toScala.apply(envelope)));
            }

            @Override
            public CompletionStage<Done> start() {
                return FutureConverters.asJava(handler.start());
            }

            @Override
            public CompletionStage<Done> stop() {
                return FutureConverters.asJava(handler.stop());
            }
        };
    }

    static <E> Supplier<Handler<E>> handlers(Function0<org.apache.pekko.projection.scaladsl.Handler<E>> handlers) {
        return () -> ScalaProjectionAdapters.<E, E>handler(handlers.apply(), envelope -> envelope);
    }

    static <E> Supplier<Handler<List<E>>> groupHandlers(
            Function0<org.apache.pekko.projection.scaladsl.Handler<Seq<E>>> handlers) {
        return () -> ScalaProjectionAdapters.<List<E>, Seq<E>>handler(handlers.apply(), ScalaProjectionAdapters::toSeq);
    }

    static <E> ActdProjection.Handler<List<E>> groupHandler(ActdProjection.Handler<Seq<E>> handler) {
        return (transaction, group) -> handler.process(transaction, toSeq(group));
    }

    private static <E> Seq<E> toSeq(List<E> group) {
        return CollectionConverters.asScala(group).toVector();
    }

    private static class SourceAdapter<E> extends SourceProvider<Offset, E> {
        private final org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> provider;

        SourceAdapter(org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> provider) {
            this.provider = provider;
        }

        @Override
        public CompletionStage<Source<E, NotUsed>> source(Supplier<CompletionStage<Optional<Offset>>> offset) {
            var source = provider.source(
                    () -> FutureConverters.asScala(offset.get().thenApply(stored -> OptionConverters.toScala(stored))));
            return FutureConverters.asJava(source).thenApply(Source::fromGraph);
        }

        @Override
        public Offset extractOffset(E envelope) {
            return provider.extractOffset(envelope);
        }

        @Override
        public long extractCreationTime(E envelope) {
            return provider.extractCreationTime(envelope);
        }
    }

    private static final class SlicesAdapter<E> extends SourceAdapter<E> implements BySlicesSourceProvider {
        private final BySlicesSourceProvider slices;

        SlicesAdapter(
                org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> provider,
                BySlicesSourceProvider slices) {
            super(provider);
            this.slices = slices;
        }

        @Override
        public int minSlice() {
            return slices.minSlice();
        }

        @Override
        public int maxSlice() {
            return slices.maxSlice();
        }
    }
}
