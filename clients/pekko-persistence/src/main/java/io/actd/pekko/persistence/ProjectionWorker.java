package io.actd.pekko.persistence;

import io.actd.client.Keys;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.WatchOptions;
import io.actd.pekko.ActdStore;
import io.actd.pekko.WatchEvent;
import io.actd.pekko.WatchSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.BackoffSupervisorStrategy;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.Graph;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.PartialFunction;

/**
 * The actors of one worker of a projection. The parent owns the {@link StatusReporter}. Its child runs the stream from
 * the source to an {@link EnvelopeProcessor}, and restarts from the stored offset after any failure.
 */
final class ProjectionWorker<E> {
    private static final long MAX_WAITING_ENVELOPES = 1000;

    /** This bounds the waiting envelopes in bytes, as in {@link EventLoader}. */
    private static final long MAX_WAITING_REVISIONS = 50;

    private static final Logger LOG = LoggerFactory.getLogger(ActdProjection.class);

    private record StreamEnded(@Nullable Throwable cause) {
        @Nullable
        Throwable failure() {
            return cause instanceof OffsetChangedException ? null : cause;
        }
    }

    private final ActorSystem<?> system;
    private final ProjectionDefinition<E> projection;
    private final Store store;
    private final ProjectionKeys keys;
    private final String worker;
    private final StatusReporter status;

    static <E> Behavior<Void> create(ProjectionDefinition<E> projection) {
        ProjectionKeys.checkName(projection.id().name());
        var worker = projection.worker();
        return Behaviors.setup(
                context -> new ProjectionWorker<>(context.getSystem(), projection, worker).parent(context));
    }

    private ProjectionWorker(ActorSystem<?> system, ProjectionDefinition<E> projection, String worker) {
        this.system = system;
        this.projection = projection;
        this.store = ActdStore.get(system).store();
        this.keys = ProjectionKeys.of(system, projection.id().name());
        this.worker = worker;
        this.status = new StatusReporter(ActdStore.get(system), keys.statusPrefix() + worker);
    }

    private Behavior<Void> parent(ActorContext<Void> context) {
        var backoff = restartBackoff(system);
        var continuing = Behaviors.supervise(Behaviors.<StreamEnded>setup(this::child))
                .onFailure(
                        OffsetChangedException.class,
                        backoff.withMaxRestarts(-1).withLoggingEnabled(false));
        context.watch(context.spawn(Behaviors.supervise(continuing).onFailure(backoff), "stream"));
        var interval = system.settings().config().getDuration("actd.projection.status-interval");
        var timer = system.scheduler()
                .scheduleWithFixedDelay(Duration.ZERO, interval, status::publish, system.executionContext());
        status.register(system.name(), keys.name(), worker);
        return Behaviors.receive(Void.class)
                .onSignal(Terminated.class, outOfRestarts -> Behaviors.stopped())
                .onSignal(PostStop.class, signal -> {
                    timer.cancel();
                    status.close();
                    return Behaviors.same();
                })
                .build();
    }

    private static BackoffSupervisorStrategy restartBackoff(ActorSystem<?> system) {
        var config = system.settings().config().getConfig("pekko.projection.restart-backoff");
        return SupervisorStrategy.restartWithBackoff(
                        config.getDuration("min-backoff"),
                        config.getDuration("max-backoff"),
                        config.getDouble("random-factor"))
                .withMaxRestarts(config.getInt("max-restarts"));
    }

    private Behavior<StreamEnded> child(ActorContext<StreamEnded> context) {
        var processor = new EnvelopeProcessor<>(system, projection, status);
        var offsets = processor.start().thenCompose(started -> store.async().getAll(Keys.prefix(keys.offsetPrefix())));
        var running = Source.completionStage(offsets)
                .flatMapConcat(stored -> commits(stored, processor).merge(failureOnReset(stored.revision())))
                .merge(pauses(processor))
                .viaMat(KillSwitches.single(), Keep.right())
                .toMat(Sink.ignore(), Keep.both())
                .run(system);
        var ended = running.second()
                .handle((done, failure) -> new StreamEnded(failure == null ? null : EnvelopeProcessor.unwrap(failure)))
                .thenCompose(end -> processor.stop(end.failure()).handle((done, failure) -> end));
        context.pipeToSelf(ended, (end, failure) -> failure == null ? end : new StreamEnded(failure));
        return Behaviors.receive(StreamEnded.class)
                .onAnyMessage(end -> {
                    if (end.cause() instanceof OffsetChangedException changed) {
                        LOG.info("restarting from the stored offset: {}", changed.getMessage());
                        throw changed;
                    }
                    throw new IllegalStateException(
                            "the projection " + projection.id().id() + " has stopped", end.failure());
                })
                .onSignal(PostStop.class, signal -> {
                    processor.stop(null);
                    running.first().shutdown();
                    return Behaviors.same();
                })
                .build();
    }

