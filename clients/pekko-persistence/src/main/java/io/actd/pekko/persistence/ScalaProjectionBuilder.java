package io.actd.pekko.persistence;

import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.scaladsl.Handler;
import org.apache.pekko.projection.scaladsl.SourceProvider;
import org.apache.pekko.stream.scaladsl.FlowWithContext;
import scala.Function0;
import scala.collection.immutable.Seq;

/**
 * {@link ProjectionBuilder} for Scala.
 *
 * @param <E> the type of the envelopes
 */
public final class ScalaProjectionBuilder<E> {
    private final ProjectionBuilder<E> builder;

    private ScalaProjectionBuilder(ProjectionBuilder<E> builder) {
        this.builder = builder;
    }

    /** See {@link ProjectionBuilder#of}. */
    public static <E> ScalaProjectionBuilder<E> of(ProjectionId id, SourceProvider<Offset, E> source) {
        return new ScalaProjectionBuilder<>(ProjectionBuilder.of(id, ScalaProjectionAdapters.source(source)));
    }

    /** Replaces the options. */
    public ScalaProjectionBuilder<E> withOptions(ProjectionOptions<E> options) {
        return new ScalaProjectionBuilder<>(builder.withOptions(options));
    }

    /** See {@link ProjectionBuilder#exactlyOnce}. */
    public Projection<E> exactlyOnce(ActdProjection.Handler<E> handler) {
        return builder.exactlyOnce(handler);
    }

    /** See {@link ProjectionBuilder#atLeastOnce}. */
    public Projection<E> atLeastOnce(Function0<Handler<E>> handlers) {
        return builder.atLeastOnce(ScalaProjectionAdapters.handlers(handlers));
    }

    /** See {@link ProjectionBuilder#groupedWithin}. */
    public Projection<E> groupedWithin(ActdProjection.Handler<Seq<E>> handler) {
        return builder.groupedWithin(ScalaProjectionAdapters.groupHandler(handler));
    }

    /** See {@link ProjectionBuilder#groupedWithinAsync}. */
    public Projection<E> groupedWithinAsync(Function0<Handler<Seq<E>>> handlers) {
        return builder.groupedWithinAsync(ScalaProjectionAdapters.groupHandlers(handlers));
    }

    /** See {@link ProjectionBuilder#atLeastOnceFlow}. */
    public Projection<E> atLeastOnceFlow(FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> flow) {
        return builder.atLeastOnceFlow(flow.<E, ProjectionContext, Done, ProjectionContext, Object>asJava());
    }
}
