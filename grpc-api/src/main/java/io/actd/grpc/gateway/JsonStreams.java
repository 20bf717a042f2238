package io.actd.grpc.gateway;

import com.google.protobuf.Message;
import io.actd.grpc.call.Exchanges;
import io.actd.requests.Caller;
import io.actd.requests.MessagePart;
import io.actd.requests.RequestProcessor;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Serves streaming calls, with one line of JSON for each response (spec wire.md §8.3). */
record JsonStreams(RequestProcessor processor, RequestBodyReader bodies) {
    <Q extends Message> CompletionStage<HttpResponse> serve(
            RpcMethod<Q> method, HttpRequest request, JsonHeaders headers) {
        if (method.descriptor().isClientStreaming()) {
            var body = request.entity().getDataBytes();
            return lines(method, bodies.messages(body, method.parser(), headers.caller()), request, headers);
        }
        return bodies.readFully(request, headers.caller())
                .thenCompose(
                        body -> lines(method, Source.single(bodies.message(body, method.parser())), request, headers))
                .exceptionally(
                        failure -> JsonResponses.failed(RpcException.of(failure).status(), headers.trailers()));
    }

    private <Q extends Message> CompletionStage<HttpResponse> lines(
            RpcMethod<Q> method, Source<Q, NotUsed> messages, HttpRequest request, JsonHeaders headers) {
        var lines = method.encodeParts(results(method, messages, headers.caller()), JsonLines.INSTANCE);
        return Exchanges.begin(lines, request, bodies.materializer()).handle((started, failure) -> {
            if (failure != null)
                return JsonResponses.failedStream(RpcException.of(failure).status());
            if (started.first().isEmpty()) return JsonResponses.emptyStream();
            return JsonResponses.stream(Source.from(started.first()).concat(withError(started.second())));
        });
    }

    private <Q extends Message> Source<ResponseBody, NotUsed> results(
            RpcMethod<Q> method, Source<Q, NotUsed> messages, Caller caller) {
        try {
            return processor.serve(method, messages, caller);
        } catch (RpcException failure) {
            return Source.failed(failure);
        }
    }

    /** Adds the error of a failed stream as the last line. */
    private static Source<MessagePart, NotUsed> withError(Source<MessagePart, NotUsed> lines) {
        return lines.recover(new PFBuilder<Throwable, MessagePart>()
                .matchAny(failure -> MessagePart.whole(error(failure)))
                .build());
    }

    private static ByteString error(Throwable failure) {
        return ByteString.fromArrayUnsafe(
                JsonWriter.error(RpcException.of(failure).status()));
    }

    /** Returns the lines for a WebSocket. */
    <Q extends Message> Source<MessagePart, NotUsed> serveWebSocket(
            RpcMethod<Q> method, Source<ByteString, ?> frames, Caller caller) {
        var messages = bodies.messages(frames, method.parser(), caller);
        var wanted = method.descriptor().isClientStreaming() ? messages : messages.take(1);
        return withError(method.encodeParts(results(method, wanted, caller), JsonLines.INSTANCE));
    }
}
