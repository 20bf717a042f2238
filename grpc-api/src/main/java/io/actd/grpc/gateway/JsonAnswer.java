package io.actd.grpc.gateway;

import com.google.protobuf.Message;
import io.actd.grpc.call.Answer;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.Pending;
import io.actd.grpc.call.StreamedResponse;
import io.actd.grpc.call.WaitingAnswer;
import io.actd.persistence.environment.Memory;
import java.util.function.BiConsumer;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** The answer of a unary call as JSON: the very future that the connection waits for. */
final class JsonAnswer extends Pending<HttpResponse> implements Answer {
    private final boolean trailers;
    private final Memory.Share replies;
    private final BiConsumer<StreamedResponse, JsonAnswer> streams;

    /**
     * @param trailers the client takes headers behind the answer, too
     * @param replies what answers may hold
     * @param streams completes the answer with a streamed response
     */
    JsonAnswer(boolean trailers, Memory.Share replies, BiConsumer<StreamedResponse, JsonAnswer> streams) {
        this.trailers = trailers;
        this.replies = replies;
        this.streams = streams;
    }

    @Override
    public boolean ok(Message response) {
        if (isDone()) return false;
        byte[] json = JsonWriter.message(response);
        return complete(
                json.length > WaitingAnswer.LEAST_BYTES
                        ? JsonResponses.ok(WaitingAnswer.of(json, replies))
                        : JsonResponses.ok(json, trailers));
    }

    @Override
    public boolean ok(StreamedResponse response) {
        if (isDone()) return false;
        streams.accept(response, this);
        return true;
    }

    @Override
    public boolean failed(GrpcStatus status) {
        return complete(JsonResponses.failed(status, trailers));
    }
}
