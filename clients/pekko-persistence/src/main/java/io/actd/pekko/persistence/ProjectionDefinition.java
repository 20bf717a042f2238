package io.actd.pekko.persistence;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;

/**
 * What the application has specified for one worker of a projection.
 *
 * @param handlers creates a handler at each start and restart
 */
record ProjectionDefinition<E>(
        ProjectionId id,
        SourceProvider<Offset, E> source,
        Supplier<AsyncHandler<E>> handlers,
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

    /** The common form of all kinds of handlers. */
    interface AsyncHandler<E> {
        CompletionStage<Done> process(ProjectionTransaction transaction, List<E> envelopes) throws Exception;

        default CompletionStage<Done> start() {
            return CompletableFuture.completedFuture(Done.getInstance());
        }

        default CompletionStage<Done> stop() {
            return CompletableFuture.completedFuture(Done.getInstance());
        }
    }

    /** The last part of the worker's keys. */
    String worker() {
        return SliceRange.of(source).map(SliceRange::key).orElse(id.key());
    }
}
