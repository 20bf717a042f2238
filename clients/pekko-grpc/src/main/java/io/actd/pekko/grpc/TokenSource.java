package io.actd.pekko.grpc;

import java.util.concurrent.CompletableFuture;

/** Provides the token for the calls of one channel. Thread-safe. Its methods may read a file. */
sealed interface TokenSource permits Login, FileToken {
    /**
     * Returns the token, which is empty if the cluster needs none. Fails with a {@link io.grpc.StatusRuntimeException}.
     */
    CompletableFuture<String> current();

    /** Reports that a member has rejected this token. Returns whether {@link #current} may now have a better one. */
    boolean invalidate(String token);
}
