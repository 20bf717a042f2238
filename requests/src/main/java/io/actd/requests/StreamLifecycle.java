package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.statemachine.operation.Operation.Consistency;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.stream.Materializer;
import org.jspecify.annotations.Nullable;

/**
 * Stands between the transport of a call and its {@link StreamHandler}. It shows the messages to the call's observers,
 * ends the call with the stream, and fails the stream with the call.
 */
final class StreamLifecycle<Q extends Message> implements StreamTransport<Q> {
    private final Call call;
    private final StreamTransport<Q> transport;

    /** The read of the first request, if that had to begin before the handler existed. */
    private volatile @Nullable CompletableFuture<Optional<Q>> first;

    private StreamLifecycle(Call call, StreamTransport<Q> transport) {
        this.call = call;
        this.transport = transport;
    }

    /** Ties a call to its transport, and starts its deadline. */
    static <Q extends Message> StreamLifecycle<Q> start(Call call, StreamTransport<Q> transport) {
        call.onFailure(transport::close);
        transport.onCancel(() -> call.abort(new RpcException(GrpcStatus.CONTEXT_CANCELED)));
        call.processor().failAtDeadline(call);
        if (call.isLongLived()) call.processor().endWithService(call);
        return new StreamLifecycle<>(call, transport);
    }

    /** Returns the first request, which {@link #read} will then return too. */
    CompletableFuture<Optional<Q>> peek() {
        var read = transport.read();
        first = read;
        return read;
    }

    @Override
    public CompletableFuture<Optional<Q>> read() {
        var peeked = first;
        first = null;
        return (peeked != null ? peeked : transport.read()).thenCompose(request -> {
            var wait = request.isPresent() ? call.observers().onRequest(request.get()) : null;
            return wait == null ? CompletableFuture.completedFuture(request) : wait.thenApply(done -> request);
        });
    }

    @Override
    public CompletableFuture<Void> write(List<ResponseBody> batch) {
        try {
            if (call.hasEnded()) throw new RpcException(GrpcStatus.CONTEXT_CANCELED);
            batch.forEach(this::beforeSending);
            return transport.write(batch);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Shows a response to the observers.
     *
     * @throws RpcException if the member must not send it, because its store is corrupt
     */
    private void beforeSending(ResponseBody response) {
        if (call.member().state().isCorrupt()
                && !response.isProgressNotification()
                && call.policy().consistency() != Consistency.LEADER) {
            throw new RpcException(EtcdError.STORE_CORRUPT);
        }
        call.observers().onResponse(response);
    }

    @Override
    public void close(@Nullable RpcException failure) {
        if (failure != null) call.abort(failure);
        else if (call.end(GrpcStatus.OK, null)) transport.close(null);
    }

    @Override
    public void onCancel(Runnable action) {
        call.onFailure(failure -> action.run());
    }

    @Override
    public Materializer materializer() {
        return transport.materializer();
    }
}
