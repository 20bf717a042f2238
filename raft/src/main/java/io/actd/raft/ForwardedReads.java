package io.actd.raft;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads that a follower has asked its leader about (thesis §6.4). Bounded by the number that the owner admits, and by
 * age.
 *
 * <p>In messages a read has a number of its own, counted from a random start. Read ids begin anew with each process. So
 * without that number, a late answer to a read of the last process could be taken for the answer to a new read, with an
 * index that is too low.
 */
final class ForwardedReads {
    private record PendingRead(long readId, long atTick) {}

    private final Map<Long, PendingRead> byNumber = new LinkedHashMap<>();
    private long nextNumber;
    private long ticks;

    ForwardedReads(long firstNumber) {
        this.nextNumber = firstNumber;
    }

    /** Returns the number under which the leader is asked. */
    long register(long readId) {
        long number = nextNumber++;
        byNumber.put(number, new PendingRead(readId, ticks));
        return number;
    }

    /** The id of the read with that number, which is now answered; null if it is unknown or was given up. */
    @Nullable
    Long complete(long number) {
        PendingRead read = byNumber.remove(number);
        return read == null ? null : read.readId();
    }

    /** One tick passed; returns the reads that were asked {@code timeoutTicks} ago and gives them up. */
    List<Long> tick(int timeoutTicks) {
        ticks++;
        List<Long> expired = new ArrayList<>();
        var oldestFirst = byNumber.values().iterator();
        while (oldestFirst.hasNext()) {
            PendingRead read = oldestFirst.next();
            if (ticks - read.atTick() < timeoutTicks) {
                break;
            }
            expired.add(read.readId());
            oldestFirst.remove();
        }
        return expired;
    }

    /** Gives up all reads and returns their ids. */
    List<Long> abortAll() {
        List<Long> all = byNumber.values().stream().map(PendingRead::readId).toList();
        byNumber.clear();
        return all;
    }
}
