package io.actd.grpc.rpc;

import com.google.protobuf.Message;
import io.actd.grpc.call.BufferedResponse;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.PendingResponse;
import io.actd.grpc.call.ResponseSource;
import io.actd.grpc.call.ResponseWriter;
import io.actd.persistence.environment.MemoryBudgets;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** The future HTTP response of a unary gRPC call. Thread-safe. */
final class GrpcResponseWriter extends PendingResponse<HttpResponse> implements ResponseWriter {
    private final Marshalling marshalling;
    private final MemoryBudgets.Share responseMemory;

    /** @param responseMemory counts large responses until they are sent */
    GrpcResponseWriter(Marshalling marshalling, MemoryBudgets.Share responseMemory) {
        this.marshalling = marshalling;
        this.responseMemory = responseMemory;
    }

    @Override
    public boolean ok(Message response) {
        if (isDone()) return false;
        int sizeBytes = response.getSerializedSize();
        if (sizeBytes <= BufferedResponse.THRESHOLD_BYTES) return complete(marshalling.marshal(response));
        var release = BufferedResponse.reserve(sizeBytes, responseMemory);
        if (complete(marshalling.marshal(response).addAttribute(BufferedResponse.RELEASE, release))) return true;
        release.run();
        return false;
    }

    @Override
    public boolean ok(ResponseSource response) {
        return complete(GrpcResponses.inParts(response.source((type, size) -> new FrameValidator.PartFramer(size))));
    }

    @Override
    public boolean fail(GrpcStatus status) {
        return complete(GrpcResponses.failed(status));
    }
}
