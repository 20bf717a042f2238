package io.actd.extensions.standby;

import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.api.LogMemory;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Proposes the updates of one task in order, without waiting for each. They are valid only in the epoch in which the
 * task has begun. After a failure the task must begin again from the applied state. Blocking; not thread-safe.
 */
final class UpdateProposer {
    private static final int BATCH_BYTES = 128 << 10;
    private static final long MAX_IN_FLIGHT_BYTES = 4 << 20;

    /** Counted for each entry, which limits the number of small ones in flight. */
    private static final int ENTRY_BYTES = 2048;

    private record InFlight(CompletableFuture<?> applied, long bytes) {}

    /** The state when the task began. */
    final StandbyState state;

    private final LocalMember member;
    private final long term;
    private final long maxInFlightBytes;
    private final Queue<InFlight> inFlight = new ArrayDeque<>();
    private long inFlightBytes;

    private final StandbyUpdate.Records.Builder batch = StandbyUpdate.Records.newBuilder();
    private long batchBytes;
    private long lastRevision;

    /** @param term the only term in which this member may append the updates, as its leader; 0 for any */
    UpdateProposer(LocalMember member, long term) {
        this.member = member;
        this.term = term;
        this.state = member.state();
        this.maxInFlightBytes = Math.min(
                MAX_IN_FLIGHT_BYTES, member.api.memory().of(LogMemory.PROPOSALS).limitBytes() / 2);
        this.lastRevision = member.revision();
        batch.setAfterRevision(lastRevision);
    }

    /** Returns whether the member still runs, and leads if the task needs that. */
    boolean isCurrent() {
        var status = member.api.status();
        return !member.isClosed() && (term == 0 || (status.isLeader() && status.term() == term));
    }

    /** Returns the revision of the last added record, or else that of the store when the task began. */
    long lastRevision() {
        return lastRevision;
    }

    /** Adds the next record of the source's bucket {@code key}. */
    void add(byte[] key, byte[] value) {
        member.checks.requireEntrySize("a key-value", value.length);
        long revision = RevisionKeys.main(key);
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
        if (!records.getRecordsList().stream()
                .allMatch(record -> record.getKey().size() == RevisionKeys.TOMBSTONE_LENGTH)) {
            member.checks.requireRoom(member.api.state(), batchBytes);
        }
        send(StandbyUpdate.newBuilder().setRecords(records));
        if (fragment) batch.setAfterKey(records.getRecordsList().getLast().getKey());
        else batch.clearAfterKey().setAfterRevision(lastRevision);
        batch.clearRecords();
        batchBytes = 0;
    }

    /** Compacts after the added records, and waits for that. During the seeding, this may advance the revision. */
    void compact(long revision) {
        endRevision();
        // A compaction names no revision that it follows, so it would skip the records of a rejected proposal.
        awaitApplied();
        commit(StandbyUpdate.newBuilder().setCompactRevision(revision));
        lastRevision = Math.max(lastRevision, revision);
        batch.setAfterRevision(lastRevision);
    }

    /** Merges a change into the replicated state, and waits until it is applied. */
    void commit(StandbyState.Builder change) {
        commit(StandbyUpdate.newBuilder().setState(change));
    }

    /** Proposes an update, and waits until it and all earlier ones are applied. */
    void commit(StandbyUpdate.Builder update) {
        send(update);
        awaitApplied();
    }

    void awaitApplied() {
        while (!inFlight.isEmpty()) awaitOldest();
    }

    private void send(StandbyUpdate.Builder update) {
        var api = member.api;
        var command = api.internalCommand(InternalRaftRequest.newBuilder()
                .setUnixMillis(api.state().proposals().unixMillis())
                .setStandbyUpdate(update.setEpoch(state.getEpoch())));
        long bytes = command.heldBytes() + ENTRY_BYTES;
        while (!inFlight.isEmpty()
                && (inFlight.peek().applied().isDone() || inFlightBytes + bytes > maxInFlightBytes)) {
            awaitOldest();
        }
        Consumer<ResponseCallback> propose = term == 0
                ? callback -> api.propose(command, callback)
                : callback -> api.proposeInTerm(term, command, callback);
        inFlight.add(new InFlight(ResponseCallback.ask(propose, Message.class), bytes));
        inFlightBytes += bytes;
    }

    private void awaitOldest() {
        var oldest = inFlight.remove();
        inFlightBytes -= oldest.bytes();
        member.join(oldest.applied());
    }
}
