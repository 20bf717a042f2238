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
    public record Install(ReceivedSnapshot store) implements Command {}

    /** The present store is corrupt: use this one instead, as soon as every entry that it contains was sent here. */
    public record Replace(ReceivedSnapshot store) implements Command {}

    /** Run these reads once {@code index} is applied. */
    public record ReadAt(long index, List<ReadTask> reads) implements Command {}

    private record StoreFlushed(SnapshotMetadata mark) implements Command {}

    private enum KeeperEnded implements Command {
        INSTANCE
    }

    private enum FlushTick implements Command {
        INSTANCE
    }

    /** Reports to the {@code RaftNode}, which owns the log. */
    public sealed interface Progress {}

    /**
     * Everything up to {@code index} is applied.
     *
     * @param membership the cluster's members from here on, null if no conf change was applied
     */
    public record AppliedTo(long index, @Nullable Membership membership) implements Progress {}

    /** The first entry of this term is applied, and the clients that waited for it or an earlier entry are answered. */
    public record TermBegun(long term) implements Progress {}

    /** The store holds everything up to this mark, durably. */
    public record StoreDurable(SnapshotMetadata mark) implements Progress {}

    private final ApplierDependencies parts;
    private final StateMachine state;
    private final PendingResponses pending;
    private final Clock clock;
    private final MemoryBudgets.Share unflushed;
    private final ActorRef<StoreFlusher.Command> keeper;
    private final ActorRef<StoreFlusher.Flushed> flushed;
    private final ArrayDeque<Entry> committed = new ArrayDeque<>();
    private final ArrayDeque<ReadAt> waitingReads = new ArrayDeque<>();
    /** The store that replaces a corrupt one as soon as the entries sent here reach its mark. */
    private @Nullable ReceivedSnapshot successor;

    private Membership membership;

    /** Term of the last entry applied. */
    private long term;

    private boolean flushUnderWay;

    private Applier(ActorContext<Command> context, TimerScheduler<Command> timers, ApplierDependencies parts) {
        super(context);
        context.setLoggerName(Applier.class); // otherwise a timer chooses the name
        this.parts = parts;
        this.state = parts.state();
        this.pending = parts.pending();
        this.clock = parts.environment().clock();
        this.unflushed = parts.environment().memory().of(Budget.STORE);
        this.membership = state.membership();
        this.term = state.appliedTerm();
        this.keeper = parts.keeper();
        this.flushed = context.messageAdapter(StoreFlusher.Flushed.class, done -> new StoreFlushed(done.mark()));
        context.watchWith(keeper, KeeperEnded.INSTANCE);
        timers.startTimerWithFixedDelay(FlushTick.INSTANCE, FLUSH_INTERVAL);
    }

    public static Behavior<Command> create(ApplierDependencies parts) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Applier(context, timers, parts)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Apply apply -> onApply(apply);
            case Install install -> onInstall(install.store());
            case Replace replace -> onReplace(replace.store());
            case ReadAt read -> onReadAt(read);
            case StoreFlushed flushed -> onStoreFlushed(flushed);
            case FlushTick tick -> flush();
            case KeeperEnded ended -> throw new IllegalStateException("the store keeper has ended");
        }
        return this;
    }

    private void onApply(Apply apply) {
        committed.addAll(apply.entries());
        succeed();
        applyCommitted();
    }

    private void applyCommitted() {
        // The store that replaced a corrupt one may already contain the first of these entries.
        while (!committed.isEmpty() && committed.peek().index() <= state.appliedIndex()) committed.remove();
        while (!committed.isEmpty() && !bufferIsFull() && !state.isCorrupt()) {
            applyBatch();
            releaseReads();
            unflushed.hold(state.bufferedBytes());
            if (unflushed.heldBytes() > FLUSH_BYTES) flush();
        }
    }

    private boolean bufferIsFull() {
        return flushUnderWay && unflushed.isFull();
    }

    /** Applies entries, publishes their events, then answers clients: a new watch never misses an answered write (W-5). */
    private void applyBatch() {
        List<RevisionEvents> events = new ArrayList<>();
        List<LeaseChange> leaseChanges = new ArrayList<>();
        List<Runnable> replies = new ArrayList<>();
        Membership changed = null;
        long begun = clock.nanoTime();
        // A small entry can write much, by a DeleteRange or by ignore_value, so its rows count too.
        long endBytes = state.store().writtenBytes() + BATCH_BYTES;
        for (int i = 0;
                i < BATCH_ENTRIES && !committed.isEmpty() && state.store().writtenBytes() < endBytes;
                i++) {
            var entry = committed.remove();
            endBytes -= entry.payload().bytes().length;
            var applied = state.apply(entry);
            begun = timed(applied, begun);
            if (applied.requestId() != 0) {
                parts.metrics().applied(applied.requestId(), entry.index());
                prepareReply(applied, replies);
            }
            if (applied.events() != null) events.add(applied.events());
            leaseChanges.addAll(applied.leaseChanges());
            if (applied.compacted()) keeper.tell(StoreFlusher.CompactionAccepted.INSTANCE);
            // The Raft rules wait for every conf change, even if it changed nothing (thesis §4.1).
            if (entry.type() == Entry.Type.CONF_CHANGE) changed = state.membership();
        }
        if (changed != null) membership = changed;
        if (!events.isEmpty()) parts.watchHub().tell(new WatchHub.Published(events));
        if (!leaseChanges.isEmpty()) parts.lessor().tell(new Lessor.Changed(leaseChanges));
        parts.owner().tell(new AppliedTo(state.appliedIndex(), changed));
        replies.forEach(Runnable::run);
        if (state.appliedTerm() > term) {
            term = state.appliedTerm();
            parts.owner().tell(new TermBegun(term));
        }
    }

    /** Only a member whose client waits reads anything for a response. */
    private void prepareReply(ApplyResult applied, List<Runnable> replies) {
        var outcome = applied.outcome();
        var reply = outcome == null ? null : pending.remove(applied.requestId());
        if (outcome == null || reply == null) return;
        replies.add(applied.deferred() == null ? () -> reply.done(outcome) : reply.prepare(applied.deferred()));
    }

    /** Reports how long this command took; returns the present time. */
    private long timed(ApplyResult applied, long begunNanos) {
        long now = clock.nanoTime();
        if (!applied.op().isEmpty()) {
            parts.metrics().applied(applied.op(), !(applied.outcome() instanceof Outcome.Refused), now - begunNanos);
        }
        return now;
    }

    private void onInstall(ReceivedSnapshot store) {
        committed.clear();
        dropSuccessorFor(store);
        successor = null;
        install(store);
    }

    private void onReplace(ReceivedSnapshot store) {
        dropSuccessorFor(store);
        successor = store;
        succeed();
        applyCommitted();
    }

    private void dropSuccessorFor(ReceivedSnapshot store) {
        // The next start removes its files.
        if (successor != null && !successor.equals(store)) successor.state().close();
    }

    private void succeed() {
        var next = successor;
        if (next == null) return;
        long commitIndex =
                committed.isEmpty() ? state.appliedIndex() : committed.getLast().index();
        if (next.state().mark().index() > commitIndex) return;
        successor = null;
        install(next);
    }

    private void install(ReceivedSnapshot store) {
        var replaced = state.install(store.state());
        membership = state.membership();
        term = state.appliedTerm();
        pending.uncertainUpTo(term);
        // The keeper first finishes a flush under way, which still writes to the replaced store.
        keeper.tell(new StoreFlusher.Replaced(replaced, store.name()));
        parts.watchHub().tell(new WatchHub.Restored(state.store().revision()));
        parts.owner().tell(new AppliedTo(state.appliedIndex(), membership));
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
            parts.readers().runAll(waitingReads.remove().reads());
        }
    }

    private void onStoreFlushed(StoreFlushed flushed) {
        Invariant.check(
                flushed.mark().index() <= state.appliedIndex(),
                "flushed-not-beyond-applied",
                flushed.mark().index(),
                state.appliedIndex());
        flushUnderWay = false;
        unflushed.hold(state.bufferedBytes());
        parts.owner().tell(new StoreDurable(flushed.mark()));
        if (unflushed.heldBytes() > FLUSH_BYTES) flush();
        applyCommitted();
    }

    private void flush() {
        if (flushUnderWay) return;
        var cut = state.beginFlush();
        if (cut == null) return;
        flushUnderWay = true;
        keeper.tell(new StoreFlusher.Flush(
                cut, new SnapshotMetadata(state.appliedIndex(), state.appliedTerm(), membership), flushed));
    }
}
