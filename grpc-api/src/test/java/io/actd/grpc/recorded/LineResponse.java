package io.actd.grpc.recorded;

import org.jspecify.annotations.Nullable;

/** An answer that comes line by line. */
interface LineResponse extends AutoCloseable {
    int PATIENCE_SECONDS = 15;

    /** Null if none came in time. */
    @Nullable
    String next() throws Exception;

    /** Nothing more for a moment, and not the end. */
    boolean isQuiet() throws Exception;

    /** The end, and nothing before it. */
    boolean ends() throws Exception;
}
