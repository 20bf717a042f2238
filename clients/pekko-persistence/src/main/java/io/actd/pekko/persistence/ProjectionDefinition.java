package io.actd.pekko.persistence;

import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.FlowWithContext;
import org.jspecify.annotations.Nullable;

/**
 * What the application has specified for one worker of a projection. An invalid name or range of slices causes an
 * {@link IllegalArgumentException}.
 *
 * @param handlers creates a handler at each start and restart
 * @param flow processes the envelopes instead of the handler
 */
record ProjectionDefinition<E>(
        ProjectionId id,
        SourceProvider<Offset, E> source,
        Function<ActorSystem<?>, ProjectionHandler<E>> handlers,
        @Nullable FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> flow,
        Mode mode,
        ProjectionOptions<E> options) {
    /** How the envelopes are divided among the calls of the handler and the commits. */
    enum Mode {
        /** A call has one envelope, and a commit has as many as fit in its transaction. */
        EXACTLY_ONCE,
        /** A call has one envelope, and {@code pekko.projection.at-least-once} limits those of a commit. */
        AT_LEAST_ONCE,
        /** A call has a group of envelopes, and a commit follows each call. */
        GROUPED
    }

    ProjectionDefinition {
        ProjectionKeys.checkName(id.name());
        SliceRange.of(source);
    }

    static <E> ProjectionDefinition<E> exactlyOnce(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            ActdProjection.Handler<E> handler,
            ProjectionOptions<E> options) {
        var single = ProjectionHandler.<E, E>transactional(handler, envelopes -> envelopes.get(0));
        return new ProjectionDefinition<>(id, source, system -> single, null, Mode.EXACTLY_ONCE, options);
    }

    static <E> ProjectionDefinition<E> groupedWithin(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            ActdProjection.Handler<List<E>> handler,
            ProjectionOptions<E> options) {
        var grouped = ProjectionHandler.<E, List<E>>transactional(handler, List::copyOf);
        return new ProjectionDefinition<>(id, source, system -> grouped, null, Mode.GROUPED, options);
    }

    static <E> ProjectionDefinition<E> atLeastOnce(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            Supplier<? extends Handler<E>> handlers,
            ProjectionOptions<E> options) {
        Function<ActorSystem<?>, ProjectionHandler<E>> single =
                system -> ProjectionHandler.<E, E>of(system, handlers.get(), envelopes -> envelopes.get(0));
        return new ProjectionDefinition<>(id, source, single, null, Mode.AT_LEAST_ONCE, options);
    }

    static <E> ProjectionDefinition<E> groupedWithinAsync(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            Supplier<? extends Handler<List<E>>> handlers,
            ProjectionOptions<E> options) {
        Function<ActorSystem<?>, ProjectionHandler<E>> grouped =
                system -> ProjectionHandler.<E, List<E>>of(system, handlers.get(), List::copyOf);
        return new ProjectionDefinition<>(id, source, grouped, null, Mode.GROUPED, options);
    }

    static <E> ProjectionDefinition<E> atLeastOnceFlow(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> flow,
            ProjectionOptions<E> options) {
        ProjectionHandler<E> none = (transaction, envelopes) -> CompletableFuture.completedFuture(Done.getInstance());
        return new ProjectionDefinition<>(id, source, system -> none, flow, Mode.AT_LEAST_ONCE, options);
    }

    ProjectionDefinition<E> withOptions(ProjectionOptions<E> changed) {
        return new ProjectionDefinition<>(id, source, handlers, flow, mode, changed);
    }

    StatusReporter statusReporter(ActorSystem<?> system) {
        return new StatusReporter(
                ActdStore.get(system), ProjectionKeys.of(system, id.name()).statusPrefix() + worker());
    }

    /** The last part of the worker's keys. */
    String worker() {
        return SliceRange.of(source).map(SliceRange::key).orElse(id.key());
    }
}
