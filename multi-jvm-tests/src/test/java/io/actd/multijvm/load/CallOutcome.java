package io.actd.multijvm.load;

/** The outcome of a call, as far as its client knows it. */
enum CallOutcome {
    /** The server has executed the call. */
    ANSWERED,
    /** The server has not executed the call. */
    REFUSED,
    /** The server may have executed the call, or may still execute it. */
    UNKNOWN;

    /** Whether the server has responded, so that the connection is still usable. */
    boolean isKnown() {
        return this != UNKNOWN;
    }
}
