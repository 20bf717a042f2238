package io.actd.pekko.persistence;

import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.FlowWithContext;

/**
 * Creates the projections of {@link ActdProjection} as Pekko's {@link Projection}, for {@code ProjectionBehavior} and
 * {@code ProjectionTestKit}. Both forms use the same keys. Instances are immutable. For Scala, see
 * {@link ScalaProjectionBuilder}.
 *
 * <p>The methods that return a projection throw an {@link IllegalArgumentException} if its name contains a slash, or if
 * the source has a range of slices that is not a result of {@code sliceRanges}.
 *
 * @param <E> the type of the envelopes
 */
public final class ProjectionBuilder<E> {
    private final ProjectionId id;
    private final SourceProvider<Offset, E> source;
    private final ProjectionOptions<E> options;

    private ProjectionBuilder(ProjectionId id, SourceProvider<Offset, E> source, ProjectionOptions<E> options) {
        this.id = id;
        this.source = source;
        this.options = options;
    }

    /**
     * Starts with the default options.
     *
     * @param source its offsets must be of the type {@code Sequence} or {@link SliceOffset}
     * @throws IllegalStateException if the version of Pekko Projection is not supported
     */
    public static <E> ProjectionBuilder<E> of(ProjectionId id, SourceProvider<Offset, E> source) {
        ProjectionSpi.checkVersion();
        return new ProjectionBuilder<>(id, source, ProjectionOptions.defaults());
    }

    /** Replaces the options. */
    public ProjectionBuilder<E> withOptions(ProjectionOptions<E> newOptions) {
        return new ProjectionBuilder<>(id, source, newOptions);
    }

    /** See {@link ActdProjection#exactlyOnce(ProjectionId, SourceProvider, ActdProjection.Handler)}. */
    public Projection<E> exactlyOnce(ActdProjection.Handler<E> handler) {
        return build(ProjectionDefinition.exactlyOnce(id, source, handler, options));
    }

    /** See {@link ActdProjection#atLeastOnce(ProjectionId, SourceProvider, Supplier)}. */
    public Projection<E> atLeastOnce(Supplier<? extends Handler<E>> handlers) {
        return build(ProjectionDefinition.atLeastOnce(id, source, handlers, options));
    }

    /** See {@link ActdProjection#groupedWithin(ProjectionId, SourceProvider, ActdProjection.Handler)}. */
    public Projection<E> groupedWithin(ActdProjection.Handler<List<E>> handler) {
        return build(ProjectionDefinition.groupedWithin(id, source, handler, options));
    }

    /** See {@link ActdProjection#groupedWithinAsync(ProjectionId, SourceProvider, Supplier)}. */
    public Projection<E> groupedWithinAsync(Supplier<? extends Handler<List<E>>> handlers) {
        return build(ProjectionDefinition.groupedWithinAsync(id, source, handlers, options));
    }

    /**
     * Passes the envelopes through a flow, and saves the offset of each context that the flow emits. If the flow fails,
     * the projection restarts from the saved offset; the {@link RecoveryStrategy} does not apply.
     *
     * @param flow it may drop envelopes, but must keep their order. An envelope counts as processed once its context
     *     has been emitted for the first time.
     */
    public Projection<E> atLeastOnceFlow(FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> flow) {
        return build(ProjectionDefinition.atLeastOnceFlow(id, source, flow, options));
    }

    private Projection<E> build(ProjectionDefinition<E> definition) {
        return new ProjectionSpi<>(definition, () -> {});
    }
}
