package io.actd.raft;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads for which a follower has requested a read index from its leader (thesis §6.4). Bounded by the caller's
 * admission limit and by a timeout.
 *
 * <p>Messages identify a read by a sequence number with a random start, because read ids restart with each process.
 * Otherwise a delayed response for the previous process could complete a new read with an index that is too low.
 */
final class ForwardedReads {
    private record PendingRead(long readId, long atTick) {}

    private final SequencedMap<Long, PendingRead> byNumber = new LinkedHashMap<>();
    private long nextNumber;
    private long ticks;

    ForwardedReads(long firstNumber) {
        this.nextNumber = firstNumber;
    }

    /** Registers a read and returns the sequence number to send to the leader. */
    long register(long readId) {
        long number = nextNumber++;
        byNumber.put(number, new PendingRead(readId, ticks));
        return number;
    }

    /** Removes the read with this sequence number and returns its id; null if it is unknown or was aborted. */
    @Nullable
    Long complete(long number) {
        PendingRead read = byNumber.remove(number);
        return read == null ? null : read.readId();
    }

    /** Advances one tick, and drops the reads that have waited for {@code timeoutTicks}. */
    void tick(int timeoutTicks, LongConsumer onDropped) {
        ticks++;
        while (!byNumber.isEmpty() && ticks - byNumber.firstEntry().getValue().atTick() >= timeoutTicks) {
            onDropped.accept(byNumber.pollFirstEntry().getValue().readId());
        }
    }

    /** Drops all reads. */
    void abortAll(LongConsumer onDropped) {
        byNumber.values().forEach(read -> onDropped.accept(read.readId()));
        byNumber.clear();
    }
}
