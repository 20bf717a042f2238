package io.actd.actors.applier;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.mvcc.compaction.PhysicalCompaction;
import io.actd.protocol.api.AlarmType;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.StateView;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the store to disk: flushes the write buffer for the {@link Applier}, removes compacted records, and saves
 * checkpoints of the key index.
 *
 * <p>The applier sends at most one {@link Flush} at a time. Compactions and checkpoints run in small steps with pauses
 * in between, so a flush waits for one step at most. A replaced store is closed after its last reader has finished, and
 * then deleted. Runs on the blocking dispatcher. A failure other than damage stops the member.
 */
public final class StoreFlusher extends AbstractTimerBehavior<StoreFlusher.Command> {
    /** The dispatcher for this actor, which blocks. */
    public static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.blocking-dispatcher");

    private static final Logger log = LoggerFactory.getLogger(StoreFlusher.class);

    /** The messages of the flusher. */
    public sealed interface Command {}

    /**
     * Writes and syncs this flush batch.
     *
     * @param snapshot the log position that the backend holds afterwards
     */
    public record Flush(BufferedBackend.Flush batch, SnapshotMetadata snapshot, ActorRef<Applier.Command> replyTo)
            implements Command {}

    /** The entry at {@code index} was a compaction. Its records are removed once that entry is flushed. */
    public record CompactionAccepted(long index) implements Command {}

    /** Replies once no compaction is pending (spec C-3). */
    public record AfterCompaction(ActorRef<Done> replyTo) implements Command {}

    /** Replies once a flush has written all entries up to {@code index}, or has failed because the store is corrupt. */
    public record AfterFlush(long index, ActorRef<Done> replyTo) implements Command {}

    /** The applier has switched to the store in directory {@code name}: closes and deletes the previous one. */
    public record Replaced(StateMachine.LoadedStore previous, String name) implements Command {}

    /** The disk is running low: frees the garbage that would otherwise be cheaper to keep. */
    public record FreeGarbage() implements Command {}

    private record RemoveBatch() implements Command {}

    private record SaveCheckpoint() implements Command {}

    private record Defragmented(@Nullable Throwable failure) implements Command {}

    /** Throttles compaction: the records removed per batch, and the pause after each batch. */
    public record CompactionPacing(int batchRecords, Duration pause) {}

    /**
     * What the flusher uses of its member.
     *
     * @param stores the directories that hold stores
     */
    public record Dependencies(
            StateView state, StoreDirectories stores, CompactionPacing pacing, Clock clock, MemberMetrics metrics) {}

    private static final Duration CHECKPOINT_PAUSE = Duration.ofMillis(10);

    /** The engine reclaims about this much by itself. */
    private static final long MAX_ENGINE_WASTE_BYTES = 32 << 20;

    private final StateView state;
    private final StoreDirectories stores;
    private final CompactionPacing pacing;
    private final Clock clock;
    private final MemberMetrics metrics;
    private final List<ActorRef<Done>> waitingForCompaction = new ArrayList<>();
    private final List<AfterFlush> waitingForFlush = new ArrayList<>();
    private String currentName;
    /** The entry of the last compaction, until it is flushed; 0 afterwards. */
    private long unflushedCompactionIndex;

    /** The last entry that this actor has flushed to the current store, or 0. A damaged store may be unable to tell. */
    private long flushedIndex;

    private boolean defragmenting;
    /** A flush that could not be written, because the index of its store was freed or the store is corrupt. */
    private @Nullable Flush unanswered;
    /** The least that the store has taken beyond its key-values, since that last caused a defragmentation. */
    private long lowestOverheadBytes;

    private @Nullable PhysicalCompaction run;
    private long compactionStartNanos;
    private long checkpointDueNanos;
    private @Nullable ProgressReporter progress;

    private StoreFlusher(
            ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies, String name) {
        super(context, timers);
        this.state = dependencies.state();
        this.stores = dependencies.stores();
        this.currentName = name;
        this.pacing = dependencies.pacing();
        this.clock = dependencies.clock();
        this.metrics = dependencies.metrics();
        startMaintenance();
    }

    /** Takes up the work that an opened or installed store has left. */
    private void startMaintenance() {
        lowestOverheadBytes = 0;
        scheduleCheckpoint();
        // An interrupted compaction resumes after a restart (spec FM-66).
        beginCompaction();
        if (run == null) defragmentIfNeeded();
    }

