package io.actd.requests;

import io.actd.protocol.EtcdError;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.stream.AbruptStageTerminationException;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;

/** Serves a call that has a single request, and whose responses are the source of a {@link StreamOperation}. */
final class SourceHandler<Q> extends StreamHandler<Q> {
    private final Function<Q, StreamOperation> operation;
    private @Nullable KillSwitch responses;

    SourceHandler(Call call, StreamTransport<Q> transport, Function<Q, StreamOperation> operation) {
        super(call, transport);
        this.operation = operation;
    }

    @Override
    protected void onStart() {
        readNext();
    }

    @Override
    protected void onRequest(Q request) {
        responses = CallSteps.open(call, operation.apply(request))
                .mapAsync(1, response -> transport.write(List.of(response)))
                .viaMat(KillSwitches.single(), Keep.right())
                .to(Sink.onComplete(result -> execute(() -> onSourceEnded(
                        result.isSuccess() ? null : result.failed().get()))))
                .run(transport.materializer());
    }

    private void onSourceEnded(@Nullable Throwable failure) {
        end(failure instanceof AbruptStageTerminationException ? new RpcException(EtcdError.STOPPED) : failure);
    }

    @Override
    protected void onHalfClose() {
        end(new RpcException(GrpcStatus.internal("grpc: received no request message")));
    }

    @Override
    protected void onStop() {
        if (responses != null) responses.shutdown();
    }
}
