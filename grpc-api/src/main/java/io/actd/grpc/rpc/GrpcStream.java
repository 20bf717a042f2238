package io.actd.grpc.rpc;

import io.actd.grpc.call.StreamedBody;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseWriter;
import io.actd.requests.RpcException;
import io.actd.requests.StreamTransport;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.apache.pekko.stream.Materializer;
import org.jspecify.annotations.Nullable;

/** A streaming call over gRPC. It reads the frames of the request, and writes those of the response. */
final class GrpcStream<Q> implements StreamTransport<Q> {
    /** Completes or fails with the call. */
    final CompletableFuture<Void> result = new CompletableFuture<>();

    private final FrameReader<Q> requests;
    private final UnaryOperator<List<ResponseBody>> marshal;
    private final StreamedBody.Target target;
    private final ResponseWriter responses;

    /**
     * Creates the transport of a call whose response has begun.
     *
     * @param marshal is applied to each batch of responses before it is written
     */
    GrpcStream(FrameReader<Q> requests, UnaryOperator<List<ResponseBody>> marshal, StreamedBody.Target target) {
        this.requests = requests;
        this.marshal = marshal;
        this.target = target;
        this.responses = new ResponseWriter(
                target.sink(), GrpcFrames.INSTANCE, materializer().executionContext());
    }

    @Override
    public CompletableFuture<Optional<Q>> read() {
        return requests.read();
    }

    @Override
    public CompletableFuture<Void> write(List<ResponseBody> batch) {
        return responses.write(marshal.apply(batch));
    }

    @Override
    public void close(@Nullable RpcException failure) {
        responses.close();
        requests.close();
        if (failure == null) result.complete(null);
        else result.completeExceptionally(failure);
    }

    @Override
    public void onCancel(Runnable action) {
        target.closed().thenRun(action);
    }

    @Override
    public Materializer materializer() {
        return target.materializer();
    }
}