    /** Creates the flusher of the store in directory {@code name}. It must be spawned on {@link #DISPATCHER}. */
    public static Behavior<Command> create(Dependencies dependencies, String name) {
        return setup((context, timers) -> new StoreFlusher(context, timers, dependencies, name));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        try {
            handle(command);
        } catch (BackendClosedException e) {
            // The key index was freed for a snapshot that is being loaded. All work continues on that store, once it is
            // installed.
        } catch (CorruptStoreException e) {
            log.debug("the store has recorded its damage, and a snapshot will replace it", e);
            if (cannotFlush()) releaseUpTo(Long.MAX_VALUE);
        }
        return this;
    }

    private void handle(Command command) {
        switch (command) {
            case Flush flush -> onFlush(flush);
            case CompactionAccepted accepted -> unflushedCompactionIndex = accepted.index();
            case AfterCompaction after -> onAfterCompaction(after);
            case AfterFlush after -> {
                waitingForFlush.add(after);
                releaseFlushed();
            }
            case Replaced replaced -> onReplaced(replaced);
            case FreeGarbage free -> {
                if (run == null && state.store().space().isFragmented(true)) defragment(true);
            }
            case Defragmented done -> onDefragmented(done.failure());
            case RemoveBatch next -> onRemoveBatch();
            case SaveCheckpoint next -> onSaveCheckpoint();
        }
    }

    private void onFlush(Flush flush) {
        long startNanos = clock.nanoTime();
        unanswered = flush;
        flush.batch().run();
        unanswered = null;
        flushedIndex = flush.snapshot().index();
        metrics.backendCommit(clock.nanoTime() - startNanos);
        flush.replyTo().tell(new Applier.StoreFlushed(flush.snapshot()));
        if (flush.snapshot().index() >= unflushedCompactionIndex) unflushedCompactionIndex = 0;
        releaseFlushed();
        if (run == null) beginCompaction();
        defragmentIfWasted();
        scheduleCheckpoint();
    }

    private void scheduleCheckpoint() {
        long delayNanos = state.store().checkpoint().delayNanos();
        long dueNanos = clock.nanoTime() + delayNanos;
        if (delayNanos < 0 || (timers.isTimerActive(new SaveCheckpoint()) && dueNanos - checkpointDueNanos >= 0)) {
            return;
        }
        checkpointDueNanos = dueNanos;
        timers.startSingleTimer(
                new SaveCheckpoint(), Duration.ofNanos(delayNanos).plus(CHECKPOINT_PAUSE));
    }

    private void onSaveCheckpoint() {
        state.store().checkpoint().step();
        scheduleCheckpoint();
    }

    private SnapshotMetadata flushedSnapshot() {
        try (var view = state.maintenance().flushedView()) {
            return ConsistentIndex.read(view);
        }
    }

    private void releaseFlushed() {
        if (waitingForFlush.isEmpty()) return;
        if (cannotFlush()) releaseUpTo(Long.MAX_VALUE);
        else releaseUpTo(flushedIndex > 0 ? flushedIndex : flushedSnapshot().index());
    }

    private boolean cannotFlush() {
        return unanswered != null && state.isCorrupt();
    }

    private void releaseUpTo(long flushed) {
        waitingForFlush.removeIf(after -> {
            if (after.index() > flushed) return false;
            after.replyTo().tell(Done.getInstance());
            return true;
        });
    }

    private void onAfterCompaction(AfterCompaction after) {
        if (run == null && unflushedCompactionIndex == 0) after.replyTo().tell(Done.getInstance());
        else waitingForCompaction.add(after.replyTo());
    }

    /** Closes the old store in a separate task, because this actor must not wait for slow readers. */
    private void onReplaced(Replaced replaced) {
        var name = currentName;
        // The snapshot may have taken the directory of a store that could not be loaded.
        if (!name.equals(replaced.name())) {
            getContext().getExecutionContext().execute(() -> remove(replaced.previous(), name));
        }
        currentName = replaced.name();
        flushedIndex = 0;
        unflushedCompactionIndex = 0;
        if (unanswered != null) unanswered.replyTo().tell(new Applier.StoreFlushed(flushedSnapshot()));
        unanswered = null;
        releaseFlushed();
        startMaintenance();
    }

