package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.ProjectionDefinition.AsyncHandler;
import io.actd.pekko.persistence.ProjectionDefinition.Mode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;
import scala.Function0;
import scala.collection.immutable.Seq;

/**
 * Runs and manages projections that keep their offsets in the store, in the keys {@code PREFIX projection/NAME/KEY}.
 *
 * <p>For a source of {@code eventsBySlices} or {@code changesBySlices}, the range of slices replaces the key of the
 * {@code ProjectionId}, as in {@code slices-0000-0511}. The workers of one name share their progress, so their number
 * can change at any time.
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
     * @param <E> the type of the envelopes, or of their groups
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
        var async = new TransactionHandler<E, E>(handler, single -> single.get(0));
        return ProjectionWorker.create(
                new ProjectionDefinition<E>(id, source, () -> async, Mode.EXACTLY_ONCE, options));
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
        Supplier<AsyncHandler<E>> async = () -> new PekkoHandler<E, E>(handlers.get(), single -> single.get(0));
        return ProjectionWorker.create(new ProjectionDefinition<E>(id, source, async, Mode.AT_LEAST_ONCE, options));
    }

    /**
     * Like {@link #exactlyOnce(ProjectionId, SourceProvider, Handler)}, for a handler that takes groups of envelopes,
     * as {@code pekko.projection.grouped} specifies. One transaction writes the results and the offset of a group. If
     * it conflicts or exceeds the store's limits, the handler gets the envelopes again in smaller groups. The
     * {@link RecoveryStrategy} retries or skips a whole group.
     *
     * @param handler gets an unmodifiable list that is never empty
     */
    public static <E> Behavior<Void> groupedWithin(
            ProjectionId id, SourceProvider<Offset, E> source, Handler<List<E>> handler) {
        return groupedWithin(id, source, handler, ProjectionOptions.defaults());
    }

    /** Like {@link #groupedWithin(ProjectionId, SourceProvider, Handler)}, with options. */
    public static <E> Behavior<Void> groupedWithin(
            ProjectionId id, SourceProvider<Offset, E> source, Handler<List<E>> handler, ProjectionOptions<E> options) {
        var async = new TransactionHandler<E, List<E>>(handler, List::copyOf);
        return ProjectionWorker.create(new ProjectionDefinition<E>(id, source, () -> async, Mode.GROUPED, options));
    }

    /**
     * Like {@link #atLeastOnce(ProjectionId, SourceProvider, Supplier)}, for a handler that takes groups of envelopes,
     * as {@code pekko.projection.grouped} specifies. The offset is saved after each group. The {@link RecoveryStrategy}
     * retries or skips a whole group.
     *
     * @param handlers creates a handler at each start and restart, which gets unmodifiable lists that are never empty
     */
    public static <E> Behavior<Void> groupedWithinAsync(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            Supplier<? extends org.apache.pekko.projection.javadsl.Handler<List<E>>> handlers) {
        return groupedWithinAsync(id, source, handlers, ProjectionOptions.defaults());
    }

    /** Like {@link #groupedWithinAsync(ProjectionId, SourceProvider, Supplier)}, with options. */
    public static <E> Behavior<Void> groupedWithinAsync(
            ProjectionId id,
            SourceProvider<Offset, E> source,
            Supplier<? extends org.apache.pekko.projection.javadsl.Handler<List<E>>> handlers,
            ProjectionOptions<E> options) {
        Supplier<AsyncHandler<E>> async = () -> new PekkoHandler<E, List<E>>(handlers.get(), List::copyOf);
        return ProjectionWorker.create(new ProjectionDefinition<E>(id, source, async, Mode.GROUPED, options));
    }

    /** {@link #exactlyOnce(ProjectionId, SourceProvider, Handler)} for Scala. */
    public static <E> Behavior<Void> exactlyOnce(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Handler<E> handler) {
        return exactlyOnce(id, source, handler, ProjectionOptions.defaults());
    }

    /** {@link #exactlyOnce(ProjectionId, SourceProvider, Handler, ProjectionOptions)} for Scala. */
    public static <E> Behavior<Void> exactlyOnce(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Handler<E> handler,
            ProjectionOptions<E> options) {
        return exactlyOnce(id, ScalaProjectionAdapters.source(source), handler, options);
    }

    /** {@link #atLeastOnce(ProjectionId, SourceProvider, Supplier)} for Scala. */
    public static <E> Behavior<Void> atLeastOnce(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Function0<org.apache.pekko.projection.scaladsl.Handler<E>> handlers) {
        return atLeastOnce(id, source, handlers, ProjectionOptions.defaults());
    }

    /** {@link #atLeastOnce(ProjectionId, SourceProvider, Supplier, ProjectionOptions)} for Scala. */
    public static <E> Behavior<Void> atLeastOnce(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Function0<org.apache.pekko.projection.scaladsl.Handler<E>> handlers,
            ProjectionOptions<E> options) {
        return atLeastOnce(
                id,
                ScalaProjectionAdapters.source(source),
                () -> ScalaProjectionAdapters.<E, E>handler(handlers.apply(), envelope -> envelope),
                options);
    }

    /** {@link #groupedWithin(ProjectionId, SourceProvider, Handler)} for Scala. */
    public static <E> Behavior<Void> groupedWithin(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Handler<Seq<E>> handler) {
        return groupedWithin(id, source, handler, ProjectionOptions.defaults());
    }

    /** {@link #groupedWithin(ProjectionId, SourceProvider, Handler, ProjectionOptions)} for Scala. */
    public static <E> Behavior<Void> groupedWithin(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Handler<Seq<E>> handler,
            ProjectionOptions<E> options) {
        return groupedWithin(
                id,
                ScalaProjectionAdapters.source(source),
                (transaction, group) -> handler.process(transaction, ScalaProjectionAdapters.toSeq(group)),
                options);
    }

    /** {@link #groupedWithinAsync(ProjectionId, SourceProvider, Supplier)} for Scala. */
    public static <E> Behavior<Void> groupedWithinAsync(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Function0<org.apache.pekko.projection.scaladsl.Handler<Seq<E>>> handlers) {
        return groupedWithinAsync(id, source, handlers, ProjectionOptions.defaults());
    }

    /** {@link #groupedWithinAsync(ProjectionId, SourceProvider, Supplier, ProjectionOptions)} for Scala. */
    public static <E> Behavior<Void> groupedWithinAsync(
            ProjectionId id,
            org.apache.pekko.projection.scaladsl.SourceProvider<Offset, E> source,
            Function0<org.apache.pekko.projection.scaladsl.Handler<Seq<E>>> handlers,
            ProjectionOptions<E> options) {
        return groupedWithinAsync(
                id,
                ScalaProjectionAdapters.source(source),
                () -> ScalaProjectionAdapters.<List<E>, Seq<E>>handler(
                        handlers.apply(), ScalaProjectionAdapters::toSeq),
                options);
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

    /** @param argument converts the envelopes of a call to what the handler takes */
    private record TransactionHandler<E, A>(Handler<A> handler, Function<List<E>, A> argument)
            implements AsyncHandler<E> {
        @Override
        public CompletionStage<Done> process(ProjectionTransaction transaction, List<E> envelopes) {
            handler.process(transaction, argument.apply(envelopes));
            return CompletableFuture.completedFuture(Done.getInstance());
        }
    }

    private record PekkoHandler<E, A>(
            org.apache.pekko.projection.javadsl.Handler<A> handler, Function<List<E>, A> argument)
            implements AsyncHandler<E> {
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
}
