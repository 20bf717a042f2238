package io.actd.requests;

import io.actd.persistence.mvcc.Encoding;
import java.util.concurrent.CompletableFuture;

/** The body of a response on its connection, for a transport that lets the bytes be produced in its own buffers. */
@FunctionalInterface
public interface ResponseSink {
    /**
     * Encodes the bytes on this thread, and sends them. The future completes when more may be written.
     *
     * @throws RpcException if the client has gone
     */
    CompletableFuture<Void> write(Encoding bytes);
}
