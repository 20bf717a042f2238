package io.actd.grpc.rpc;

import com.google.protobuf.Message;
import io.actd.grpc.call.Answer;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.Pending;
import io.actd.grpc.call.StreamedResponse;
import io.actd.grpc.call.WaitingAnswer;
import io.actd.persistence.environment.Memory;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** The future HTTP response of a unary gRPC call. Thread-safe. */
final class GrpcAnswer extends Pending<HttpResponse> implements Answer {
    private final Marshalling marshalling;
    private final Memory.Share replies;

    /** @param replies counts large responses until they are sent */
    GrpcAnswer(Marshalling marshalling, Memory.Share replies) {
        this.marshalling = marshalling;
        this.replies = replies;
    }

    @Override
    public boolean ok(Message response) {
        if (isDone()) return false;
        int sizeBytes = response.getSerializedSize();
        if (sizeBytes <= WaitingAnswer.LEAST_BYTES) return complete(marshalling.marshal(response));
        var release = WaitingAnswer.hold(sizeBytes, replies);
        if (complete(marshalling.marshal(response).addAttribute(WaitingAnswer.RELEASE, release))) return true;
        release.run();
        return false;
    }

    @Override
    public boolean ok(StreamedResponse response) {
        return complete(Answers.inParts(response.source((type, size) -> new Frames.Parts(size))));
    }

    @Override
    public boolean failed(GrpcStatus status) {
        return complete(Answers.failed(status));
    }
}
