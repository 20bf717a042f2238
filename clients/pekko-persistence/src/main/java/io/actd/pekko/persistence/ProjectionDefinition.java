package io.actd.pekko.persistence;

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
 * @param atLeastOnce whether the handler has effects outside its transaction
 */
record ProjectionDefinition<E>(
        ProjectionId id,
        SourceProvider<Offset, E> source,
        Supplier<AsyncHandler<E>> handlers,
        boolean atLeastOnce,
        ProjectionOptions<E> options) {
    /** The common form of both kinds of handlers. */
    interface AsyncHandler<E> {
        CompletionStage<Done> process(ProjectionTransaction transaction, E envelope) throws Exception;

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
