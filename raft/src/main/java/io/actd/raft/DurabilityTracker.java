package io.actd.raft;

import io.actd.raft.invariant.Invariant;
import java.util.ArrayDeque;

/**
 * Tracks which part of this member's state is durable and which writes are in flight, so that a message is sent only
 * after the state it depends on is on disk.
 *
 * <p>Writes become durable in request order. An entry that is overwritten while its write is in flight must not count
 * when that write completes. This holds even if an identical entry is appended again later, because a crash in between
 * leaves the overwriting entry on disk. A truncation therefore lowers the index up to which outstanding writes count.
 */
final class DurabilityTracker {
    private final ArrayDeque<Write> outstanding = new ArrayDeque<>();
    private HardState hardState;
    private long index;

    /** One in-flight {@link Effect.Persist}. */
    private static final class Write {
        final EntryId last;
        final HardState hardState;

        /** This write makes the current log durable up to this index. */
        long validUpToIndex;

        Write(EntryId last, HardState hardState) {
            this.last = last;
            this.hardState = hardState;
            this.validUpToIndex = last.index();
        }
    }

    DurabilityTracker(HardState hardState, long index) {
        this.hardState = hardState;
        this.index = index;
    }

    /** Returns the highest durable log index. */
    long index() {
        return index;
    }

    /** Returns the commit index in the durable hard state. */
    long commitIndex() {
        return hardState.commitIndex();
    }

    /** Returns whether this term and this vote are durable. */
    boolean isDurable(long term, long vote) {
        return hardState.currentTerm() == term && hardState.votedFor() == vote;
    }

    /**
     * Records a requested write. Once it is durable, the log ends at {@code last} and the hard state is {@code state}.
     */
    void onWriteRequested(EntryId last, HardState state) {
        outstanding.addLast(new Write(last, state));
    }

    /**
     * Records that the log was truncated: entries from {@code fromIndex} on no longer count, whether durable or in
     * flight.
     */
    void onTruncated(long fromIndex) {
        index = Math.min(index, fromIndex - 1);
        for (Write write : outstanding) write.validUpToIndex = Math.min(write.validUpToIndex, fromIndex - 1);
    }

    /** Records that the state machine is durable up to {@code snapshotIndex}, regardless of what the log holds. */
    void advanceTo(long snapshotIndex) {
        index = Math.max(index, snapshotIndex);
    }

    /** Completes outstanding writes in order, up to and including the first one that ends at {@code last}. */
    void onPersisted(EntryId last) {
        while (!outstanding.isEmpty()) {
            Write write = outstanding.removeFirst();
            index = Math.max(index, write.validUpToIndex);
            hardState = write.hardState;
            if (write.last.equals(last)) return;
        }
        Invariant.check(false, "persisted-was-requested", last);
    }
}
