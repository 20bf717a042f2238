package io.actd.requests;

import io.actd.requests.CallContext.Phase;

/**
 * Where the time of a client's call has gone. For diagnosis only: steps that run at the same time may lose an update.
 */
@SuppressWarnings("EnumOrdinal") // an EnumMap would box a number for each step of each call
final class CallTimes {

    private static final int PHASES = Phase.values().length;

    private final long[] nanos = new long[PHASES];

    void add(Phase phase, long moreNanos) {
        nanos[phase.ordinal()] += moreNanos;
    }

    /** Returns the sum over the steps that have ended. */
    long nanos(Phase phase) {
        return nanos[phase.ordinal()];
    }
}
