package io.actd.requests;

/**
 * Where the time of a client's call has gone. For diagnosis only: steps that run at the same time may lose an update.
 */
@SuppressWarnings("EnumOrdinal") // an EnumMap would box a number for each step of each call
public final class CallTimes {
    /** What a call waits for. */
    public enum Phase {
        /** Its turn or its memory, in the transport and in the scheduler. */
        QUEUE,
        /** The leader's confirmation, and the entries before it. */
        READ_INDEX,
        /** Replication, the disks and the applier. */
        LOG,
        /** The store. */
        READ
    }

    private static final int PHASES = Phase.values().length;

    private final long[] nanos = new long[PHASES];

    void add(Phase phase, long moreNanos) {
        nanos[phase.ordinal()] += moreNanos;
    }

    /** Returns the sum over the steps that have ended. */
    public long nanos(Phase phase) {
        return nanos[phase.ordinal()];
    }
}
