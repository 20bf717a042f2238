package io.actd.extensions.inspection.kubernetes;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import java.io.IOException;

/** Counts the heap that the decoding of one value takes. Nothing is ever refunded, so it also bounds the time. */
final class DecodingBudget {
    /** A map entry with the objects of its key and value. */
    private static final int NODE_BYTES = 128;

    private static final int MAX_DEPTH = 100;

    /**
     * Only whole steps are reserved, so an ordinary object never waits for memory. The number of threads bounds the
     * remainders.
     */
    private static final int STEP_BYTES = 256 << 10;

    /** The value is too large or too deep. */
    static final class ExceededException extends IOException {}

    private final long limitBytes;
    private final MemoryBudgets.Reservation memory;
    private long usedBytes;
    private long reservedBytes;

    DecodingBudget(long limitBytes, MemoryBudgets.Reservation memory) {
        this.limitBytes = limitBytes;
        this.memory = memory;
    }

    void chargeNode(int depth) throws ExceededException {
        if (depth > MAX_DEPTH) throw new ExceededException();
        charge(NODE_BYTES);
    }

    /**
     * Charges for a text of this many characters. A string may have two bytes for each character, and the output is
     * copied once.
     */
    void chargeText(int length) throws ExceededException {
        charge(2L * length);
    }

    /** Charges for a further parser, or for an exception with its stack trace. */
    void chargeAttempt() throws ExceededException {
        charge(16L * NODE_BYTES);
    }

    private void charge(long bytes) throws ExceededException {
        usedBytes += bytes;
        if (usedBytes > limitBytes) throw new ExceededException();
        if (usedBytes - reservedBytes < STEP_BYTES) return;
        reservedBytes = usedBytes - usedBytes % STEP_BYTES;
        EtcdError.TOO_MANY_REQUESTS.throwIf(!memory.tryGrowTo(reservedBytes));
    }

    long usedBytes() {
        return usedBytes;
    }
}
