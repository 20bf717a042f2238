package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.ProjectionDefinition.AsyncHandler;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;

/**
 * Runs and manages projections that keep their offsets in the store, in the keys {@code PREFIX projection/NAME/KEY}.
 *
 * <p>For a source of {@code eventsBySlices}, the range of slices replaces the key of the {@code ProjectionId}, as in
 * {@code slices-0000-0511}. The workers of one name share their progress, so their number can change at any time.
 *
 * <p>All methods throw an {@link IllegalArgumentException} if the name of the projection contains a slash.
 *
 * <p>This class requires {@code pekko-projection-core}. It returns a behavior instead of a {@code Projection}, because
 * the methods that run a {@code Projection} are internal to Pekko.
 */
public final class ActdProjection {
    /**
     * Updates the results of a projection.
     *
     * @param <E> the type of the envelopes
     */
    @FunctionalInterface
    public interface Handler<E> {
        /**
         * Processes one envelope, on a thread that may block. It can be called several times for the same envelope, so
         * it must have no effect outside the transaction. If it throws, its writes for this envelope are discarded, and
         * the {@link RecoveryStrategy} applies.
         */
        void process(ProjectionTransaction transaction, E envelope);
    }

    private ActdProjection() {}

    /**
     * Returns a behavior that runs the projection until its actor stops. Run it with {@code ShardedDaemonProcess} or as
     * a cluster singleton. After a failure, it restarts from the stored offset, with the delays of
     * {@code pekko.projection.restart-backoff}. If two instances run at the same time, only one of them commits each
     * envelope, and the other one restarts.
     *
     * <p>One transaction writes the results and the offset, so each envelope takes effect exactly once.
     *
     * @param source its offsets must be of the type {@code Sequence} or {@link SliceOffset}, like those of
     *     {@link ActdReadJournal}
     * @throws IllegalArgumentException if the source has a range of slices that is not a result of {@code sliceRanges}
     */
    public static <E> Behavior<Void> exactlyOnce(
            ProjectionId id, SourceProvider<Offset, E> source, Handler<E> handler) {
        return exactlyOnce(id, source, handler, ProjectionOptions.defaults());
    }

    /** Like {@link #exactlyOnce(ProjectionId, SourceProvider, Handler)}, with a recovery strategy or an observer. */
    public static <E> Behavior<Void> exactlyOnce(
            ProjectionId id, SourceProvider<Offset, E> source, Handler<E> handler, ProjectionOptions<E> options) {
        AsyncHandler<E> async = (transaction, envelope) -> {
            handler.process(transaction, envelope);
            return CompletableFuture.completedFuture(Done.getInstance());
        };
        return ProjectionWorker.create(new ProjectionDefinition<E>(id, source, () -> async, false, options));
    }

    /**
     * Like {@link #exactlyOnce(ProjectionId, SourceProvider, Handler)}, for a handler with effects outside the store.
     * It gets one envelope at a time. The offset is saved afterwards, at the latest as
     * {@code pekko.projection.at-least-once} specifies. After a crash, or while two instances run, the envelopes since
     * the saved offset are processed again.
     *
     * @param handlers creates a handler at each start and restart; an {@code ActorHandler} is not supported
     */
    public static <E> Behavior<Void> atLeastOnce(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            Supplier<? extends org.apache.pekko.projection.javadsl.Handler<E>> handlers) {
        return atLeastOnce(id, source, handlers, ProjectionOptions.defaults());
    }

    /** Like {@link #atLeastOnce(ProjectionId, SourceProvider, Supplier)}, with a recovery strategy or an observer. */
    public static <E> Behavior<Void> atLeastOnce(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            Supplier<? extends org.apache.pekko.projection.javadsl.Handler<E>> handlers,
            ProjectionOptions<E> options) {
        return ProjectionWorker.create(
                new ProjectionDefinition<E>(id, source, () -> new PekkoHandler<E>(handlers.get()), true, options));
    }

    /**
     * Reads the offset of the last committed envelope. It is empty if the worker has not committed one.
     *
     * @param id for a projection by slices, its key must be like {@code slices-0000-0511}
     */
    public static CompletionStage<Optional<Offset>> readOffset(ClassicActorSystemProvider system, ProjectionId id) {
        return store(system)
                .get(ProjectionKeys.of(system, id.name()).offsetPrefix() + id.key())
                .thenApply(stored -> stored.map(OffsetStore::parse));
    }

    /**
     * Pauses all workers with this name, including those that start later. The stage completes when the request is
     * stored. Each worker then finishes its current envelope, and reports the pause in its {@link #status}.
     */
    public static CompletionStage<Done> pause(ClassicActorSystemProvider system, String name) {
        return store(system)
                .put(Op.put(ProjectionKeys.of(system, name).paused(), ""))
                .thenApply(stored -> Done.getInstance());
    }

    /** Ends a {@link #pause}, if there is one. */
    public static CompletionStage<Done> resume(ClassicActorSystemProvider system, String name) {
        return store(system)
                .delete(Op.delete(ProjectionKeys.of(system, name).paused()))
                .thenApply(deleted -> Done.getInstance());
    }

    /** Reads whether a {@link #pause} is stored. */
    public static CompletionStage<Boolean> isPaused(ClassicActorSystemProvider system, String name) {
        return store(system).get(ProjectionKeys.of(system, name).paused()).thenApply(Optional::isPresent);
    }

    /**
     * Reads the status of the workers with this name on all nodes, by their keys. A status is up to
     * {@code actd.projection.status-interval} old. That of a crashed worker remains for {@code actd.session-timeout}.
     */
    public static CompletionStage<Map<String, ProjectionStatus>> status(
            ClassicActorSystemProvider system, String name) {
        var prefix = ProjectionKeys.of(system, name).statusPrefix();
        return store(system).getAll(Keys.prefix(prefix)).thenApply(found -> {
            var workers = new TreeMap<String, ProjectionStatus>();
            for (var stored : found.keyValues()) {
                workers.put(stored.key().toString().substring(prefix.length()), ProjectionStatus.parse(stored));
            }
            return workers;
        });
    }

    /**
     * Deletes the offsets of all projections with this name, and their results, in one transaction. Running projections
     * then start again at the first envelope.
     *
     * @param results the keys that the handler has written
     */
    public static CompletionStage<Done> reset(ClassicActorSystemProvider system, String name, Keys... results) {
        var transaction = store(system)
                .when()
                .then(Op.delete(Keys.prefix(ProjectionKeys.of(system, name).offsetPrefix())));
        for (var keys : results) transaction = transaction.then(Op.delete(keys));
        return transaction.commit().thenApply(deleted -> Done.getInstance());
    }

    private static AsyncStore store(ClassicActorSystemProvider system) {
        return ActdStore.get(system).store().async();
    }

    private record PekkoHandler<E>(org.apache.pekko.projection.javadsl.Handler<E> handler) implements AsyncHandler<E> {
        @Override
        public CompletionStage<Done> process(ProjectionTransaction transaction, E envelope) throws Exception {
            return handler.process(envelope);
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
}