    private void remove(StateMachine.LoadedStore previous, String name) {
        try {
            previous.close();
            stores.delete(name);
        } catch (IllegalStateException | UncheckedIOException e) {
            log.warn("failed to delete replaced store {}; it will be deleted at the next startup", name, e);
        }
    }

    /** Resumes the oldest flushed, unfinished compaction. If there is none, replies to those who wait. */
    private void beginCompaction() {
        run = state.store().compactor().nextRunnable();
        if (run != null) {
            compactionStartNanos = clock.nanoTime();
            progress = null;
            onRemoveBatch();
        } else if (unflushedCompactionIndex == 0) {
            waitingForCompaction.forEach(replyTo -> replyTo.tell(Done.getInstance()));
            waitingForCompaction.clear();
        }
    }

    private void onRemoveBatch() {
        var current = run;
        if (current == null) return;
        long startNanos = clock.nanoTime();
        long removedBefore = current.removedRecords();
        long passedBefore = current.passedRecords();
        try {
            current.step(pacing.batchRecords());
        } catch (CorruptStoreException e) {
            timers.startSingleTimer(new RemoveBatch(), Duration.ofMinutes(1));
            return;
        }
        if (current.passedRecords() > passedBefore) reportProgress(current, current.passedRecords() - passedBefore);
        metrics.compactedBatch(current.removedRecords() - removedBefore, clock.nanoTime() - startNanos);
        if (!current.isFinished()) {
            timers.startSingleTimer(new RemoveBatch(), pacing.pause());
        } else {
            log.atInfo().addKeyValue("compact-revision", current.revision()).log("finished scheduled compaction");
            metrics.compacted(clock.nanoTime() - compactionStartNanos, current.indexNanos());
            defragmentIfNeeded();
            scheduleCheckpoint();
            beginCompaction();
        }
    }

    /**
     * Adds records to the logged progress of a compaction. The estimate begins with the first record, because a
     * compaction may first wait for reads.
     */
    private void reportProgress(PhysicalCompaction compaction, long records) {
        if (progress == null) {
            var label = "compacting at revision " + compaction.revision();
            progress = new ProgressReporter(
                    clock,
                    label,
                    ProgressReporter.Unit.REVISIONS,
                    state.store().space().recordCount(),
                    log::info);
        }
        progress.add(records);
    }

    /**
     * Starts a defragmentation if the store has too much garbage. The engine reclaims removed records late, and they
     * count towards the quota. A separate task frees them, so that flushes continue.
     */
    private void defragmentIfNeeded() {
        var space = state.store().space();
        boolean outOfSpace =
                state.alarms().any(AlarmType.NOSPACE) || state.maintenance().exceedsQuota(1);
        if (space.reclaimableBytes() > space.maxWastedBytes()) {
            defragment(true);
        }
        // Garbage is cheaper to keep than to free, as long as the store fills less than half of its quota.
        else if (space.isFragmented(outOfSpace)) {
            defragment(outOfSpace || state.maintenance().exceedsQuota(space.sizeBytes()));
        }
    }

    /**
     * Starts a defragmentation if the store wastes too much space. Records such as those of revoked leases are deleted
     * without a compaction, but a client could fill a small space quota with them.
     */
    private void defragmentIfWasted() {
        long maxBytes = state.store().space().maxWastedBytes();
        if (maxBytes > MAX_ENGINE_WASTE_BYTES || run != null || defragmenting) return;
        long overhead =
                state.store().space().sizeBytes() - state.store().space().sizeInUseBytes();
        lowestOverheadBytes = Math.min(lowestOverheadBytes, overhead);
        if (overhead - lowestOverheadBytes <= maxBytes) return;
        lowestOverheadBytes = overhead;
        defragment(true);
    }

    private void defragment(boolean thorough) {
        if (defragmenting) return;
        defragmenting = true;
        var done = CompletableFuture.runAsync(
                () -> metrics.timeDefragmentation(() -> state.maintenance().defragment(thorough, clock::pause)),
                getContext().getExecutionContext());
        getContext().pipeToSelf(done, (none, failure) -> new Defragmented(failure));
    }

    private void onDefragmented(@Nullable Throwable failure) {
        defragmenting = false;
        if (failure != null
                && !(failure instanceof BackendClosedException
                        || failure.getCause() instanceof BackendClosedException)) {
            log.warn("failed to defragment after compaction", failure);
        }
        defragmentIfNeeded(); // also after a failure, because the store may have been replaced
    }
}
