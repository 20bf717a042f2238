package io.actd.requests;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.stream.Materializer;
import org.jspecify.annotations.Nullable;

/** Both directions of a streaming call, as its transport offers them. Thread-safe. No method blocks or throws. */
public interface StreamTransport<Q> {
    /**
     * Reads the next request. Only one read may be pending.
     *
     * @return completes empty after the client's half-close, and fails if the request is invalid or the client has gone
     */
    CompletableFuture<Optional<Q>> read();

    /**
     * Writes responses in order. Only one write may be pending.
     *
     * @param batch responses that are in memory, or a single one that is {@link ResponseBody.Streamed}
     * @return completes when the next batch may follow, and fails if the client has gone or the store cannot be read
     */
    CompletableFuture<Void> write(List<ResponseBody> batch);

    /**
     * Ends the stream, and drops the responses that are not written yet. Only the first call counts.
     *
     * @param failure null if the call has succeeded
     */
    void close(@Nullable RpcException failure);

    /** Runs the action if the stream ends from the other side, as when its client goes away. */
    void onCancel(Runnable action);

    /** Returns the materializer for responses that come from a Pekko stream. */
    Materializer materializer();
}
