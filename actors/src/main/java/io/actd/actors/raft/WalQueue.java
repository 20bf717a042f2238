package io.actd.actors.raft;

import io.actd.actors.api.OperationTimer;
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
 * Batches WAL writes (group commit). One batch is in flight at the {@link WalWriter} while the next accumulates here.
 * Messages that depend on a batch are held until it is durable.
 */
final class WalQueue {
    /** The records of one write, and what waits for them. It no longer changes once it is being written. */
    static final class Batch {
        final List<Entry> entries;

        /** The last entry id of each {@link Effect.Persist}, reported to the Raft core once the batch is durable. */
        final List<EntryId> lastIds = new ArrayList<>();

        /** Messages to send once the batch is durable. */
        final List<Message> thenSend = new ArrayList<>();

        @Nullable
        HardState hardState;

        @Nullable
        SnapshotMetadata snapshot;

        /** Peers may still need entries from this index on to be read from disk. */
        long keepFromIndex = Long.MAX_VALUE;

        /** Whether the log restarts after {@link #snapshot}. */
        boolean restarts;

        boolean mustSync;

        Batch(int expectedEntries) {
            entries = new ArrayList<>(expectedEntries);
        }

        boolean isEmpty() {
            return entries.isEmpty() && lastIds.isEmpty() && hardState == null && snapshot == null;
        }

        WalBatch records() {
            return new WalBatch(entries, hardState, snapshot, true, keepFromIndex);
        }
    }

    private final ActorRef<WalWriter.Append> writer;
    private final OperationTimer timer;
    /** Batches to write separately, before the open one. */
    private final Deque<Batch> sealed = new ArrayDeque<>();

    private Batch open = new Batch(0);
    private @Nullable Batch inFlight;
    private long batchId;
    /** The latest hard state, written or queued. */
    private HardState hardState = HardState.ZERO;
    /**
     * Index of the last installed snapshot. The saved commit index never drops below it, which would invalidate the
     * snapshot record.
     */
    private long restartIndex;
    /** Bytes of the entries added since the last snapshot record. */
    private long bytesSinceSnapshot;

    WalQueue(ActorRef<WalWriter.Append> writer, OperationTimer timer) {
        this.writer = writer;
        this.timer = timer;
    }

    /** Initializes the queue with the state recovered from the WAL. */
    void onRecovered(HardState state, long bytesAfterSnapshot) {
        hardState = state;
        bytesSinceSnapshot = bytesAfterSnapshot;
    }

    void add(Effect.Persist persist) {
        var entries = open.entries;
        for (var entry : persist.entries()) {
            // An overwritten suffix that is still queued need not be written.
            while (!entries.isEmpty() && entries.getLast().index() >= entry.index()) entries.removeLast();
            entries.add(entry);
            bytesSinceSnapshot += entry.sizeBytes();
        }
        if (persist.hardState() != null) {
            hardState = withMinCommitIndex(persist.hardState(), restartIndex);
            open.hardState = hardState;
        }
        open.lastIds.add(persist.last());
        for (var message : persist.thenSend()) {
            // A batch that waits for a slow disk would otherwise release thousands of acknowledgements at once.
            if (!open.thenSend.isEmpty() && supersedes(message, open.thenSend.getLast())) open.thenSend.removeLast();
            open.thenSend.add(message);
        }
        open.mustSync |= persist.mustSync();
    }

    private static boolean supersedes(Message later, Message earlier) {
        return later instanceof Message.AppendEntriesResponse next
                && earlier instanceof Message.AppendEntriesResponse previous
                && !next.rejected()
                && !previous.rejected()
                && next.term() == previous.term()
                && next.to() == previous.to()
                && next.matchIndex() >= previous.matchIndex();
    }

    /**
     * Queues a snapshot record: the store holds all entries up to it. The log still contains the snapshot's last entry.
     *
     * @param keepFromIndex entries from this index on may still be read back
     */
    void add(SnapshotMetadata snapshot, long keepFromIndex) {
        bytesSinceSnapshot = 0;
        open.snapshot = snapshot;
        open.keepFromIndex = keepFromIndex;
        open.mustSync = true;
    }

    /**
     * Queues the record of a snapshot received from the leader, after which the log restarts. Later entries come from a
     * leader that has the snapshot's entries, so they never conflict with it (Leader Completeness, §5.4).
     */
    void restart(SnapshotMetadata snapshot) {
        if (!open.isEmpty()) sealed.add(open);
        restartIndex = snapshot.index();
        hardState = withMinCommitIndex(hardState, restartIndex);
        var restart = new Batch(0);
        restart.snapshot = snapshot;
        restart.hardState = hardState;
        restart.restarts = true;
        sealed.add(restart);
        open = new Batch(0);
    }

    long bytesSinceSnapshot() {
        return bytesSinceSnapshot;
    }

    private static HardState withMinCommitIndex(HardState state, long minIndex) {
        return state.commitIndex() >= minIndex ? state : new HardState(state.currentTerm(), state.votedFor(), minIndex);
    }

    /**
     * Sends the next batch if the writer is idle. A commit index change alone waits for a batch that must be synced.
     */
    void writeNext() {
        if (inFlight != null) return;
        var next = sealed.poll();
        if (next == null) {
            if (!open.mustSync) return;
            next = open;
            open = new Batch(next.entries.size());
        }
        inFlight = next;
        timer.start();
        writer.tell(new WalWriter.Append(next.records(), ++batchId));
    }

    /** Completes and returns the in-flight batch, and sends the next. */
    Batch onPersisted(long persistedBatchId) {
        var done = inFlight;
        Invariant.check(done != null && persistedBatchId == batchId, "one-batch-in-flight", persistedBatchId, batchId);
        timer.stop();
        inFlight = null;
        writeNext();
        return Objects.requireNonNull(done);
    }
}
