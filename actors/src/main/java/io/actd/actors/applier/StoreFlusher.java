package io.actd.actors.applier;

import io.actd.actors.api.MemberMetrics;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.MvccStore.CompactionRun;
import io.actd.persistence.snapshot.StoreDirectories;
import io.actd.persistence.state.ConsistentIndexReader;
import io.actd.persistence.state.StateMachine;
import io.actd.raft.SnapshotMetadata;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes the store to disk: flushes the write buffer for the {@link Applier}, and removes compacted rows step by step.
 *
 * <p>The applier sends at most one {@link Flush} at a time. Compacted rows are removed in small batches with pauses
 * between them, so a flush waits for one batch at most. A replaced store is closed when its last reader has finished,
 * and then deleted. Runs on the blocking dispatcher. A failure stops the member.
 */
public final class StoreFlusher extends AbstractMatchingBehavior<StoreFlusher.Command> {
    public sealed interface Command {}

    /**
     * Write and sync this cut.
     *
     * @param snapshot the point up to which the store holds the log afterwards
     */
    public record Flush(BufferedBackend.Flush batch, SnapshotMetadata snapshot, ActorRef<Flushed> replyTo)
            implements Command {}

    /** A compaction was applied. Its rows are removed after the next flush, when all of them are on disk. */
    public enum CompactionAccepted implements Command {
        INSTANCE
    }

    /** Run this when no compaction is pending any more (spec C-3). */
    public record AfterCompaction(Runnable callback) implements Command {}

    /** Run this when the store on disk has every entry up to that index; the applier flushes it soon. */
    public record AfterFlush(long index, Runnable callback) implements Command {}

    /** The applier now uses the store of that name: close and delete the one before. */
    public record Replaced(StateMachine.LoadedStore previous, String name) implements Command {}

    private enum RemoveBatch implements Command {
        INSTANCE
    }

    private record Defragmented(@Nullable Throwable failure) implements Command {}

    /** A flush is durable. */
    public record Flushed(SnapshotMetadata snapshot) {}

    /** How a compaction is paced: rows removed at once, and the pause after them. */
    public record CompactionPacing(int batchRecords, Duration pause) {}

    /**
     * The store that the keeper writes, and the directories of stores.
     *
     * @param currentName the directory of the store in use
     */
    public record Storage(StateMachine state, StoreDirectories stores, String currentName) {}

    private final StateMachine state;
    private final StoreDirectories stores;
    private final CompactionPacing pacing;
    private final Clock clock;
    private final MemberMetrics metrics;
    private final TimerScheduler<Command> timers;
    private final List<Runnable> waitingForCompaction = new ArrayList<>();
    private final List<AfterFlush> waitingForFlush = new ArrayList<>();
    private String currentName;
    private boolean awaitingFlush;
    private boolean defragmenting;
    private @Nullable CompactionRun run;
    private long compactionStartNanos;

    private StoreFlusher(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            Storage storage,
            CompactionPacing pacing,
            Clock clock,
            MemberMetrics metrics) {
        super(context);
        context.setLoggerName(StoreFlusher.class); // otherwise a timer chooses the name
        this.timers = timers;
        this.state = storage.state();
        this.stores = storage.stores();
        this.currentName = storage.currentName();
        this.pacing = pacing;
        this.clock = clock;
        this.metrics = metrics;
        // An interrupted compaction goes on after a restart (spec FM-66).
        beginCompaction();
    }

    public static Behavior<Command> create(
            Storage storage, CompactionPacing pacing, Clock clock, MemberMetrics metrics) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new StoreFlusher(context, timers, storage, pacing, clock, metrics)));
    }

    /** The dispatcher for this actor, which blocks. */
    public static DispatcherSelector dispatcher() {
        return DispatcherSelector.fromConfig("actd.blocking-dispatcher");
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Flush flush -> onFlush(flush);
            case CompactionAccepted accepted -> awaitingFlush = true;
            case AfterCompaction after -> onAfterCompaction(after);
            case AfterFlush after -> {
                waitingForFlush.add(after);
                releaseFlushed();
            }
            case Replaced replaced -> onReplaced(replaced);
            case Defragmented done -> onDefragmented(done.failure());
            case RemoveBatch next -> onRemoveBatch();
        }
        return this;
    }

    private void onFlush(Flush flush) {
        long startNanos = clock.nanoTime();
        flush.batch().run();
        metrics.backendCommit(clock.nanoTime() - startNanos);
        flush.replyTo().tell(new Flushed(flush.snapshot()));
        awaitingFlush = false;
        releaseFlushed();
        if (run == null) beginCompaction();
    }

    private void releaseFlushed() {
        if (waitingForFlush.isEmpty()) return;
        long flushed;
        try (var view = state.flushedView()) {
            flushed = ConsistentIndexReader.of(view).index();
        }
        waitingForFlush.removeIf(after -> {
            if (after.index() > flushed) return false;
            after.callback().run();
            return true;
        });
    }

    private void onAfterCompaction(AfterCompaction after) {
        if (run == null && !awaitingFlush) after.callback().run();
        else waitingForCompaction.add(after.callback());
    }

    /** Closes the old store in another task: its readers may take long, and this actor must not wait for them. */
    private void onReplaced(Replaced replaced) {
        var log = getContext().getLog();
        var name = currentName;
        getContext().getExecutionContext().execute(() -> remove(replaced.previous(), name, log));
        currentName = replaced.name();
        awaitingFlush = false;
        releaseFlushed();
        beginCompaction();
    }

    private void remove(StateMachine.LoadedStore previous, String name, Logger log) {
        try {
            previous.close();
            stores.delete(name);
        } catch (IllegalStateException | UncheckedIOException e) {
            log.warn("store {} was replaced and is left for the next start to remove", name, e);
        }
    }

    /** Continues the oldest compaction that is flushed and not finished. If there is none, it runs the waiting callbacks. */
    private void beginCompaction() {
        run = state.store().compactionRun();
        if (run != null) {
            compactionStartNanos = clock.nanoTime();
            onRemoveBatch();
        } else if (!awaitingFlush) {
            waitingForCompaction.forEach(Runnable::run);
            waitingForCompaction.clear();
        }
    }

    private void onRemoveBatch() {
        var current = run;
        if (current == null) return;
        if (current.step(pacing.batchRecords())) {
            metrics.compactedRecords(pacing.batchRecords());
            timers.startSingleTimer(RemoveBatch.INSTANCE, pacing.pause());
        } else {
            getContext()
                    .getLog()
                    .atInfo()
                    .addKeyValue("compact-revision", current.revision())
                    .log("finished scheduled compaction");
            metrics.compacted(clock.nanoTime() - compactionStartNanos);
            defragmentIfNeeded();
            beginCompaction();
        }
    }

    /** The engine would keep removed rows for long, and they count towards the quota. Another task frees them, so flushes go on. */
    private void defragmentIfNeeded() {
        if (defragmenting || !state.store().isFragmented()) return;
        defragmenting = true;
        var done = CompletableFuture.runAsync(
                () -> state.defragment(LockSupport::parkNanos), getContext().getExecutionContext());
        getContext().pipeToSelf(done, (none, failure) -> new Defragmented(failure));
    }

    private void onDefragmented(@Nullable Throwable failure) {
        defragmenting = false;
        if (failure == null) defragmentIfNeeded();
        else if (!(failure instanceof BackendClosedException || failure.getCause() instanceof BackendClosedException))
            getContext().getLog().warn("the space of compacted revisions could not be given back", failure);
    }
}
