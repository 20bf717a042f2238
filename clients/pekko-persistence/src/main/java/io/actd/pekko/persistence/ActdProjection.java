package io.actd.pekko.persistence;

import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.WatchOptions;
import io.actd.pekko.ActdStore;
import io.actd.pekko.WatchSource;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * Runs a projection that keeps its offset and its results in the store. One transaction writes both, so each envelope
 * takes effect exactly once. The offset is a decimal number in the key {@code PREFIX projection/NAME/KEY}.
 *
 * <p>This class requires {@code pekko-projection-core}. It returns a behavior instead of a {@code Projection}, because
 * the methods that run a {@code Projection} are internal to Pekko.
 */
public final class ActdProjection {
    /** A transaction may have 128 operations by default, so the envelopes of a full batch can use two keys each. */
    private static final int MAX_BATCH_SIZE = 50;

    /**
     * Updates the results of a projection.
     *
     * @param <E> the type of the envelopes
     */
    @FunctionalInterface
    public interface Handler<E> {
        /**
         * Processes one envelope, on a thread that may block. It can be called several times for the same envelope, so
         * it must have no effect outside the transaction. If it throws, the projection restarts at this envelope.
         */
        void process(ProjectionTransaction transaction, E envelope);
    }

    private record StreamEnded(@Nullable Throwable failure) {}

    private ActdProjection() {}

    /**
     * Returns a behavior that runs the projection until its actor stops. Run it with {@code ShardedDaemonProcess} or as a
     * cluster singleton. After a failure, it restarts from the stored offset, with the delays of
     * {@code pekko.projection.restart-backoff}. If two instances run at the same time, only one of them commits each
     * envelope, and the other one restarts.
     *
     * @param source its offsets must be of the type {@code Sequence}, like those of {@link ActdReadJournal}
     * @throws IllegalArgumentException if the name of the projection contains a slash
     */
    public static <E> Behavior<Void> exactlyOnce(
            ProjectionId id, SourceProvider<Offset, E> source, Handler<E> handler) {
        checkName(id.name());
        Behavior<StreamEnded> supervised = Behaviors.setup(context -> Behaviors.supervise(
                        Behaviors.<StreamEnded>setup(restarted -> run(restarted, id, source, handler)))
                .onFailure(restartBackoff(context.getSystem())));
        return supervised.unsafeCast();
    }

    /** Reads the offset of the last committed envelope. It is empty if the projection has not committed one. */
    public static CompletionStage<Optional<Offset>> readOffset(ClassicActorSystemProvider system, ProjectionId id) {
        return ActdStore.get(system).store().async().get(offsetKey(system, id)).thenApply(ProjectionWriter::offset);
    }

    /**
     * Deletes the offsets of all projections with this name, and their results, in one transaction. Running projections
     * then start again at the first envelope.
     *
     * @param results the keys that the handler has written
     * @throws IllegalArgumentException if the name contains a slash
     */
    public static CompletionStage<Done> reset(ClassicActorSystemProvider system, String name, Keys... results) {
        var transaction =
                ActdStore.get(system).store().async().when().then(Op.delete(Keys.prefix(offsetPrefix(system, name))));
        for (var keys : results) transaction = transaction.then(Op.delete(keys));
        return transaction.commit().thenApply(deleted -> Done.getInstance());
    }

    private static void checkName(String name) {
        if (name.contains("/"))
            throw new IllegalArgumentException("the name of a projection must not contain a slash: " + name);
    }

    private static String offsetPrefix(ClassicActorSystemProvider system, String name) {
        checkName(name);
        return ActdStore.get(system).prefix() + "projection/" + name + "/";
    }

    private static String offsetKey(ClassicActorSystemProvider system, ProjectionId id) {
        return offsetPrefix(system, id.name()) + id.key();
    }

    private static SupervisorStrategy restartBackoff(ActorSystem<?> system) {
        var config = system.settings().config().getConfig("pekko.projection.restart-backoff");
        return SupervisorStrategy.restartWithBackoff(
                        config.getDuration("min-backoff"),
                        config.getDuration("max-backoff"),
                        config.getDouble("random-factor"))
                .withMaxRestarts(config.getInt("max-restarts"));
    }

    private static <E> Behavior<StreamEnded> run(
            ActorContext<StreamEnded> context, ProjectionId id, SourceProvider<Offset, E> source, Handler<E> handler) {
        var system = context.getSystem();
        var key = offsetKey(system, id);
        var running = Source.completionStage(
                        ActdStore.get(system).store().async().get(Op.get(key)))
                .flatMapConcat(stored -> commits(system, key, stored, source, handler))
                .viaMat(KillSwitches.single(), Keep.right())
                .toMat(Sink.ignore(), Keep.both())
                .run(system);
        context.pipeToSelf(running.second(), (done, failure) -> new StreamEnded(failure));
        return Behaviors.receive(StreamEnded.class)
                .onAnyMessage(ended -> {
                    throw new IllegalStateException("the projection " + id.id() + " has stopped", ended.failure());
                })
                .onSignal(PostStop.class, signal -> {
                    running.first().shutdown();
                    return Behaviors.same();
                })
                .build();
    }

    /** Commits the envelopes after the stored offset. The envelopes that arrive during a commit form the next batch. */
    private static <E> Source<Done, ?> commits(
            ActorSystem<?> system,
            String key,
            Result.GetResult stored,
            SourceProvider<Offset, E> source,
            Handler<E> handler) {
        var store = ActdStore.get(system).store();
        var writer = new ProjectionWriter<>(store, key, stored.first(), source::extractOffset, handler);
        var offset = ProjectionWriter.offset(stored.first());
        var blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        // Without this watch, an idle projection would notice a reset only when its next envelope arrives.
        Source<Done, ?> failureOnReset = WatchSource.changes(
                        store,
                        Keys.key(key),
                        WatchOptions.from(stored.revision() + 1).onlyDeletes())
                .map(deleted -> {
                    throw new ConcurrentModificationException("the offset in " + key + " was reset");
                });
        // A failure would discard the waiting envelopes, so it takes effect after they are committed.
        var sourceEnd = new AtomicReference<>(Source.<Done>empty());
        return Source.completionStageSource(source.source(() -> CompletableFuture.completedFuture(offset)))
                .onErrorComplete(failure -> {
                    sourceEnd.set(Source.failed(failure));
                    return true;
                })
                .batch(MAX_BATCH_SIZE, first -> new ArrayList<>(List.of(first)), (batch, next) -> {
                    batch.add(next);
                    return batch;
                })
                .mapAsync(1, batch -> CompletableFuture.runAsync(() -> writer.write(batch), blocking)
                        .thenApply(written -> Done.getInstance()))
                .concatLazy(Source.lazySource(sourceEnd::get))
                .merge(failureOnReset);
    }
}
