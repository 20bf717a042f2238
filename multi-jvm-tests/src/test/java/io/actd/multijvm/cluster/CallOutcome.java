package io.actd.multijvm.cluster;

/** The outcome of a call, as far as its client knows it. */
enum CallOutcome {
    /** The server has executed the call. */
    SUCCEEDED,
    /** The server has not executed the call. */
    REJECTED,
    /** The server may have executed the call, or may still execute it. */
    UNKNOWN;

    /** Whether the server has responded, so that the connection is still usable. */
    boolean isKnown() {
        return this != UNKNOWN;
    }
}
