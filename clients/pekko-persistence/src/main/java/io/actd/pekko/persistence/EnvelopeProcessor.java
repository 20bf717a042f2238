package io.actd.pekko.persistence;

import io.actd.client.OutcomeUnknownException;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.pekko.ActdStore;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.projection.ProjectionId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.util.control.NonFatal;

/**
 * Calls the handler of a projection and commits its offsets, from one start of a worker to its stop or failure.
 *
 * <p>It works in steps on the dispatcher for blocking calls. A step handles as many envelopes as fit in one
 * transaction, and commits them. A pause and the delay of a retry lie between two steps, and so they hold no thread.
 */
final class EnvelopeProcessor<E> {
    private static final int MAX_CONFLICTS = 100;
    private static final Logger LOG = LoggerFactory.getLogger(ActdProjection.class);

    private final ProjectionDefinition<E> projection;
    private final ProjectionOptions<E> options;
    private final ProjectionId id;
    private final Store store;
    private final StatusReporter status;
    private final Executor blocking;
    private final RecoveryStrategy recovery;
    private final int maxStepEnvelopes;
    private final Duration maxStepDuration;

    /** It is cancelled by the stop, which ends the wait for a handler. */
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();

    /** It is incomplete during a pause, and until it is known whether there is one. */
    private volatile CompletableFuture<Done> resumed = new CompletableFuture<>();

    // This field and all below are guarded by this.
    private ProjectionDefinition.@Nullable AsyncHandler<E> handler;

    /** A conflict or a rejected transaction halves it, and a commit doubles it. */
    private int stepEnvelopes;

    /** How often the handler has failed for the first uncommitted envelope. */
    private int failures;

    private int conflicts;
    private final ResultCache cache = new ResultCache();

    /** How many envelopes a step has committed, and how long the next step must wait. */
    private record Step(int committed, Duration delay) {}

    EnvelopeProcessor(ActorSystem<?> system, ProjectionDefinition<E> projection, StatusReporter status) {
        var config = system.settings().config();
        var saving = config.getConfig("pekko.projection.at-least-once");
        this.projection = projection;
        this.options = projection.options();
        this.id = projection.id();
        this.store = ActdStore.get(system).store();
        this.status = status;
        this.blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        this.recovery = options.recovery(config);
        this.maxStepEnvelopes = projection.atLeastOnce()
                ? Math.max(1, saving.getInt("save-offset-after-envelopes"))
                : Integer.MAX_VALUE;
        this.maxStepDuration = saving.getDuration("save-offset-after-duration");
        this.stepEnvelopes = maxStepEnvelopes;
    }

    CompletionStage<Done> start() {
        return CompletableFuture.supplyAsync(this::startHandler, blocking).thenCompose(started -> started);
    }

    private synchronized CompletionStage<Done> startHandler() {
        if (stopped.isDone()) return stopped;
        options.observe(observer -> observer.started(id));
        handler = projection.handlers().get();
        return handler.start();
    }

    /**
     * Starts no further call of the handler, and stops it after the current step. Only the first call has an effect.
     */
    CompletionStage<Done> stop(@Nullable Throwable failure) {
        if (!stopped.completeExceptionally(new CancellationException())) {
            return CompletableFuture.completedFuture(Done.getInstance());
        }
        return CompletableFuture.supplyAsync(() -> stopHandler(failure), blocking)
                .thenCompose(done -> done);
    }

    private synchronized CompletionStage<Done> stopHandler(@Nullable Throwable failure) {
        if (failure != null) status.onFailure(failure);
        CompletionStage<Done> done =
                handler == null ? CompletableFuture.completedFuture(Done.getInstance()) : handler.stop();
        return done.whenComplete((ignored, stopFailure) -> {
            if (stopFailure != null) LOG.warn("failed to stop the handler of the projection {}", id.id(), stopFailure);
            if (failure != null) options.observe(observer -> observer.failed(id, failure));
            options.observe(observer -> observer.stopped(id));
        });
    }

    /** The calls must not overlap. */
    void onPaused(boolean paused) {
        if (!paused) resumed.complete(Done.getInstance());
        else if (resumed.isDone()) resumed = new CompletableFuture<>();
        status.onPaused(paused);
    }

    /** Completes when all envelopes are committed, or after a stop. The next call must wait for that. */
    CompletionStage<Done> process(List<E> envelopes, OffsetStore offsets) {
        if (envelopes.isEmpty()) status.onDrained();
        if (envelopes.isEmpty() || stopped.isDone()) return CompletableFuture.completedFuture(Done.getInstance());
        status.onEnvelope(projection.source().extractCreationTime(envelopes.get(0)));
        return resumed.thenApplyAsync(ready -> step(envelopes, offsets), blocking)
                .thenCompose(step -> {
                    var rest = envelopes.subList(step.committed, envelopes.size());
                    if (step.delay.isZero()) return process(rest, offsets);
                    return new CompletableFuture<Done>()
                            .completeOnTimeout(Done.getInstance(), step.delay.toMillis(), TimeUnit.MILLISECONDS)
                            .thenCompose(elapsed -> process(rest, offsets));
                });
    }

