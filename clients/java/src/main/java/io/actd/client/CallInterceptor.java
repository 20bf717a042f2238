package io.actd.client;

import java.time.Duration;
import java.util.function.BiConsumer;

/**
 * Observes the requests of a client, for metrics and tracing. Add one with {@link Settings#withInterceptor}.
 *
 * <p>It sees each request once, however often the client retries it, including the client's own logins and keep-alives.
 * It does not see the stream that carries the watches. Neither method may block or use the client. Exceptions that they
 * throw are logged and do not affect the request.
 */
@FunctionalInterface
public interface CallInterceptor {
    /**
     * Called before a request is sent. For a request of the application it runs on the calling thread, so it can read
     * the current trace context.
     *
     * @param method the full gRPC method name, e.g. {@code etcdserverpb.KV/Put}
     * @param headers adds a header, given as name and ASCII value, to the request; valid until this method returns
     * @return the listener for the end of this request
     */
    Listener onStart(String method, BiConsumer<String, String> headers);

    /** Receives the outcome of one request. */
    @FunctionalInterface
    interface Listener {
        /**
         * Called exactly once, usually on a network thread.
         *
         * @param status {@code OK}, or the {@link StoreException#status} of the failure
         * @param elapsed the time since the start, including all retries
         */
        void onComplete(String status, Duration elapsed);

        /**
         * Called with the header of the response to a write of keys or a linearizable read, before the caller gets the
         * result. Unless the store has lost data, the revision is at least that of every response that had arrived when
         * the request started. A request that was sent to several members can have several responses.
         */
        default void onResponse(long clusterId, long revision) {}

        /** Like {@link #onResponse(long, long)}, which it calls by default, but also has the header's Raft term. */
        default void onResponse(long clusterId, long revision, long raftTerm) {
            onResponse(clusterId, revision);
        }
    }
}
