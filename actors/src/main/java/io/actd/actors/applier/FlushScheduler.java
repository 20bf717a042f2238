package io.actd.actors.applier;

import io.actd.actors.api.LogMemory;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.StateMachine;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides when the {@link Applier} hands the store's write buffer to the {@link StoreFlusher}, and when applying must
 * wait for that. Confined to the applier.
 *
 * <p>One flush is in progress at a time. It begins on request, or when the buffer exceeds {@link #FLUSH_BYTES}. Entries
 * may be applied before they are in the local WAL, so a flush is held until they are (ADR 24).
 */
final class FlushScheduler {
    /**
     * Small enough that buffered records are released before the garbage collector promotes them to the old generation.
     */
    private static final long FLUSH_BYTES = 1 << 20;

    /** How far the flush has come. */
    private sealed interface State {}

    private record Idle() implements State {}

    /**
     * The flush waits until the WAL has its entries.
     *
     * @param pausesApplying true after a canceled flush, so that large commands cannot cancel one flush after another
     */
    private record Held(StoreFlusher.Flush flush, boolean pausesApplying) implements State {}

    private record Writing() implements State {}

    private final ApplierDependencies dependencies;
    private final ActorRef<Applier.Command> applier;
    private final ActorRef<Applier.Report> owner;
    private final StateMachine machine;
    private final MemoryBudgets memory;
    private final MemoryBudgets.Pool unflushed;
    private State state = new Idle();

    /** Whether the next flush should begin as soon as it can. */
    private boolean due;

    FlushScheduler(
            ApplierDependencies dependencies, ActorRef<Applier.Command> applier, ActorRef<Applier.Report> owner) {
        this.dependencies = dependencies;
        this.applier = applier;
        this.owner = owner;
        this.machine = dependencies.machine();
        this.memory = dependencies.environment().memory();
        this.unflushed = memory.of(LogMemory.UNFLUSHED);
    }

    /** Makes {@link #flushIfDue} begin a flush as soon as it can. */
    void request() {
        due = true;
    }

    /** Returns whether no entry may be applied until the current flush has advanced. */
    boolean pausesApplying() {
        return switch (state) {
            case Idle idle -> false;
            case Held held -> held.pausesApplying() || unflushed.isFull();
            case Writing writing -> unflushed.isFull();
        };
    }

    /** Charges the current size of the write buffer to {@link LogMemory#UNFLUSHED}. */
    void recordMemory() {
        unflushed.setUsedBytes(machine.view().store().backend().bufferedBytes());
        memory.onStateChanged();
    }

    /** Begins a flush if one is due, and hands it to the flusher once the WAL has its entries. */
    void flushIfDue() {
        if (state instanceof Held held && held.flush().batch().isCanceled()) state = beginFlush(true);
        else if (state instanceof Idle && (due || unflushed.usedBytes() > FLUSH_BYTES)) state = beginFlush(false);
        if (state instanceof Held held && isPersisted(held.flush().snapshot())) {
            dependencies.flusher().tell(held.flush());
            dependencies.flushTimer().start();
            state = new Writing();
        }
    }

    void onFlushed() {
        dependencies.flushTimer().stop();
        state = new Idle();
    }

    /** Drops a flush that the flusher has not received, because a snapshot has replaced its store. */
    void onStoreReplaced() {
        if (state instanceof Held) state = new Idle();
    }

    private State beginFlush(boolean pausesApplying) {
        due = false;
        var applied = machine.snapshotMetadata();
        var batch = machine.beginFlush(() -> isPersisted(applied));
        if (batch == null) return new Idle();
        if (!isPersisted(applied)) owner.tell(new Applier.AwaitPersisted(applied.index()));
        return new Held(new StoreFlusher.Flush(batch, applied, applier), pausesApplying);
    }

    /** Returns whether the WAL durably has all entries up to this one. Thread-safe. */
    private boolean isPersisted(SnapshotMetadata applied) {
        return applied.index() <= dependencies.persistedIndex().getAsLong();
    }
}
