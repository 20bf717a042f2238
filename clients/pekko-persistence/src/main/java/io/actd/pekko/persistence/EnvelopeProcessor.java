package io.actd.pekko.persistence;

import io.actd.client.OutcomeUnknownException;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.ProjectionDefinition.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.util.control.NonFatal;

/**
 * Calls the handler of a projection and commits its offsets, from one start of a worker to its stop or failure.
 *
 * <p>It works in steps on the dispatcher for blocking calls. A step handles as many envelopes as fit in one
 * transaction, and commits them. A pause and the delay of a retry lie between two steps, and so they hold no thread. A
 * grouped handler is called once in a step, so its group is divided if the transaction conflicts or is too large.
 */
final class EnvelopeProcessor<E> {
    private static final int MAX_CONFLICTS = 100;
    private static final Logger LOG = LoggerFactory.getLogger(ActdProjection.class);

    private final ActorSystem<?> system;
    private final ProjectionDefinition<E> projection;
    private final StatusObserver<E> observer;
    private final ProjectionId id;
    private final Store store;
    private final StatusReporter status;
    private final Executor blocking;
    private final RecoveryStrategy recovery;
    private final int maxStepEnvelopes;
    private final Duration maxStepDuration;

    /** It is cancelled by the stop, which ends the wait for a handler. */
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();

    /** It completes when the handler has stopped, also if that has failed. */
    private final CompletableFuture<Done> terminated = new CompletableFuture<>();

    /** It is incomplete during a pause, and until it is known whether there is one. */
    private volatile CompletableFuture<Done> resumed = new CompletableFuture<>();