    private Source<Done, ?> pauses(EnvelopeProcessor<E> processor) {
        return WatchSource.events(store, Keys.key(keys.paused())).map(event -> {
            if (event instanceof WatchEvent.Snapshot snapshot) {
                processor.onPaused(!snapshot.keyValues().isEmpty());
            }
            if (event instanceof WatchEvent.Changed changed) {
                processor.onPaused(!changed.changes().get(0).deleted());
            }
            return Done.getInstance();
        });
    }

    /** Without this watch, an idle projection would notice a reset only when its next envelope arrives. */
    private Source<Done, ?> failureOnReset(long revision) {
        var offsets = SliceRange.of(projection.source()).isPresent()
                ? Keys.prefix(keys.offsetPrefix())
                : Keys.key(keys.offsetPrefix() + worker);
        return WatchSource.changes(
                        store, offsets, WatchOptions.from(revision + 1).onlyDeletes())
                .map(deleted -> {
                    throw new OffsetChangedException(
                            "the offset in " + deleted.keyValue().key() + " was reset");
                });
    }

    /** Commits the envelopes after the stored offset. */
    private Source<Done, ?> commits(Result.GetResult stored, EnvelopeProcessor<E> processor) {
        var source = projection.source();
        var offsets = new OffsetStore(system, keys.offsetPrefix(), worker, SliceRange.of(source), stored);
        status.onDrained();
        status.onRecovered();
        // A failure would discard the waiting envelopes, so it takes effect after they are committed.
        var sourceEnd = new AtomicReference<>(Source.<Done>empty());
        return Source.completionStageSource(source.source(() -> CompletableFuture.completedFuture(offsets.start())))
                // Unlike filter, mapConcat holds no envelope back that a failure of the source would discard.
                .mapConcat(
                        envelope -> offsets.isNew(source.extractOffset(envelope)) ? List.<E>of(envelope) : List.<E>of())
                .recoverWithRetries(1, completeOnFailure(failure -> sourceEnd.set(Source.failed(failure))))
                .via(batches())
                .mapAsync(1, batch -> processor.process(batch, offsets))
                .concatLazy(Source.lazySource(sourceEnd::get));
    }

    /** Unless the handler takes groups, the envelopes that arrive during a commit form the next batch. */
    private Flow<E, List<E>, NotUsed> batches() {
        if (projection.mode() == ProjectionDefinition.Mode.GROUPED) {
            var group = projection.options().group(system.settings().config());
            return Flow.<E>create().groupedWithin(group.afterEnvelopes(), group.afterDuration());
        }
        var lastRevision = new AtomicLong();
        return Flow.<E>create()
                .map(envelope ->
                        Pair.create(envelope, weight(projection.source().extractOffset(envelope), lastRevision)))
                .<List<E>>batchWeighted(
                        MAX_WAITING_ENVELOPES,
                        Pair::second,
                        first -> new ArrayList<E>(List.of(first.first())),
                        (batch, next) -> {
                            batch.add(next.first());
                            return batch;
                        });
    }

    /** An offset that has no revision, such as a sequence number, counts like a new revision. */
    private static long weight(Offset offset, AtomicLong lastRevision) {
        long revision =
                offset instanceof SliceOffset slice ? slice.revision() : TagOffset.revision(KeyFeed.value(offset));
        return lastRevision.getAndSet(revision) == revision && revision > 0
                ? 1
                : MAX_WAITING_ENVELOPES / MAX_WAITING_REVISIONS;
    }

    /** Takes the place of the operator {@code onErrorComplete}, which Akka 2.6 lacks. */
    private static <T> PartialFunction<Throwable, Graph<SourceShape<T>, NotUsed>> completeOnFailure(
            Consumer<Throwable> listener) {
        return new PFBuilder<Throwable, Graph<SourceShape<T>, NotUsed>>()
                .matchAny(failure -> {
                    listener.accept(failure);
                    return Source.empty();
                })
                .build();
    }
}
