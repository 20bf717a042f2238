package io.actd.pekko.persistence;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.BackoffSupervisorStrategy;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running worker of a projection. It owns the {@link StatusReporter}, and its actor restarts the
 * {@link ProjectionStream} from the stored offset after any failure. Thread-safe.
 */
final class ProjectionWorker<E> {
    private static final Logger LOG = LoggerFactory.getLogger(ActdProjection.class);

    private record StreamEnded(@Nullable Throwable cause) {}

    private final ActorSystem<?> system;
    private final ProjectionDefinition<E> projection;
    private final Runnable onOutOfRestarts;
    private final StatusReporter status;

    // This field and all below are guarded by this.
    private @Nullable Cancellable timer;
    private @Nullable SystemActor<Void> actor;
    private @Nullable ProjectionStream<E> stream;
    private @Nullable CompletionStage<Done> stopped;

    ProjectionWorker(ActorSystem<?> system, ProjectionDefinition<E> projection, Runnable onOutOfRestarts) {
        this.system = system;
        this.projection = projection;
        this.onOutOfRestarts = onOutOfRestarts;
        this.status = projection.statusReporter(system);
    }

    synchronized void start() {
        var config = system.settings().config();
        var backoff = projection.options().backoff(config).strategy();
        var interval = config.getDuration("actd.projection.status-interval");
        actor = SystemActor.spawn(
                system, "actd-projection", Behaviors.<Void>setup(context -> parent(context, backoff)));
        timer = system.scheduler()
                .scheduleWithFixedDelay(Duration.ZERO, interval, status::publish, system.executionContext());
        status.register(system.name(), projection.id().name(), projection.worker());
    }

    /**
     * No call of the handler starts after this one. The stage completes when the last commit has ended and the handler
     * has stopped.
     */
    synchronized CompletionStage<Done> stop() {
        if (stopped == null) {
            CompletionStage<Done> handlerStopped =
                    stream == null ? CompletableFuture.completedFuture(Done.getInstance()) : stream.stop();
            if (actor != null) actor.stop();
            if (timer != null) timer.cancel();
            stopped = status.close()
                    .handle((closed, failure) -> Done.getInstance())
                    .thenCompose(closed -> handlerStopped);
        }
        return stopped;
    }

    private synchronized boolean isStopped() {
        return stopped != null;
    }

    private Behavior<Void> parent(ActorContext<Void> context, BackoffSupervisorStrategy backoff) {
        var continuing = Behaviors.supervise(Behaviors.<StreamEnded>setup(this::child))
                .onFailure(
                        OffsetChangedException.class,
                        backoff.withMaxRestarts(-1).withLoggingEnabled(false));
        context.watch(context.spawn(Behaviors.supervise(continuing).onFailure(backoff), "stream"));
        return Behaviors.receive(Void.class)
                .onSignal(Terminated.class, signal -> {
                    if (!isStopped()) onOutOfRestarts.run();
                    return Behaviors.stopped();
                })
                .onSignal(PostStop.class, signal -> {
                    stop();
                    return Behaviors.same();
                })
                .build();
    }

    private synchronized Behavior<StreamEnded> child(ActorContext<StreamEnded> context) {
        if (isStopped()) return Behaviors.stopped();
        stream = new ProjectionStream<>(system, projection, status);
        // After the end of its source, a worker still waits for a reset.
        var ended = stream.source(Source.never()).to(Sink.ignore()).run(system);
        context.pipeToSelf(
                ended, (done, failure) -> new StreamEnded(failure == null ? null : EnvelopeProcessor.unwrap(failure)));
        return Behaviors.receiveMessage(end -> {
            if (isStopped()) return Behaviors.stopped();
            if (end.cause() instanceof OffsetChangedException changed) {
                LOG.info("restarting from the stored offset: {}", changed.getMessage());
                throw changed;
            }
            throw new IllegalStateException("the projection " + projection.id().id() + " has stopped", end.cause());
        });
    }
}