    // This field and all below are guarded by this.
    private @Nullable ProjectionHandler<E> handler;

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
        this.system = system;
        this.projection = projection;
        this.observer = projection.options().observer();
        this.id = projection.id();
        this.store = ActdStore.get(system).store();
        this.status = status;
        this.blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        this.recovery = projection.options().recovery(config);
        this.maxStepEnvelopes = projection.mode() == Mode.AT_LEAST_ONCE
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
        observer.started(id);
        handler = projection.handlers().apply(system);
        return handler.start();
    }

    /**
     * Starts no further call of the handler, and stops it after the current step. Only the first call has an effect.
     * The stage never fails.
     */
    CompletionStage<Done> stop(@Nullable Throwable failure) {
        if (stopped.completeExceptionally(new CancellationException())) {
            CompletableFuture.supplyAsync(() -> stopHandler(failure), blocking)
                    .thenCompose(done -> done)
                    .whenComplete((done, stopFailure) -> terminated.complete(Done.getInstance()));
        }
        return terminated;
    }

    private synchronized CompletionStage<Done> stopHandler(@Nullable Throwable failure) {
        if (failure != null) status.onFailure(failure);
        CompletionStage<Done> done =
                handler == null ? CompletableFuture.completedFuture(Done.getInstance()) : handler.stop();
        return done.whenComplete((ignored, stopFailure) -> {
            if (stopFailure != null) LOG.warn("failed to stop the handler of the projection {}", id.id(), stopFailure);
            if (failure != null) observer.failed(id, failure);
            observer.stopped(id);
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

    /** Completes when an envelope may enter a flow, which is not during a pause. */
    CompletionStage<E> admit(E envelope) {
        status.onEnvelope(projection.source().extractCreationTime(envelope));
        return resumed.thenApply(ready -> envelope);
    }

    /** Commits the offset of an envelope that has left a flow. The next call must wait for that. */
    CompletionStage<Done> saveOffset(E envelope, OffsetStore offsets) {
        return CompletableFuture.supplyAsync(() -> commitOffset(envelope, offsets), blocking);
    }

    private synchronized Done commitOffset(E envelope, OffsetStore offsets) {
        if (!stopped.isDone()) commit(new ProjectionTransaction(store, cache), List.of(envelope), false, offsets);
        return Done.getInstance();
    }

    private synchronized Step step(List<E> envelopes, OffsetStore offsets) {
        status.onBusy(true);
        try {
            var transaction = new ProjectionTransaction(store, cache);
            long startNanos = System.nanoTime();
            int handled = 0;
            Throwable failure = null;
            int limit = Math.min(envelopes.size(), stepEnvelopes);
            int groupSize = projection.mode() == Mode.GROUPED ? limit : 1;
            while (handled < limit && resumed.isDone() && !stopped.isDone()) {
                failure = handle(transaction, envelopes.subList(handled, handled + groupSize));
                if (failure != null) break;
                handled += groupSize;
                if (transaction.isFull() || System.nanoTime() - startNanos > maxStepDuration.toNanos()) break;
            }
            // The transaction also has the reads for a failed envelope.
            boolean divisible = handled > 1 || failure != null;
            if (handled > 0 && !commit(transaction, envelopes.subList(0, handled), divisible, offsets)) {
                return onConflict(handled);
            }
            // The stop may have caused the failure, so the next start gets the envelope again.
            if (failure == null || stopped.isDone()) return new Step(handled, Duration.ZERO);
            transaction.checkReads();
            var failed = envelopes.subList(handled, handled + groupSize);
            // A failure counts only if the handler has read current values. A commit has checked that already.
            if (handled == 0 && !hasCurrentReads(transaction, failed, offsets)) return onConflict(groupSize);
            var recovered = recover(failed, failure, offsets);
            return new Step(handled + recovered.committed, recovered.delay);
        } finally {
            status.onBusy(false);
        }
    }

    /** Returns the failure of the handler; null if it has succeeded. */
    private @Nullable Throwable handle(ProjectionTransaction transaction, List<E> group) {
        status.onEnvelope(projection.source().extractCreationTime(group.get(0)));
        group.forEach(envelope -> observer.beforeProcess(id, envelope));
        try {
            var result = Objects.requireNonNull(handler).process(transaction, group);
            CompletableFuture.anyOf(result.toCompletableFuture(), stopped).join();
        } catch (Throwable e) { // Scala's assert and ??? throw errors
            if (e instanceof Error error && !NonFatal.apply(error)) throw error;
            return unwrap(e);
        }
        transaction.accept();
        group.forEach(envelope -> observer.afterProcess(id, envelope));
        return null;
    }

    static Throwable unwrap(Throwable failure) {
        var cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    private Step recover(List<E> group, Throwable failure, OffsetStore offsets) {
        status.onFailure(failure);
        observer.error(id, group.get(0), failure, recovery.toPekko());
        failures++;
        if (failures <= recovery.retries()) {
            LOG.warn("attempt {} has failed for {}: {}", failures, describe(group, offsets), failure.toString());
            return new Step(0, recovery.delay());
        }
        if (!recovery.skips()) {
            throw new IllegalStateException("failed to process " + describe(group, offsets), failure);
        }
        if (!commit(new ProjectionTransaction(store, cache), group, false, offsets)) return onConflict(1);
        LOG.warn("skipped {}", describe(group, offsets), failure);
        status.onSkipped(group.size());
        return new Step(group.size(), Duration.ZERO);
    }

    /** Returns false if nothing was written, and the envelopes must be handled again. */
    private boolean commit(
            ProjectionTransaction transaction, List<E> envelopes, boolean divisible, OffsetStore offsets) {
        var last = envelopes.get(envelopes.size() - 1);
        Supplier<Result.TxnResult> request =
                () -> offsets.commit(transaction.build(), projection.source().extractOffset(last));
        if (!execute(transaction, request, divisible, () -> describe(envelopes, offsets))) return false;
        stepEnvelopes = (int) Math.min(maxStepEnvelopes, 2L * stepEnvelopes);
        conflicts = 0;
        failures = 0;
        status.onRecovered();
        observer.offsetProgress(id, last);
        return true;
    }

    /** Returns false if the group for which the handler has failed must be handled again. */
    private boolean hasCurrentReads(ProjectionTransaction transaction, List<E> group, OffsetStore offsets) {
        return transaction.isEmpty()
                || execute(transaction, transaction.build()::commit, group.size() > 1, () -> describe(group, offsets));
    }

    /** Returns false after a conflict, or if the store has rejected a transaction that can be divided. */
    private static boolean execute(
            ProjectionTransaction transaction,
            Supplier<Result.TxnResult> request,
            boolean divisible,
            Supplier<String> description) {
        try {
            return transaction.complete(request.get());
        } catch (StoreUnavailableException | OutcomeUnknownException e) {
            throw e; // a smaller transaction would not help
        } catch (StoreException e) {
            if (!divisible || transaction.isEmpty()) {
                throw new IllegalStateException("failed to commit " + description.get(), e);
            }
            return false;
        }
    }

    private Step onConflict(int envelopes) {
        if (++conflicts > MAX_CONFLICTS) {
            throw new IllegalStateException("other clients keep changing the keys that the handler reads");
        }
        stepEnvelopes = Math.max(1, envelopes / 2);
        return new Step(0, Duration.ZERO);
    }

    private String describe(List<E> envelopes, OffsetStore offsets) {
        var last = projection.source().extractOffset(envelopes.get(envelopes.size() - 1));
        var which = envelopes.size() == 1 ? "the envelope at" : "the " + envelopes.size() + " envelopes up to";
        return which + " the offset " + OffsetText.format(last) + " of " + offsets.key();
    }
}
