package io.actd.actors.applier;

import io.actd.actors.api.LogMemory;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.Problem;
import io.actd.actors.api.ReadTask;
import io.actd.actors.lease.Lessor;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest.CommandCase;
import io.actd.raft.Entry;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.Commands;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.StateView;
import io.actd.statemachine.lease.LeaseChange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries in order, publishes their events and responds to the waiting clients.
 *
 * <p>Only the {@code RaftNode} sends to it. The proposal limit also bounds the entries queued here. Applied records
 * accumulate in the store's write buffer, which the {@link StoreFlusher} writes to disk after the flush interval, or
 * sooner if the {@link FlushScheduler} asks for it. Applying pauses while a slow disk keeps {@link LogMemory#UNFLUSHED}
 * exhausted. An entry that needs damaged data waits for a repair or a snapshot (ADR 25). Any other failure fails the
 * {@code RaftNode}.
 */
public final class Applier extends AbstractTimerBehavior<Applier.Command> {
    /** The dispatcher for this actor, which blocks. */
    public static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.applier-dispatcher");

    private static final Logger log = LoggerFactory.getLogger(Applier.class);

    /** Entries applied before their responses are sent. Keeps the latency of the first clients in a large batch low. */
    private static final int BATCH_ENTRIES = 64;
    /**
     * Limit on the bytes of entries and written records per batch. Bounds the events and records between two buffer
     * checks.
     */
    private static final long BATCH_BYTES = 1 << 20;

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** The messages of the applier. */
    public sealed interface Command {}

    /**
     * Committed entries that directly follow those sent before.
     *
     * @param timed whether the sender needs {@link AppliedTo} for them even if they change no membership
     */
    public record Apply(List<Entry> entries, boolean timed) implements Command {}

    /**
     * Replaces the store with a snapshot that is newer than every entry sent before and is recorded in the WAL (§7). It
     * contains the effects of those entries but not their responses, which is reported with {@link ResponsesMayBeLost}.
     */
    public record Install(ReceivedSnapshot snapshot) implements Command {}

    /**
     * Frees the key index, to make room for that of a snapshot. Nothing is applied or flushed until {@link Install}.
     */
    public record ReleaseIndex() implements Command {}

    /** Run these reads once {@code index} is applied. */
    public record ReadAt(long index, List<ReadTask> reads) implements Command {}

    /** The response to {@link StoreFlusher.Flush}: the batch is durable. */
    record StoreFlushed(SnapshotMetadata snapshot) implements Command {}

    /** The damaged record that the next entry needs may be repaired by now. */
    private record Retry() implements Command {}

    /** Another thread may have marked the store as corrupt, or may have undone that. */
    public record CheckStore() implements Command {}

    /** Flushes the entries that are applied so far. */
    public record FlushDue() implements Command {}

    /** The response to {@link AwaitPersisted}. */
    public record Persisted() implements Command {}

    /** Reports to the {@code RaftNode}. */
    public sealed interface Report {}

    /**
     * All entries up to {@code index} are applied. It wakes Raft's thread, and so is sent only after a conf change, a
     * snapshot or timed entries.
     *
     * @param membership the new membership, null if no conf change was applied
     */
    public record AppliedTo(long index, @Nullable Membership membership) implements Report {}

    /** The first entry of this term is applied, and all requests up to that entry are completed. */
    public record TermStarted(long term) implements Report {}

    /** The response to {@link ReleaseIndex}. */
    public record IndexReleased() implements Report {}

    /** The store has stopped at {@code index}, and needs a snapshot. */
    public record StoreLost(long index) implements Report {}

    /** The store that was lost can be used again, or was replaced. */
    public record StoreRecovered() implements Report {}

    /** The store durably holds all entries up to {@code snapshot}. */
    public record StoreDurable(SnapshotMetadata snapshot) implements Report {}

    /**
     * Asks for {@link Persisted} once the WAL durably holds all entries up to {@code index}. It replaces an earlier
     * request.
     */
    public record AwaitPersisted(long index) implements Report {}

    /** An installed snapshot may contain the commands of these pending requests, which are then never applied here. */
    public record ResponsesMayBeLost(List<Long> requestIds) implements Report {}

    private final ApplierDependencies dependencies;
    private final ActorRef<Report> owner;
    private final StateMachine machine;
    private final StateView state;
    private final StoreFault fault;
    private final PendingResponses pending;
    private final Clock clock;
    private final FlushScheduler flushes;
    private final ActorRef<StoreFlusher.Command> flusher;
    private final ArrayDeque<Entry> committed = new ArrayDeque<>();
    private final ArrayDeque<ReadAt> waitingReads = new ArrayDeque<>();

    /** Term of the last entry applied. */
    private long term;

    /** The index of the last entry in a timed {@link Apply}. */
    private long timedIndex;

    private Applier(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            ApplierDependencies dependencies,
            ActorRef<Report> owner) {
        super(context, timers);
        this.dependencies = dependencies;
        this.owner = owner;
        this.machine = dependencies.machine();
        this.state = machine.view();
        this.fault = dependencies.storeFault();
        this.pending = dependencies.pending();
        this.clock = dependencies.environment().clock();
        this.flushes = new FlushScheduler(dependencies, context.getSelf(), owner);
        this.term = state.appliedTerm();
        this.flusher = dependencies.flusher();
    }

    /** Creates the applier, which continues from the state machine's applied index and reports to {@code owner}. */
    public static Behavior<Command> create(ApplierDependencies dependencies, ActorRef<Report> owner) {
        return setup((context, timers) -> new Applier(context, timers, dependencies, owner));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Apply apply -> onApply(apply);
            case Install install -> onInstall(install.snapshot());
            case Retry retry -> applyCommitted();
            case CheckStore check -> onCheckStore();
            case ReadAt read -> onReadAt(read);
            case StoreFlushed flushed -> onStoreFlushed(flushed);
            case FlushDue due -> onFlushDue();
            case Persisted persisted -> resume();
            case ReleaseIndex release -> {
                return onReleaseIndex();
            }
        }
        return this;
    }

    /** Returns the behavior while the store has no key index. */
    private Behavior<Command> awaitingInstall() {
        return Behaviors.receiveMessage(command -> {
            switch (command) {
                case Install install -> {
                    return onMessage(install);
                }
                case ReadAt read -> waitingReads.add(read);
                case StoreFlushed done -> flushes.onFlushed();
                case Command superseded -> {} // the snapshot has all entries, and is durable
            }
            return Behaviors.same();
        });
    }

    private Behavior<Command> onReleaseIndex() {
        setFault(Problem.AWAITS_INSTALL);
        state.store().releaseIndex();
        owner.tell(new IndexReleased());
        return awaitingInstall();
    }

    private void onCheckStore() {
        if (state.isCorrupt()) setFault(Problem.CORRUPT);
        else if (fault.found() == Problem.CORRUPT) setFault(null);
        applyCommitted();
    }

    private void setFault(@Nullable Problem found) {
        if (found == fault.found()) return;
        fault.set(found);
        dependencies.onStoreChanged().run();
        boolean lost = found == Problem.CORRUPT || found == Problem.AWAITS_INSTALL;
        owner.tell(lost ? new StoreLost(state.appliedIndex()) : new StoreRecovered());
    }

    private void onApply(Apply apply) {
        committed.addAll(apply.entries());
        if (apply.timed()) timedIndex = apply.entries().getLast().index();
        applyCommitted();
    }

    private void applyCommitted() {
        while (!committed.isEmpty()
                && !flushes.pausesApplying()
                && !timers.isTimerActive(Retry.class)
                && !state.isCorrupt()) {
            applyBatch();
            releaseReads();
            flushes.recordMemory();
            flushes.flushIfDue();
            if (!timers.isTimerActive(FlushDue.class)) {
                timers.startSingleTimer(FlushDue.class, new FlushDue(), dependencies.flushInterval());
            }
        }
    }

    /**
     * Applies entries, publishes their events, then responds, so that a new watch never misses an acknowledged write
     * (W-5).
     */
    private void applyBatch() {
        List<RevisionEvents> events = new ArrayList<>();
        List<LeaseChange> leaseChanges = new ArrayList<>();
        List<Runnable> completions = new ArrayList<>();
        Membership changed = null;
        boolean timed = state.appliedIndex() < timedIndex;
        long compactedBefore = state.store().compactedRevision();
        var authBefore = state.auth();
        long startNanos = clock.nanoTime();
        // A small entry can write a lot (DeleteRange, ignore_value), so written records count too.
        long endBytes = state.store().space().writtenBytes() + BATCH_BYTES;
        for (int i = 0;
                i < BATCH_ENTRIES
                        && !committed.isEmpty()
                        && state.store().space().writtenBytes() < endBytes;
                i++) {
            var entry = committed.element();
            ApplyResult applied;
            try {
                applied = apply(entry);
            } catch (CorruptStoreException e) {
                setFault(state.isCorrupt() ? Problem.CORRUPT : Problem.AWAITS_REPAIR);
                timers.startSingleTimer(Retry.class, new Retry(), RETRY_DELAY);
                break;
            }
            setFault(null);
            committed.remove();
            endBytes -= entry.payload().bytes().length;
            long applyNanos = clock.nanoTime() - startNanos;
            startNanos += applyNanos;
            recordLatency(applied, applyNanos);
            if (applied.requestId() != 0) {
                dependencies.metrics().applied(applied.requestId(), entry.index());
                prepareResponse(applied, applyNanos, completions);
            }
            if (applied.events() != null) events.add(applied.events());
            leaseChanges.addAll(applied.leaseChanges());
            if (applied.compacted()) {
                flusher.tell(new StoreFlusher.CompactionAccepted(entry.index()));
                flushes.request(); // the compaction begins after the next flush
            }
            // The Raft core waits for every conf change, even one that had no effect (thesis §4.1).
            if (entry.type() == Entry.Type.CONF_CHANGE) {
                changed = state.membership();
                flushes.request(); // a new member needs a snapshot that lists it
            }
        }
        publish(events, leaseChanges, compactedBefore);
        if (state.auth() != authBefore) dependencies.watchHub().tell(new WatchHub.AuthChanged());
        if (timed || changed != null) owner.tell(new AppliedTo(state.appliedIndex(), changed));
        completions.forEach(Runnable::run);
        if (state.appliedTerm() > term) {
            term = state.appliedTerm();
            owner.tell(new TermStarted(term));
        }
    }

    /** Tells the watch hub and the lessor what a batch has changed. */
    private void publish(List<RevisionEvents> events, List<LeaseChange> leaseChanges, long compactedBefore) {
        if (dependencies.watchActivity().onApplied(events)) {
            dependencies.watchHub().tell(new WatchHub.Published(events));
        }
        if (state.store().compactedRevision() > compactedBefore) {
            dependencies.watchHub().tell(new WatchHub.Compacted());
        }
        if (!leaseChanges.isEmpty()) dependencies.lessor().tell(new Lessor.Changed(leaseChanges));
    }

    private ApplyResult apply(Entry entry) {
        var members = entry.type() == Entry.Type.CONF_CHANGE ? state.members().all() : null;
        var applied = machine.apply(entry);
        var listener = dependencies.listener();
        if (members != null) listener.onEvent(new MemberEvent.ConfChangeApplied(entry, members));
        else if (applied.compacted()) listener.onEvent(new MemberEvent.Compacted(entry));
        else if (applied.command() == CommandCase.ALARM) listener.onEvent(new MemberEvent.AlarmApplied(entry));
        return applied;
    }

    /**
     * Adds the action that completes the request of an applied command, if it is pending here. Only the member whose
     * client is waiting reads the response's key-values.
     */
    private void prepareResponse(ApplyResult applied, long applyNanos, List<Runnable> completions) {
        var outcome = applied.outcome();
        var callback = outcome == null ? null : pending.remove(applied.requestId());
        if (outcome == null || callback == null) return;
        callback.onApplied(applyNanos);
        completions.add(
                applied.deferred() == null ? () -> callback.complete(outcome) : callback.prepare(applied.deferred()));
    }

    private void recordLatency(ApplyResult applied, long applyNanos) {
        if (applied.command() != CommandCase.COMMAND_NOT_SET) {
            dependencies
                    .metrics()
                    .applied(
                            Commands.name(applied.command()),
                            !(applied.outcome() instanceof Outcome.Failure),
                            applyNanos);
        }
    }

    private void onInstall(ReceivedSnapshot snapshot) {
        committed.clear();
        timers.cancel(Retry.class);
        boolean wasCorrupt = state.isCorrupt();
        var replaced = machine.install(snapshot.state());
        dependencies.listener().onEvent(new MemberEvent.SnapshotInstalled(wasCorrupt));
        term = state.appliedTerm();
        flushes.onStoreReplaced();
        // The flusher first finishes any flush in progress, which still writes to the replaced store.
        flusher.tell(new StoreFlusher.Replaced(replaced, snapshot.name()));
        if (fault.found() == null) dependencies.onStoreChanged().run();
        else setFault(null);
        dependencies.watchHub().tell(new WatchHub.Restored(state.store().revision()));
        owner.tell(new AppliedTo(state.appliedIndex(), state.membership()));
        respondFromSnapshot();
        releaseReads();
        log.atInfo().addKeyValue("snapshot-index", state.appliedIndex()).log("applied snapshot"); // spec OP-89
    }

    /**
     * Completes the pending requests whose results an installed snapshot has, and reports those that may have lost
     * theirs. The snapshot has the results of the commands to which clients have attached a request ID.
     */
    private void respondFromSnapshot() {
        List<Runnable> completions = new ArrayList<>();
        List<Long> unanswered = new ArrayList<>();
        for (long requestId : pending.disableRetriesUpTo(term)) {
            var command = pending.command(requestId);
            var result = command == null ? null : machine.keptResult(command);
            if (result == null) unanswered.add(requestId);
            else prepareResponse(result, 0, completions);
        }
        completions.forEach(Runnable::run);
        if (!unanswered.isEmpty()) owner.tell(new ResponsesMayBeLost(unanswered));
    }

    private void onReadAt(ReadAt read) {
        waitingReads.add(read);
        releaseReads();
    }

    /**
     * Runs waiting reads in arrival order. Their indices ascend within a term; after a term change a read may wait
     * slightly longer than necessary.
     */
    private void releaseReads() {
        while (!waitingReads.isEmpty() && waitingReads.peek().index() <= state.appliedIndex()) {
            dependencies.readExecutor().runAll(waitingReads.remove().reads());
        }
    }

    private void onStoreFlushed(StoreFlushed flushed) {
        Invariant.check(
                flushed.snapshot().index() <= state.appliedIndex(),
                "flushed-not-beyond-applied",
                flushed.snapshot().index(),
                state.appliedIndex());
        flushes.onFlushed();
        flushes.recordMemory();
        owner.tell(new StoreDurable(flushed.snapshot()));
        resume();
    }

    private void onFlushDue() {
        timers.cancel(FlushDue.class);
        flushes.request();
        resume();
    }

    private void resume() {
        flushes.flushIfDue();
        applyCommitted();
    }
}