    private synchronized Step step(List<E> envelopes, OffsetStore offsets) {
        status.onBusy(true);
        try {
            var transaction = new ProjectionTransaction(store, cache);
            long startNanos = System.nanoTime();
            int handled = 0;
            Throwable failure = null;
            while (handled < Math.min(envelopes.size(), stepEnvelopes) && resumed.isDone() && !stopped.isDone()) {
                failure = handle(transaction, envelopes.get(handled));
                if (failure != null) break;
                handled++;
                if (transaction.isFull() || System.nanoTime() - startNanos > maxStepDuration.toNanos()) break;
            }
            // The transaction also has the reads for a failed envelope.
            boolean divisible = handled > 1 || failure != null;
            if (handled > 0 && !commit(transaction, envelopes.get(handled - 1), divisible, offsets)) {
                return onConflict(handled);
            }
            // The stop may have caused the failure, so the next start gets the envelope again.
            if (failure == null || stopped.isDone()) return new Step(handled, Duration.ZERO);
            transaction.checkReads();
            // A failure counts only if the handler has read current values. A commit has checked that already.
            if (handled == 0
                    && !transaction.isEmpty()
                    && !transaction.complete(transaction.build().commit())) {
                return onConflict(1);
            }
            var recovered = recover(envelopes.get(handled), failure, offsets);
            return new Step(handled + recovered.committed, recovered.delay);
        } finally {
            status.onBusy(false);
        }
    }

    /** Returns the failure of the handler; null if it has succeeded. */
    private @Nullable Throwable handle(ProjectionTransaction transaction, E envelope) {
        status.onEnvelope(projection.source().extractCreationTime(envelope));
        options.observe(observer -> observer.beforeProcess(id, envelope));
        try {
            var result = Objects.requireNonNull(handler).process(transaction, envelope);
            CompletableFuture.anyOf(result.toCompletableFuture(), stopped).join();
        } catch (Throwable e) { // Scala's assert and ??? throw errors
            if (e instanceof Error error && !NonFatal.apply(error)) throw error;
            return unwrap(e);
        }
        transaction.accept();
        options.observe(observer -> observer.afterProcess(id, envelope));
        return null;
    }

    static Throwable unwrap(Throwable failure) {
        var cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    private Step recover(E envelope, Throwable failure, OffsetStore offsets) {
        status.onFailure(failure);
        options.observe(observer -> observer.error(id, envelope, failure, recovery.toPekko()));
        failures++;
        if (failures <= recovery.retries()) {
            LOG.warn("attempt {} has failed for {}: {}", failures, describe(envelope, offsets), failure.toString());
            return new Step(0, recovery.delay());
        }
        if (!recovery.skips()) {
            throw new IllegalStateException("failed to process " + describe(envelope, offsets), failure);
        }
        if (!commit(new ProjectionTransaction(store, cache), envelope, false, offsets)) return onConflict(1);
        LOG.warn("skipped {}", describe(envelope, offsets), failure);
        status.onSkipped();
        return new Step(1, Duration.ZERO);
    }

    /** Returns false if nothing was written, and the envelopes must be handled again. */
    private boolean commit(ProjectionTransaction transaction, E last, boolean divisible, OffsetStore offsets) {
        try {
            if (!transaction.complete(
                    offsets.commit(transaction.build(), projection.source().extractOffset(last)))) {
                return false;
            }
        } catch (StoreUnavailableException | OutcomeUnknownException e) {
            throw e; // a smaller transaction would not help
        } catch (StoreException e) {
            if (!divisible || transaction.isEmpty()) {
                throw new IllegalStateException("failed to commit " + describe(last, offsets), e);
            }
            return false;
        }
        stepEnvelopes = (int) Math.min(maxStepEnvelopes, 2L * stepEnvelopes);
        conflicts = 0;
        failures = 0;
        status.onRecovered();
        options.observe(observer -> observer.offsetProgress(id, last));
        return true;
    }

    private Step onConflict(int envelopes) {
        if (++conflicts > MAX_CONFLICTS) {
            throw new IllegalStateException("other clients keep changing the keys that the handler reads");
        }
        stepEnvelopes = Math.max(1, envelopes / 2);
        return new Step(0, Duration.ZERO);
    }

    private String describe(E envelope, OffsetStore offsets) {
        return "the envelope at the offset "
                + OffsetStore.format(projection.source().extractOffset(envelope)) + " of " + offsets.key();
    }
}
