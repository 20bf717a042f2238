package io.actd.raft;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.LongConsumer;

/**
 * Reads for which a follower has requested a read index from its leader (thesis §6.4). A response also completes all
 * earlier reads, because its request was sent after they had arrived. So only the newest request needs to be repeated
 * if a message may be lost, and a late response still counts.
 *
 * <p>Messages identify a read by a sequence number with a random start, because read ids restart with each process.
 * Otherwise a delayed response for the previous process could complete a new read with an index that is too low.
 */
final class ForwardedReads {
    /** Beyond this number, the oldest reads are dropped. */
    static final int MAX_PENDING = 1 << 16;

    /**
     * The IDs of the reads, oldest first. Their sequence numbers are consecutive, and end before {@link #nextNumber}.
     */
    private final Queue<Long> readIds = new ArrayDeque<>();

    private long nextNumber;
    private int ticksSinceRequest;

    ForwardedReads(long firstNumber) {
        this.nextNumber = firstNumber;
    }

    /** Registers a read, for which the caller must request {@link #newestNumber}. */
    void register(long readId, LongConsumer onDropped) {
        if (readIds.size() == MAX_PENDING) onDropped.accept(readIds.remove());
        readIds.add(readId);
        nextNumber++;
        ticksSinceRequest = 0;
    }

    /** Returns the sequence number of the last read that was registered. */
    long newestNumber() {
        return nextNumber - 1;
    }

    /** Removes the read with this sequence number and all earlier ones. An unknown number removes none. */
    void complete(long number, LongConsumer onCompleted) {
        long laterReads = newestNumber() - number;
        while (laterReads >= 0 && readIds.size() > laterReads) onCompleted.accept(readIds.remove());
    }

    /** Advances one tick, and returns whether the newest request must be repeated now. */
    boolean tick(int repeatTicks) {
        return !readIds.isEmpty() && ++ticksSinceRequest % repeatTicks == 0;
    }

    /** Drops all reads. */
    void abortAll(LongConsumer onDropped) {
        while (!readIds.isEmpty()) onDropped.accept(readIds.remove());
    }
}
