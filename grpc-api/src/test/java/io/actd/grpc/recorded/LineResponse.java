package io.actd.grpc.recorded;

import org.jspecify.annotations.Nullable;

/** A response that arrives line by line. */
interface LineResponse extends AutoCloseable {
    int TIMEOUT_SECONDS = 60;

    /** Returns the next line, or null on timeout. */
    @Nullable
    String next() throws Exception;

    /** Whether the response stays open without a new line for a moment. */
    boolean isQuiet() throws Exception;

    /** Whether the response completes without a further line. */
    boolean awaitEnd() throws Exception;
}
