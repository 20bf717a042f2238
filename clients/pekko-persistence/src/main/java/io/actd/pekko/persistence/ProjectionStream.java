package io.actd.pekko.persistence;

import io.actd.client.Keys;
import io.actd.client.Result;
import io.actd.client.Store;
import io.actd.client.WatchOptions;
import io.actd.pekko.ActdStore;
import io.actd.pekko.WatchEvent;
import io.actd.pekko.WatchSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.stream.Graph;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.FlowWithContext;
import org.apache.pekko.stream.javadsl.Source;
import scala.PartialFunction;

/** The stream from the source to an {@link EnvelopeProcessor}, from one start of a worker to its stop or failure. */
final class ProjectionStream<E> {
    private static final long MAX_WAITING_ENVELOPES = 1000;

    /** This bounds the waiting envelopes in bytes, as in {@link EventLoader}. */
    private static final long MAX_WAITING_REVISIONS = 50;

    /** What a flow passes along with an envelope. */
    private record FlowContext<E>(E envelope) implements ProjectionContext {}

    /** The last of several envelopes that have left a flow. */
    private record Unsaved<E>(E last, int count) {}

    private final ActorSystem<?> system;
    private final ProjectionDefinition<E> projection;
    private final Store store;
    private final ProjectionKeys keys;
    private final StatusReporter status;
    private final EnvelopeProcessor<E> processor;
    private final SharedKillSwitch killSwitch = KillSwitches.shared("projection");

    ProjectionStream(ActorSystem<?> system, ProjectionDefinition<E> projection, StatusReporter status) {
        this.system = system;
        this.projection = projection;
        this.store = ActdStore.get(system).store();
        this.keys = ProjectionKeys.of(system, projection.id().name());
        this.status = status;
        this.processor = new EnvelopeProcessor<>(system, projection, status);
    }

    /**
     * Emits one element for each committed envelope or group. It can be materialized once, and its stage completes when
     * the handler has stopped.
     *
     * @param afterLast follows when the source of the envelopes completes
     */
    Source<Done, CompletionStage<Done>> source(Source<Done, NotUsed> afterLast) {
        return Source.lazyCompletionStage(() -> processor.start().thenCompose(started -> store.async()
                        .getAll(Keys.prefix(keys.offsetPrefix()))))
                .flatMapConcat(
                        stored -> commits(stored).concatLazy(afterLast).merge(failureOnReset(stored.revision()), true))
                .merge(pauses(), true)
                .via(killSwitch.<Done>flow())
                .watchTermination((started, ended) -> stopHandlerAfter(ended));
    }

    private CompletionStage<Done> stopHandlerAfter(CompletionStage<Done> ended) {
        return ended.handle((done, failure) -> {
                    var cause = failure == null ? null : EnvelopeProcessor.unwrap(failure);
                    return processor.stop(cause instanceof OffsetChangedException ? null : cause);
                })
                .thenCompose(stopped -> stopped)
                .thenCompose(stopped -> ended);
    }

    /** No call of the handler starts after this one. The stage completes when the handler has stopped. */
    CompletionStage<Done> stop() {
        var stopped = processor.stop(null);
        killSwitch.shutdown();
        return stopped;
    }

    /** Tells the processor whether the whole projection or this worker is paused, and emits nothing. */
    private Source<Done, ?> pauses() {
        return exists(keys.paused())
                .zipLatest(exists(keys.pausedWorkerPrefix() + projection.id().key()))
                .mapConcat(paused -> {
                    processor.onPaused(paused.first() || paused.second());
                    return List.<Done>of();
                });
    }

    private Source<Boolean, CompletionStage<Done>> exists(String key) {
        return WatchSource.events(store, Keys.key(key)).map(event -> {
            if (event instanceof WatchEvent.Snapshot snapshot) {
                return !snapshot.keyValues().isEmpty();
            }
            var changes = ((WatchEvent.Changed) event).changes();
            return !changes.get(changes.size() - 1).deleted();
        });
    }

    /** Without this watch, an idle projection would notice a reset only when its next envelope arrives. */
    private Source<Done, ?> failureOnReset(long revision) {
        var offsets = SliceRange.of(projection.source()).isPresent()
                ? Keys.prefix(keys.offsetPrefix())
                : Keys.key(keys.offsetPrefix() + projection.worker());
        return WatchSource.changes(
                        store, offsets, WatchOptions.from(revision + 1).onlyDeletes())
                .map(deleted -> {
                    throw new OffsetChangedException(
                            "the offset in " + deleted.keyValue().key() + " was reset");
                });
    }

    /** Commits the envelopes after the stored offset. */
    private Source<Done, ?> commits(Result.GetResult stored) {
        var source = projection.source();
        var offsets = new OffsetStore(
                system, keys.offsetPrefix(), projection, projection.options().initialOffset(), stored);
        status.onDrained();
        status.onRecovered();
        // A failure would discard the waiting envelopes, so it takes effect after they are committed.
        var sourceEnd = new AtomicReference<>(Source.<Done>empty());
        var flow = projection.flow();
        return Source.completionStageSource(source.source(() -> CompletableFuture.completedFuture(offsets.start())))
                // Unlike filter, mapConcat holds no envelope back that a failure of the source would discard.
                .mapConcat(
                        envelope -> offsets.isNew(source.extractOffset(envelope), source.extractCreationTime(envelope))
                                ? List.<E>of(envelope)
                                : List.<E>of())
                .recoverWithRetries(1, completeOnFailure(failure -> sourceEnd.set(Source.failed(failure))))
                .via(flow == null ? viaHandler(offsets) : viaFlow(flow, offsets))
                .mapConcat(committed -> Collections.nCopies(committed, Done.getInstance()))
                .concatLazy(Source.lazySource(sourceEnd::get));
    }

    /** Emits the number of envelopes or groups of each batch when it is committed. */
    private Flow<E, Integer, NotUsed> viaHandler(OffsetStore offsets) {
        boolean grouped = projection.mode() == ProjectionDefinition.Mode.GROUPED;
        return batches()
                .mapAsync(1, batch -> processor.process(batch, offsets).thenApply(done -> grouped ? 1 : batch.size()));
    }

    /** Emits the number of envelopes of each commit. Those that leave the flow during a commit share the next. */
    private Flow<E, Integer, NotUsed> viaFlow(
            FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> flow, OffsetStore offsets) {
        int maxUnsaved =
                system.settings().config().getInt("pekko.projection.at-least-once.save-offset-after-envelopes");
        return Flow.<E>create()
                .mapAsync(1, processor::admit)
                .map(this::enterFlow)
                .via(flow.asFlow())
                .map(processed -> leaveFlow(processed.second()))
                .<Unsaved<E>>batch(
                        Math.max(1, maxUnsaved),
                        first -> new Unsaved<>(first, 1),
                        (unsaved, next) -> new Unsaved<>(next, unsaved.count + 1))
                .mapAsync(
                        1,
                        unsaved -> processor.saveOffset(unsaved.last, offsets).thenApply(done -> unsaved.count));
    }

    /** A flow may drop an envelope, so only one that waits for the flow counts as lag. */
    private Pair<E, ProjectionContext> enterFlow(E envelope) {
        status.onDrained();
        projection.options().observer().beforeProcess(projection.id(), envelope);
        return Pair.create(envelope, new FlowContext<>(envelope));
    }

    @SuppressWarnings("unchecked") // A flow gets only the contexts of this stream.
    private E leaveFlow(ProjectionContext context) {
        var envelope = ((FlowContext<E>) context).envelope;
        projection.options().observer().afterProcess(projection.id(), envelope);
        return envelope;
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
