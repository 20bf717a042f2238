package io.actd.persistence.operation;

/** An operation that only reads the applied state. */
public interface Query extends Operation {
    /**
     * Returns the response, which must be bounded in bytes or deferred. It may run on any thread, and runs again if a compaction,
     * a snapshot or a change of permissions has interfered.
     *
     * @param caller for a response that omits what the caller may not see
     * @throws io.actd.protocol.RequestException if the query is rejected
     */
    Result read(State state, Permissions caller);

    /** Returns the heap that is reserved while {@link #read} runs, for a query that may need far more than a page of records. */
    default long workingBytes() {
        return 0;
    }
}
