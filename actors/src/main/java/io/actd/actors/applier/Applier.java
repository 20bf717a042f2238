package io.actd.actors.applier;

import io.actd.actors.api.ReadTask;
import io.actd.actors.lease.Lessor;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.persistence.state.ApplyResult;
import io.actd.persistence.state.LeaseChange;
import io.actd.persistence.state.StateMachine;
import io.actd.protocol.Outcome;
import io.actd.raft.Entry;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * The MVCC applier: applies committed entries in order, publishes their events and answers the waiting clients.
 *
 * <p>Only the {@code RaftNode} sends to it. The limit on proposals also limits the entries that wait here. Applied rows
 * gather in the store's write buffer. The {@link StoreFlusher} writes them to disk every {@link #FLUSH_INTERVAL}, or
 * sooner if there are more than {@link #FLUSH_BYTES}. While {@link Budget#STORE} is full because of a slow disk,
 * applying pauses. A failure stops the member.
 */
public final class Applier extends AbstractMatchingBehavior<Applier.Command> {
    static final Duration FLUSH_INTERVAL = Duration.ofMillis(100);

    /** Small enough that the rows are gone before the garbage collector moves them to the old generation. */
    static final long FLUSH_BYTES = 1 << 20;

    /** Entries applied before their answers are sent, so that the first clients of a large batch wait less. */
    private static final int BATCH_ENTRIES = 64;
    /** Bytes of entries and their rows after which a batch ends sooner. This bounds the events and the rows between two checks of the buffer. */
    private static final long BATCH_BYTES = 1 << 20;

    public sealed interface Command {}

    /** Committed entries, directly after those sent before. */
    public record Apply(List<Entry> entries) implements Command {}

    /**
     * Use this store from now on. It is newer than every entry sent before, and the log has its mark (§7). It contains
     * the effects of those entries, but not their answers: clients that still wait for one get a timeout.
     */
    public record Install(ReceivedSnapshot snapshot) implements Command {}

    /** The present store is corrupt: use this one instead, as soon as every entry that it contains was sent here. */
    public record Replace(ReceivedSnapshot snapshot) implements Command {}

    /** Run these reads once {@code index} is applied. */
    public record ReadAt(long index, List<ReadTask> reads) implements Command {}

    private record StoreFlushed(SnapshotMetadata snapshot) implements Command {}

    private enum FlusherTerminated implements Command {
        INSTANCE
    }

    private enum FlushTick implements Command {
        INSTANCE
    }

    /** Reports to the {@code RaftNode}, which owns the log. */
    public sealed interface Report {}

    /**
     * Everything up to {@code index} is applied.
     *
     * @param membership the cluster's members from here on, null if no conf change was applied
     */
    public record AppliedTo(long index, @Nullable Membership membership) implements Report {}

    /** The first entry of this term is applied, and the clients that waited for it or an earlier entry are answered. */
    public record TermStarted(long term) implements Report {}

    /** The store holds everything up to this mark, durably. */
    public record StoreDurable(SnapshotMetadata snapshot) implements Report {}

    private final ApplierDependencies dependencies;
    private final StateMachine state;
    private final PendingResponses pending;
    private final Clock clock;
    private final MemoryBudgets.Share unflushed;
    private final ActorRef<StoreFlusher.Command> flusher;
    private final ActorRef<StoreFlusher.Flushed> flushed;
    private final ArrayDeque<Entry> committed = new ArrayDeque<>();
    private final ArrayDeque<ReadAt> waitingReads = new ArrayDeque<>();
    /** The store that replaces a corrupt one as soon as the entries sent here reach its mark. */
    private @Nullable ReceivedSnapshot replacement;

    private Membership membership;

    /** Term of the last entry applied. */
    private long term;

    private boolean flushInProgress;

    private Applier(ActorContext<Command> context, TimerScheduler<Command> timers, ApplierDependencies dependencies) {
        super(context);
        context.setLoggerName(Applier.class); // otherwise a timer chooses the name
        this.dependencies = dependencies;
        this.state = dependencies.state();
        this.pending = dependencies.pending();
        this.clock = dependencies.environment().clock();
        this.unflushed = dependencies.environment().memory().of(Budget.STORE);
        this.membership = state.membership();
        this.term = state.appliedTerm();
        this.flusher = dependencies.flusher();
        this.flushed = context.messageAdapter(StoreFlusher.Flushed.class, done -> new StoreFlushed(done.snapshot()));
        context.watchWith(flusher, FlusherTerminated.INSTANCE);
        timers.startTimerWithFixedDelay(FlushTick.INSTANCE, FLUSH_INTERVAL);
    }

    public static Behavior<Command> create(ApplierDependencies dependencies) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Applier(context, timers, dependencies)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Apply apply -> onApply(apply);
            case Install install -> onInstall(install.snapshot());
            case Replace replace -> onReplace(replace.snapshot());
            case ReadAt read -> onReadAt(read);
            case StoreFlushed flushed -> onStoreFlushed(flushed);
            case FlushTick tick -> flush();
            case FlusherTerminated terminated -> throw new IllegalStateException("the store keeper has ended");
        }
        return this;
    }

    private void onApply(Apply apply) {
        committed.addAll(apply.entries());
        installReplacementIfReady();
        applyCommitted();
    }

    private void applyCommitted() {
        // The store that replaced a corrupt one may already contain the first of these entries.
        while (!committed.isEmpty() && committed.peek().index() <= state.appliedIndex()) committed.remove();
        while (!committed.isEmpty() && !isBufferFull() && !state.isCorrupt()) {
            applyBatch();
            releaseReads();
            unflushed.setUsedBytes(state.bufferedBytes());
            if (unflushed.usedBytes() > FLUSH_BYTES) flush();
        }
    }

    private boolean isBufferFull() {
        return flushInProgress && unflushed.isFull();
    }

    /** Applies entries, publishes their events, then answers clients: a new watch never misses an answered write (W-5). */
    private void applyBatch() {
        List<RevisionEvents> events = new ArrayList<>();
        List<LeaseChange> leaseChanges = new ArrayList<>();
        List<Runnable> completions = new ArrayList<>();
        Membership changed = null;
        long startNanos = clock.nanoTime();
        // A small entry can write much, by a DeleteRange or by ignore_value, so its rows count too.
        long endBytes = state.store().writtenBytes() + BATCH_BYTES;
        for (int i = 0;
                i < BATCH_ENTRIES && !committed.isEmpty() && state.store().writtenBytes() < endBytes;
                i++) {
            var entry = committed.remove();
            endBytes -= entry.payload().bytes().length;
            var applied = state.apply(entry);
            startNanos = recordLatency(applied, startNanos);
            if (applied.requestId() != 0) {
                dependencies.metrics().applied(applied.requestId(), entry.index());
                prepareResponse(applied, completions);
            }
            if (applied.events() != null) events.add(applied.events());
            leaseChanges.addAll(applied.leaseChanges());
            if (applied.compacted()) flusher.tell(StoreFlusher.CompactionAccepted.INSTANCE);
            // The Raft rules wait for every conf change, even if it changed nothing (thesis §4.1).
            if (entry.type() == Entry.Type.CONF_CHANGE) changed = state.membership();
        }
        if (changed != null) membership = changed;
        if (!events.isEmpty()) dependencies.watchHub().tell(new WatchHub.Published(events));
        if (!leaseChanges.isEmpty()) dependencies.lessor().tell(new Lessor.Changed(leaseChanges));
        dependencies.owner().tell(new AppliedTo(state.appliedIndex(), changed));
        completions.forEach(Runnable::run);
        if (state.appliedTerm() > term) {
            term = state.appliedTerm();
            dependencies.owner().tell(new TermStarted(term));
        }
    }

    /** Only a member whose client waits reads anything for a response. */
    private void prepareResponse(ApplyResult applied, List<Runnable> completions) {
        var outcome = applied.outcome();
        var callback = outcome == null ? null : pending.remove(applied.requestId());
        if (outcome == null || callback == null) return;
        completions.add(
                applied.deferred() == null ? () -> callback.complete(outcome) : callback.prepare(applied.deferred()));
    }

    /** Reports how long this command took; returns the present time. */
    private long recordLatency(ApplyResult applied, long startNanos) {
        long now = clock.nanoTime();
        if (!applied.op().isEmpty()) {
            dependencies
                    .metrics()
                    .applied(applied.op(), !(applied.outcome() instanceof Outcome.Failure), now - startNanos);
        }
        return now;
    }

    private void onInstall(ReceivedSnapshot snapshot) {
        committed.clear();
        closeSupersededReplacement(snapshot);
        replacement = null;
        install(snapshot);
    }

    private void onReplace(ReceivedSnapshot snapshot) {
        closeSupersededReplacement(snapshot);
        replacement = snapshot;
        installReplacementIfReady();
        applyCommitted();
    }

    private void closeSupersededReplacement(ReceivedSnapshot snapshot) {
        // The next start removes its files.
        if (replacement != null && !replacement.equals(snapshot))
            replacement.state().close();
    }

    private void installReplacementIfReady() {
        var next = replacement;
        if (next == null) return;
        long commitIndex =
                committed.isEmpty() ? state.appliedIndex() : committed.getLast().index();
        if (next.state().snapshotMetadata().index() > commitIndex) return;
        replacement = null;
        install(next);
    }

    private void install(ReceivedSnapshot snapshot) {
        var replaced = state.install(snapshot.state());
        membership = state.membership();
        term = state.appliedTerm();
        pending.disableRetriesUpTo(term);
        // The keeper first finishes a flush under way, which still writes to the replaced store.
        flusher.tell(new StoreFlusher.Replaced(replaced, snapshot.name()));
        dependencies.watchHub().tell(new WatchHub.Restored(state.store().revision()));
        dependencies.owner().tell(new AppliedTo(state.appliedIndex(), membership));
        releaseReads();
        getContext()
                .getLog()
                .atInfo()
                .addKeyValue("snapshot-index", state.appliedIndex())
                .log("applied snapshot"); // spec OP-89
    }

    private void onReadAt(ReadAt read) {
        waitingReads.add(read);
        releaseReads();
    }

    /**
     * Runs waiting reads in order of arrival. Their indices ascend within a term; after a change of term a read may
     * wait a little longer than it must.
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
        flushInProgress = false;
        unflushed.setUsedBytes(state.bufferedBytes());
        dependencies.owner().tell(new StoreDurable(flushed.snapshot()));
        if (unflushed.usedBytes() > FLUSH_BYTES) flush();
        applyCommitted();
    }

    private void flush() {
        if (flushInProgress) return;
        var batch = state.beginFlush();
        if (batch == null) return;
        flushInProgress = true;
        flusher.tell(new StoreFlusher.Flush(
                batch, new SnapshotMetadata(state.appliedIndex(), state.appliedTerm(), membership), flushed));
    }
}
