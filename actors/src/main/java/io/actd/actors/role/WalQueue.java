package io.actd.actors.role;

import io.actd.actors.wal.WalWriter;
import io.actd.persistence.wal.WalBatch;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import io.actd.raft.Message;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Gathers what must be written to the log on disk. One batch is under way at the {@link WalWriter}, and the next one
 * forms here meanwhile. Messages that may only be sent once a batch is durable wait with it.
 */
final class WalQueue {
    /**
     * A batch that is being written.
     *
     * @param lastIds last entry ids, one for each {@link Effect.Persist} in the batch; the rules get them when it is
     *     durable
     * @param thenSend messages to send to the peers when it is durable
     * @param saved the snapshot mark written with it, null if there is none
     * @param restart the same mark if the log restarts behind it, else null
     */
    record InFlightBatch(
            List<EntryId> lastIds,
            List<Message> thenSend,
            @Nullable SnapshotMetadata saved,
            @Nullable SnapshotMetadata restart) {}

    private static final class BatchBuilder {
        final List<Entry> entries;
        final List<EntryId> lastIds = new ArrayList<>();
        final List<Message> thenSend = new ArrayList<>();

        @Nullable
        HardState hardState;

        @Nullable
        SnapshotMetadata snapshot;

        /** Entries from this index on may be needed from disk by peers. */
        long keepFromIndex = Long.MAX_VALUE;

        boolean restarts;
        boolean mustSync;

        BatchBuilder(int expectedEntries) {
            entries = new ArrayList<>(expectedEntries);
        }

        boolean isEmpty() {
            return entries.isEmpty() && lastIds.isEmpty() && hardState == null && snapshot == null;
        }

        WalBatch batch() {
            return new WalBatch(entries, hardState, snapshot, true, keepFromIndex);
        }

        InFlightBatch inFlight() {
            return new InFlightBatch(lastIds, thenSend, snapshot, restarts ? snapshot : null);
        }
    }

    private final ActorRef<WalWriter.Append> writer;
    /** Batches to be written before the forming one, each by itself. */
    private final Deque<BatchBuilder> sealed = new ArrayDeque<>();

    private BatchBuilder open = new BatchBuilder(0);
    private @Nullable InFlightBatch inFlight;
    private long batchId;
    /** The last hard state that was written or is on its way. */
    private HardState hardState = HardState.ZERO;
    /**
     * Index of the last installed store. The saved commit index never falls below it, or the mark of that store would
     * not count.
     */
    private long restartIndex;
    /** Bytes of the entries added since the last mark. */
    private long bytesSinceSnapshot;

    WalQueue(ActorRef<WalWriter.Append> writer) {
        this.writer = writer;
    }

    /** Takes over the state found in the log. */
    void onRecovered(HardState state, long bytesAfterSnapshot) {
        hardState = state;
        bytesSinceSnapshot = bytesAfterSnapshot;
    }

    void add(Effect.Persist persist) {
        var entries = open.entries;
        for (var entry : persist.entries()) {
            // A replaced suffix that was never written need not be written at all.
            while (!entries.isEmpty() && entries.getLast().index() >= entry.index()) entries.removeLast();
            entries.add(entry);
            bytesSinceSnapshot += entry.sizeBytes();
        }
        if (persist.hardState() != null) {
            hardState = withMinCommitIndex(persist.hardState(), restartIndex);
            open.hardState = hardState;
        }
        open.lastIds.add(persist.last());
        open.thenSend.addAll(persist.thenSend());
        open.mustSync |= persist.mustSync();
    }

    /**
     * Writes a mark: the store holds everything up to it. The log still has the marked entry.
     *
     * @param keepFromIndex entries from there on may still be read back
     */
    void add(SnapshotMetadata snapshot, long keepFromIndex) {
        bytesSinceSnapshot = 0;
        open.snapshot = snapshot;
        open.keepFromIndex = keepFromIndex;
        open.mustSync = true;
    }

    /**
     * A store received from the leader is to be installed: the log restarts behind its mark. Later entries come from a
     * leader that has the mark, so they never contradict it (Leader Completeness, §5.4).
     */
    void restart(SnapshotMetadata snapshot) {
        if (!open.isEmpty()) sealed.add(open);
        restartIndex = snapshot.index();
        hardState = withMinCommitIndex(hardState, restartIndex);
        var restart = new BatchBuilder(0);
        restart.snapshot = snapshot;
        restart.hardState = hardState;
        restart.restarts = true;
        sealed.add(restart);
        open = new BatchBuilder(0);
    }

    long bytesSinceSnapshot() {
        return bytesSinceSnapshot;
    }

    private static HardState withMinCommitIndex(HardState state, long minIndex) {
        return state.commitIndex() >= minIndex ? state : new HardState(state.currentTerm(), state.votedFor(), minIndex);
    }

    /**
     * Sends the next batch if the writer is free. A new commit index alone waits for the next batch with more in it.
     */
    void writeNext() {
        if (inFlight != null) return;
        var next = sealed.poll();
        if (next == null) {
            if (!open.mustSync) return;
            next = open;
            open = new BatchBuilder(next.entries.size());
        }
        inFlight = next.inFlight();
        writer.tell(new WalWriter.Append(next.batch(), ++batchId));
    }

    /** The batch under way is durable: returns it and sends the next. */
    InFlightBatch onPersisted(long persistedBatchId) {
        var done = inFlight;
        Invariant.check(done != null && persistedBatchId == batchId, "one-batch-under-way", persistedBatchId, batchId);
        inFlight = null;
        writeNext();
        return Objects.requireNonNull(done);
    }
}
