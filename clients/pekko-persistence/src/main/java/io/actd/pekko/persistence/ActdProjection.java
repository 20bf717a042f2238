package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionBehavior;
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
 * <p>This class requires {@code pekko-projection-core}. Its behaviors respond to {@code ProjectionManagement}. To get a
 * {@code Projection} instead, or to process the envelopes with a flow, use {@link ProjectionBuilder}.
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
        return behavior(ProjectionDefinition.exactlyOnce(id, source, handler, options));
    }

    /**
     * Like {@link #exactlyOnce(ProjectionId, SourceProvider, Handler)}, for a handler with effects outside the store.
     * It gets one envelope at a time. The offset is saved afterwards, at the latest as
     * {@code pekko.projection.at-least-once} specifies. After a crash, or while two instances run, the envelopes since
     * the saved offset are processed again.
     *
     * @param handlers creates a handler at each start and restart. The actor of an {@code ActorHandler} runs as long as
     *     that handler.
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
        return behavior(ProjectionDefinition.atLeastOnce(id, source, handlers, options));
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
        return behavior(ProjectionDefinition.groupedWithin(id, source, handler, options));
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
        return behavior(ProjectionDefinition.groupedWithinAsync(id, source, handlers, options));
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
                id, ScalaProjectionAdapters.source(source), ScalaProjectionAdapters.handlers(handlers), options);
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
                id, ScalaProjectionAdapters.source(source), ScalaProjectionAdapters.groupHandler(handler), options);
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
                id, ScalaProjectionAdapters.source(source), ScalaProjectionAdapters.groupHandlers(handlers), options);
    }

    /**
     * Reads the offset of the last committed envelope. It is empty if the worker has not committed one.
     *
     * @param id for a projection by slices, its key must be like {@code slices-0000-0511}
     */
    public static CompletionStage<Optional<Offset>> readOffset(ClassicActorSystemProvider system, ProjectionId id) {
        return store(system)
                .get(ProjectionKeys.of(system, id.name()).offsetPrefix() + id.key())
                .thenApply(stored -> stored.flatMap(OffsetText::parse));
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

    /** Ends a {@link #pause}, and the pauses of single workers by {@code ProjectionManagement}. */
    public static CompletionStage<Done> resume(ClassicActorSystemProvider system, String name) {
        var keys = ProjectionKeys.of(system, name);
        return store(system)
                .when()
                .then(Op.delete(keys.paused()), Op.delete(Keys.prefix(keys.pausedWorkerPrefix())))
                .commit()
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

    /** Unlike {@code ProjectionBehavior}, it stops when it is out of restarts, so that its supervisor notices. */
    private static <E> Behavior<Void> behavior(ProjectionDefinition<E> definition) {
        ProjectionSpi.checkVersion();
        return Behaviors.setup(context -> {
            var outOfRestarts = new CompletableFuture<Done>();
            var projection = new ProjectionSpi<>(definition, () -> outOfRestarts.complete(Done.getInstance()));
            var child = context.spawn(ProjectionBehavior.create(projection), "projection");
            outOfRestarts.thenRun(() -> child.tell(ProjectionBehavior.stopMessage()));
            context.watch(child);
            return Behaviors.receive(Void.class)
                    .onSignal(Terminated.class, signal -> Behaviors.stopped())
                    .build();
        });
    }
}
