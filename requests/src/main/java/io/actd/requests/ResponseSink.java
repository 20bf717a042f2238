package io.actd.requests;

import io.actd.persistence.mvcc.read.Encoding;
import java.util.concurrent.CompletableFuture;

/** The body of a response on its connection. Any thread may write to it. */
@FunctionalInterface
public interface ResponseSink {
    /**
     * Encodes the bytes on this thread, into a buffer of the connection, and sends them.
     *
     * @param remainingBytes how many bytes of the next writes belong to the same HTTP/1.1 chunk or WebSocket frame; 0
     *     ends it
     * @return completes when more may be written, or fails with an {@link RpcException} if the client has gone
     */
    CompletableFuture<Void> write(Encoding bytes, long remainingBytes);
}
