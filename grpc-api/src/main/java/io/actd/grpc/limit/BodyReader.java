package io.actd.grpc.limit;

import com.google.common.primitives.Longs;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Reads the whole body of an HTTP request, within limits of size, memory and time.
 *
 * @param tooLarge the error for a body of more than {@code maxBytes}
 */
@ExtensionApi
public record BodyReader(RequestProcessor processor, int maxBytes, GrpcStatus tooLarge) {
    /** Returns how long a body, or a message of a stream, may take to arrive completely. */
    public static Duration timeout(RequestProcessor processor) {
        return processor.system().settings().config().getDuration("actd.api.request-receive-timeout");
    }

    /**
     * Reads the body without blocking. The stage fails with an {@link RpcException} that has {@code tooLarge} as soon
     * as the size is known to exceed the limit, {@code DEADLINE_EXCEEDED} after the {@link #timeout},
     * {@code TOO_MANY_REQUESTS} if the caller has no memory left, or {@code CONTEXT_CANCELED} if the body breaks off.
     */
    public CompletionStage<ByteString> read(HttpRequest request, Caller caller) {
        if (request.entity() instanceof HttpEntity.Strict strict
                && strict.getData().length() <= maxBytes) {
            return CompletableFuture.completedFuture(strict.getData());
        }
        var collector = new BodyCollector(caller.memory(MemoryBudgets.Budget.REQUESTS, processor.memory()));
        var declaredBytes = Longs.tryParse(
                request.getHeader("content-length").map(HttpHeader::value).orElse(""));
        if (declaredBytes != null && declaredBytes > maxBytes) collector.rejectTooLarge();
        request.entity()
                .getDataBytes()
                .completionTimeout(timeout(processor))
                .runForeach(collector::add, processor.system())
                .whenComplete((done, failure) -> collector.finish(failure));
        return collector.result;
    }

    /**
     * Collects a body that arrives in parts. After a rejection the rest is still read and discarded until the timeout,
     * because some clients read no response before they have sent their request.
     */
    private final class BodyCollector {
        private final CompletableFuture<ByteString> result = new CompletableFuture<>();
        private final RequestBuffer buffer;
        private long length;
        private boolean rejected;

        private BodyCollector(MemoryBudgets.Share held) {
            this.buffer = new RequestBuffer(held);
        }

        private void add(ByteString more) {
            length += more.length();
            if (length > maxBytes) rejectTooLarge();
            if (rejected) return;
            buffer.add(more);
            rejected = !buffer.tryReserve(0);
            if (rejected) buffer.clear();
        }

        private void rejectTooLarge() {
            rejected = true;
            buffer.clear();
            if (!result.isDone()) fail(new RpcException(tooLarge));
        }

        private void finish(@Nullable Throwable failure) {
            var bytes = buffer.bytes();
            buffer.clear();
            if (failure instanceof TimeoutException) fail(new RpcException(EtcdError.DEADLINE_EXCEEDED));
            else if (failure instanceof RpcException known) fail(known);
            else if (failure != null) fail(new RpcException(GrpcStatus.CONTEXT_CANCELED));
            else if (rejected) fail(new RpcException(EtcdError.TOO_MANY_REQUESTS));
            else result.complete(bytes);
        }

        private void fail(RpcException error) {
            result.completeExceptionally(error);
        }
    }
}
