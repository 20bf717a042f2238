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
     * @param lasts last entry ids, one for each {@link Effect.Persist} in the batch; the rules get them when it is
     *     durable
     * @param thenSend messages to send to the peers when it is durable
     * @param saved the snapshot mark written with it, null if there is none
     * @param restart the same mark if the log restarts behind it, else null
     */
    record UnderWay(
            List<EntryId> lasts,
            List<Message> thenSend,
            @Nullable SnapshotMetadata saved,
            @Nullable SnapshotMetadata restart) {}

    private static final class Forming {
        final List<Entry> entries;
        final List<EntryId> lasts = new ArrayList<>();
        final List<Message> thenSend = new ArrayList<>();

        @Nullable
        HardState hardState;

        @Nullable
        SnapshotMetadata mark;

        /** Entries from this index on may be needed from disk by peers. */
        long keepFromIndex = Long.MAX_VALUE;

        boolean restarts;
        boolean mustSync;

        Forming(int likelyEntries) {
            entries = new ArrayList<>(likelyEntries);
        }

        boolean isEmpty() {
            return entries.isEmpty() && lasts.isEmpty() && hardState == null && mark == null;
        }

        WalBatch batch() {
            return new WalBatch(entries, hardState, mark, true, keepFromIndex);
        }

        UnderWay underWay() {
            return new UnderWay(lasts, thenSend, mark, restarts ? mark : null);
        }
    }

    private final ActorRef<WalWriter.Append> writer;
    /** Batches to be written before the forming one, each by itself. */
    private final Deque<Forming> sealed = new ArrayDeque<>();

    private Forming forming = new Forming(0);
    private @Nullable UnderWay underWay;
    private long ticket;
    /** The last hard state that was written or is on its way. */
    private HardState hardState = HardState.ZERO;
    /**
     * Index of the last installed store. The saved commit index never falls below it, or the mark of that store would
     * not count.
     */
    private long restartIndex;
    /** Bytes of the entries added since the last mark. */
    private long bytesSinceMark;

    WalQueue(ActorRef<WalWriter.Append> writer) {
        this.writer = writer;
    }

    /** Takes over the state found in the log. */
    void recovered(HardState state, long bytesBehindMark) {
        hardState = state;
        bytesSinceMark = bytesBehindMark;
    }

    void add(Effect.Persist persist) {
        var entries = forming.entries;
        for (var entry : persist.entries()) {
            // A replaced suffix that was never written need not be written at all.
            while (!entries.isEmpty() && entries.getLast().index() >= entry.index()) entries.removeLast();
            entries.add(entry);
            bytesSinceMark += entry.sizeBytes();
        }
        if (persist.hardState() != null) {
            hardState = committing(persist.hardState(), restartIndex);
            forming.hardState = hardState;
        }
        forming.lasts.add(persist.last());
        forming.thenSend.addAll(persist.thenSend());
        forming.mustSync |= persist.mustSync();
    }

    /**
     * Writes a mark: the store holds everything up to it. The log still has the marked entry.
     *
     * @param keepFromIndex entries from there on may still be read back
     */
    void add(SnapshotMetadata snapshotMark, long keepFromIndex) {
        bytesSinceMark = 0;
        forming.mark = snapshotMark;
        forming.keepFromIndex = keepFromIndex;
        forming.mustSync = true;
    }

    /**
     * A store received from the leader is to be installed: the log restarts behind its mark. Later entries come from a
     * leader that has the mark, so they never contradict it (Leader Completeness, §5.4).
     */
    void restart(SnapshotMetadata snapshotMark) {
        if (!forming.isEmpty()) sealed.add(forming);
        restartIndex = snapshotMark.index();
        hardState = committing(hardState, restartIndex);
        var restart = new Forming(0);
        restart.mark = snapshotMark;
        restart.hardState = hardState;
        restart.restarts = true;
        sealed.add(restart);
        forming = new Forming(0);
    }

    long bytesSinceMark() {
        return bytesSinceMark;
    }

    private static HardState committing(HardState state, long atLeastIndex) {
        return state.commitIndex() >= atLeastIndex
                ? state
                : new HardState(state.currentTerm(), state.votedFor(), atLeastIndex);
    }

    /**
     * Sends the next batch if the writer is free. A new commit index alone waits for the next batch with more in it.
     */
    void writeNext() {
        if (underWay != null) return;
        var next = sealed.poll();
        if (next == null) {
            if (!forming.mustSync) return;
            next = forming;
            forming = new Forming(next.entries.size());
        }
        underWay = next.underWay();
        writer.tell(new WalWriter.Append(next.batch(), ++ticket));
    }

    /** The batch under way is durable: returns it and sends the next. */
    UnderWay onPersisted(long persistedTicket) {
        var done = underWay;
        Invariant.check(done != null && persistedTicket == ticket, "one-batch-under-way", persistedTicket, ticket);
        underWay = null;
        writeNext();
        return Objects.requireNonNull(done);
    }
}
