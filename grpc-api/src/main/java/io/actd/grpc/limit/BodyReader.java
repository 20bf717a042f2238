package io.actd.grpc.limit;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.util.ByteString;

/**
 * Reads the whole body of an HTTP request, within limits of size, memory and time.
 *
 * @param tooLarge the error for a body of more than {@code maxBytes}
 */
public record BodyReader(RequestProcessor processor, int maxBytes, GrpcStatus tooLarge) {
    /** Returns how long a body, or a message of a stream, may take to arrive completely. */
    public static Duration timeout(RequestProcessor processor) {
        return processor.system().settings().config().getDuration("actd.api.request-receive-timeout");
    }

    /**
     * Reads the body without blocking. The stage fails with an {@link RpcException} that has {@code tooLarge},
     * {@code DEADLINE_EXCEEDED} after the {@link #timeout}, {@code TOO_MANY_REQUESTS} if the caller has no memory left,
     * or {@code CONTEXT_CANCELED} if the body breaks off.
     */
    public CompletionStage<ByteString> read(HttpRequest request, Caller caller) {
        if (request.entity() instanceof HttpEntity.Strict strict
                && strict.getData().length() <= maxBytes) {
            return CompletableFuture.completedFuture(strict.getData());
        }
        var collector = new BodyCollector(maxBytes, caller.memory(MemoryBudgets.Budget.REQUESTS, processor.memory()));
        return request.entity()
                .getDataBytes()
                .completionTimeout(timeout(processor))
                .runForeach(collector::add, processor.system())
                .handle((done, failure) -> {
                    var bytes = collector.buffer.bytes();
                    collector.buffer.clear();
                    if (failure instanceof TimeoutException) throw new RpcException(EtcdError.DEADLINE_EXCEEDED);
                    if (failure instanceof RpcException known) throw known;
                    if (failure != null) throw new RpcException(GrpcStatus.CONTEXT_CANCELED);
                    if (collector.length > maxBytes) throw new RpcException(tooLarge);
                    if (collector.rejected) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
                    return bytes;
                });
    }

    /**
     * Collects a chunked body. After a rejection the rest is still read and discarded, up to a limit; otherwise the
     * HTTP/2 stream would be reset before its client has read the response.
     */
    private static final class BodyCollector {
        private static final long MAX_DISCARDED_BYTES = 16L << 20;

        private final int maxBytes;
        private final RequestBuffer buffer;
        private long length;
        private boolean rejected;

        private BodyCollector(int maxBytes, MemoryBudgets.Share held) {
            this.maxBytes = maxBytes;
            this.buffer = new RequestBuffer(held);
        }

        private void add(ByteString more) {
            length += more.length();
            if (length > maxBytes + MAX_DISCARDED_BYTES) {
                throw new IllegalStateException("request body exceeds the discard limit");
            }
            buffer.add(more);
            rejected = rejected || length > maxBytes || !buffer.tryReserve(0);
            if (rejected) buffer.clear();
        }
    }
}
