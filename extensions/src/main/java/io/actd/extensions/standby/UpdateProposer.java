package io.actd.extensions.standby;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.mvcc.revision.RevisionRecord;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Proposes the updates of one {@link Attempt} in order, without waiting for each. They are valid only in the epoch in
 * which it was created. After a failure the task must begin again from the applied state. Confined to the task's actor.
 */
final class UpdateProposer {
    private static final int BATCH_BYTES = 128 << 10;
    private static final long MAX_IN_FLIGHT_BYTES = 4 << 20;

    /** Counted for each entry, which limits the number of small ones in flight. */
    private static final int ENTRY_BYTES = 2048;

    /** Limits the time for which {@link #produce} occupies its actor. */
    private static final int STEPS_PER_MESSAGE = 10_000;

    private record InFlight(CompletableFuture<?> applied, long bytes) {}

    /** The state when the proposer was created. */
    final StandbyState state;

    private final Attempt attempt;
    private final LocalMember member;
    private final UserBarrier barrier;
    private final long term;
    private final long maxInFlightBytes;
    private final Deque<InFlight> inFlight = new ArrayDeque<>();
    private long inFlightBytes;

    private final StandbyUpdate.Records.Builder batch = StandbyUpdate.Records.newBuilder();
    private long batchBytes;
    private long lastRevision;

    UpdateProposer(Attempt attempt, long term) {
        this.attempt = attempt;
        this.member = attempt.member;
        this.barrier = new UserBarrier(attempt);
        this.term = term;
        this.state = member.state();
        this.maxInFlightBytes = Math.min(MAX_IN_FLIGHT_BYTES, member.api.proposalLimitBytes() / 2);
        this.lastRevision = member.revision();
        batch.setAfterRevision(lastRevision);
    }

    /** Returns the revision of the last added record, or else that of the store when the proposer was created. */
    long lastRevision() {
        return lastRevision;
    }

    /** Adds the next record of the source's bucket {@code key}. The caller must heed {@link #hasRoom}. */
    void add(RevisionRecord record) {
        var key = record.key();
        var value = record.value();
        member.checks.requireEntrySize("a key-value", value.length);
        long revision = record.revision();
        boolean isFull = batchBytes > 0 && batchBytes + value.length > BATCH_BYTES;
        boolean isFragmented = !batch.getAfterKey().isEmpty();
        if (revision == lastRevision) {
            if (isFull) sendRecords(true);
        } else if (isFull || isFragmented || state.getPhase() != Phase.SEEDING) {
            endRevision();
        }
        batch.addRecords(StandbyUpdate.Record.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setValue(UnsafeByteOperations.unsafeWrap(value)));
        batchBytes += (long) key.length + value.length;
        lastRevision = revision;
    }

    /** Proposes the added records, whose last revision must be complete. */
    void endRevision() {
        if (batchBytes > 0) sendRecords(false);
    }

    private void sendRecords(boolean fragment) {
        var records = batch.setFragment(fragment).build();
        // As for clients, deletes are accepted when the store is full, because they lead out of that state.
        if (!records.getRecordsList().stream().allMatch(record -> RevisionRecord.isTombstoneKey(record.getKey()))) {
            member.checks.requireRoom(member.api.state(), batchBytes);
        }
        send(StandbyUpdate.newBuilder().setRecords(records));
        if (fragment) batch.setAfterKey(records.getRecordsList().getLast().getKey());
        else batch.clearAfterKey().setAfterRevision(lastRevision);
        batch.clearRecords();
        batchBytes = 0;
    }

    /** Runs a step that may add a record whenever there is room for one, until the step returns false. */
    CompletionStage<Void> produce(BooleanSupplier step) {
        return attempt.repeat(() -> {
            for (int steps = 0; steps < STEPS_PER_MESSAGE && hasRoom(); steps++) {
                if (!step.getAsBoolean()) return Stages.of(false);
            }
            return awaitRoom().thenApply(room -> true);
        });
    }

    /** Compacts after the added records, and waits for that. During the seeding, this may advance the revision. */
    CompletionStage<Void> compact(long revision) {
        endRevision();
        // A compaction names no revision that it follows, so it would skip the records of a rejected proposal.
        return awaitApplied()
                .thenCompose(applied -> commit(StandbyUpdate.newBuilder().setCompactRevision(revision)))
                .thenRun(() -> {
                    lastRevision = Math.max(lastRevision, revision);
                    batch.setAfterRevision(lastRevision);
                });
    }

    /** Merges a change into the replicated state, and waits until it is applied. */
    CompletionStage<Void> commit(StandbyState.Builder change) {
        return commit(StandbyUpdate.newBuilder().setState(change));
    }

    /** Proposes an update, and waits until it and all earlier ones are applied. */
    CompletionStage<Void> commit(StandbyUpdate.Builder update) {
        send(update);
        return awaitApplied();
    }

    /** Proposes an update. If it fails, a later call of this proposer does. */
    void send(StandbyUpdate.Builder update) {
        var command = update.setEpoch(state.getEpoch()).build();
        long bytes = (long) command.getSerializedSize() + ENTRY_BYTES;
        // The records of the first copy come from the same snapshot as its users.
        var applied = command.hasRecords() && state.getPhase() != Phase.SEEDING
                ? barrier.pass(() -> member.propose(command, term))
                : member.propose(command, term);
        inFlight.add(new InFlight(applied, bytes));
        inFlightBytes += bytes;
    }

    /** Returns whether records wait for the users that were valid at them. */
    boolean waitsForUsers() {
        return barrier.isWaiting();
    }

    /**
     * Returns whether another record may be added.
     *
     * @throws java.util.concurrent.CompletionException if a proposal has failed
     */
    boolean hasRoom() {
        while (!inFlight.isEmpty() && inFlight.peek().applied().isDone()) {
            var oldest = inFlight.remove();
            inFlightBytes -= oldest.bytes();
            oldest.applied().join();
        }
        return inFlightBytes < maxInFlightBytes;
    }

    /** Waits until a quarter of the room is free, so that the actor does not wake up for each entry. */
    CompletionStage<?> awaitRoom() {
        if (hasRoom()) return Stages.done();
        long excessBytes = inFlightBytes - maxInFlightBytes * 3 / 4;
        var needed = inFlight.getFirst();
        for (var entry : inFlight) {
            if (excessBytes <= 0) break;
            excessBytes -= entry.bytes();
            needed = entry;
        }
        return afterOldestAnd(needed);
    }

    CompletionStage<Void> awaitApplied() {
        return attempt.repeat(() -> {
            hasRoom();
            return inFlight.isEmpty() ? Stages.of(false) : afterOldestAnd(inFlight.getLast());
        });
    }

    /** The stage does not fail, because only the oldest failure is a cause. {@link #hasRoom} throws that one. */
    private CompletionStage<Boolean> afterOldestAnd(InFlight entry) {
        return attempt.await(CompletableFuture.allOf(inFlight.getFirst().applied(), entry.applied()))
                .handle((applied, failure) -> true);
    }
}
