package io.actd.raft;

import io.actd.raft.invariant.Invariant;
import java.util.ArrayDeque;

/**
 * Knows what part of this member's state is on disk, and which writes are under way. So messages leave only after the
 * state that they promise.
 *
 * <p>Writes become durable in the order in which they were asked for. An entry that is replaced while its write is
 * under way must not count when that write ends. This holds even if an equal entry comes back later: a crash in between
 * leaves the replacing entry on disk. So a truncation lowers the index up to which the outstanding writes count.
 */
final class DurabilityTracker {
    private final ArrayDeque<Write> outstanding = new ArrayDeque<>();
    private HardState hardState;
    private long index;

    /** One {@link Effect.Persist} under way. */
    private static final class Write {
        final EntryId last;
        final HardState hardState;

        /** This write makes the present log durable up to this index. */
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

    /** The log is durable up to here. */
    long index() {
        return index;
    }

    /** The commit index that is durable. */
    long commitIndex() {
        return hardState.commitIndex();
    }

    /** True if this term and this vote are durable. */
    boolean isDurable(long term, long vote) {
        return hardState.currentTerm() == term && hardState.votedFor() == vote;
    }

    /** A write is handed out: the log ends with {@code last} and the hard state is {@code state} once it is durable. */
    void onWriteRequested(EntryId last, HardState state) {
        outstanding.addLast(new Write(last, state));
    }

    /** The log was cut: what is on disk or being written from {@code fromIndex} on no longer counts. */
    void onTruncated(long fromIndex) {
        index = Math.min(index, fromIndex - 1);
        for (Write write : outstanding) {
            write.validUpToIndex = Math.min(write.validUpToIndex, fromIndex - 1);
        }
    }

    /** The state machine is durable up to {@code snapshotIndex}, whatever the log holds. */
    void advanceTo(long snapshotIndex) {
        index = Math.max(index, snapshotIndex);
    }

    /**
     * The oldest outstanding write is durable. If several were gathered, so are all up to the first one that ends with
     * {@code last}.
     */
    void onPersisted(EntryId last) {
        while (!outstanding.isEmpty()) {
            Write write = outstanding.removeFirst();
            index = Math.max(index, write.validUpToIndex);
            hardState = write.hardState;
            if (write.last.equals(last)) {
                return;
            }
        }
        Invariant.check(false, "persisted-was-asked", last);
    }
}
