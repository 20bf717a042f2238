package io.actd.grpc.gateway;

import com.google.protobuf.Message;
import io.actd.grpc.call.BufferedResponse;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.PendingResponse;
import io.actd.grpc.call.ResponseSource;
import io.actd.grpc.call.ResponseWriter;
import io.actd.persistence.environment.MemoryBudgets;
import java.util.function.BiConsumer;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** The future HTTP response of a unary gateway call. The connection waits on this object directly. */
final class JsonResponseWriter extends PendingResponse<HttpResponse> implements ResponseWriter {
    private final boolean trailers;
    private final MemoryBudgets.Share responseMemory;
    private final BiConsumer<ResponseSource, JsonResponseWriter> streams;

    /**
     * @param trailers whether the client accepts HTTP trailers
     * @param responseMemory the memory budget for responses
     * @param streams completes this future with a streamed response
     */
    JsonResponseWriter(
            boolean trailers,
            MemoryBudgets.Share responseMemory,
            BiConsumer<ResponseSource, JsonResponseWriter> streams) {
        this.trailers = trailers;
        this.responseMemory = responseMemory;
        this.streams = streams;
    }

    @Override
    public boolean ok(Message response) {
        if (isDone()) return false;
        byte[] json = JsonWriter.message(response);
        return complete(
                json.length > BufferedResponse.THRESHOLD_BYTES
                        ? JsonResponses.ok(BufferedResponse.of(json, responseMemory))
                        : JsonResponses.ok(json, trailers));
    }

    @Override
    public boolean ok(ResponseSource response) {
        if (isDone()) return false;
        streams.accept(response, this);
        return true;
    }

    @Override
    public boolean fail(GrpcStatus status) {
        return complete(JsonResponses.failed(status, trailers));
    }
}
