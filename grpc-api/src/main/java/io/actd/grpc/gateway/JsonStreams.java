package io.actd.grpc.gateway;

import com.google.protobuf.Message;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.call.StreamedBody;
import io.actd.requests.Caller;
import io.actd.requests.RequestProcessor;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseSink;
import io.actd.requests.ResponseWriter;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpEntity.ChunkStreamPart;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Serves streaming calls, with one line of JSON for each response (spec wire.md §8.3). */
record JsonStreams(RequestProcessor processor, RequestBodyReader bodies, Materializer materializer) {
    private static final String BEARER = "Bearer";
    private static final String COOKIE = "token=";

    <Q extends Message> CompletionStage<HttpResponse> serve(
            RpcMethod<Q> method, HttpRequest request, JsonHeaders headers) {
        if (method.descriptor().isClientStreaming()) {
            var body = request.entity().getDataBytes();
            return lines(method, bodies.messages(body, method.parser(), headers.caller()), request, headers);
        }
        return bodies.readFully(request, headers.caller())
                .thenCompose(
                        body -> lines(method, Source.single(bodies.message(body, method.parser())), request, headers))
                .exceptionally(failure -> JsonResponses.failed(failure, headers.trailers()));
    }

    /**
     * Serves a streaming call with one line of JSON for each response. The HTTP status depends on whether the call
     * fails before its first response, so the stream starts before there is one.
     */
    private <Q extends Message> CompletionStage<HttpResponse> lines(
            RpcMethod<Q> method, Source<Q, NotUsed> messages, HttpRequest request, JsonHeaders headers) {
        var running = results(method, messages, headers.caller())
                .viaMat(KillSwitches.single(), Keep.right())
                .prefixAndTail(1)
                .toMat(Sink.head(), Keep.both())
                .run(materializer);
        Exchanges.onClose(request, running.first()::shutdown);
        return running.second().handle((started, failure) -> {
            if (failure != null) return JsonResponses.failedStream(failure);
            if (started.first().isEmpty()) return JsonResponses.emptyStream();
            return JsonResponses.ok(StreamedBody.fromSource(
                    sink -> write(Source.from(started.first()), sink).concatLazy(write(started.second(), sink))));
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

    /** Writes one line for each response. If the stream fails, its error is the last line. */
    private Source<ChunkStreamPart, NotUsed> write(Source<ResponseBody, NotUsed> responses, ResponseSink sink) {
        var writer = new ResponseWriter(sink, JsonLines.INSTANCE, materializer.executionContext());
        return responses
                .mapAsync(1, response -> writer.write(List.of(response)))
                .collectType(ChunkStreamPart.class)
                .recover(new PFBuilder<Throwable, ChunkStreamPart>()
                        .matchAny(failure -> {
                            writer.close();
                            var line = JsonWriter.error(RpcException.of(failure).status());
                            return ChunkStreamPart.create(ByteString.fromArrayUnsafe(line));
                        })
                        .build());
    }

    /**
     * Accepts a WebSocket, which has one value in each frame. The token may also be in its subprotocols or in a cookie.
     */
    HttpResponse openWebSocket(RpcMethod<?> method, HttpRequest request, Exchanges.Upgrade upgrade) {
        var protocols = upgrade.subprotocols();
        var metadata = new Metadata();
        boolean bearer = protocols.size() == 2 && protocols.getFirst().equals(BEARER);
        if (bearer) metadata.add("token", protocols.getLast());
        for (var cookie : Exchanges.header(request, "Cookie").split("; *", -1)) {
            if (cookie.startsWith(COOKIE)) metadata.add("token", cookie.substring(COOKIE.length()));
        }
        // The exchange ends with the handshake.
        var caller =
                JsonHeaders.of(Exchanges.withoutLifetime(request), metadata).caller();
        var session = new Exchanges.WebSocketSession(
                frames -> serveWebSocket(method, frames, caller),
                bearer ? BEARER : null,
                bodies.maxJsonBytes(),
                bodies.tooLarge());
        return HttpResponse.create().withStatus(101).addAttribute(Exchanges.WEB_SOCKET, session);
    }

    /**
     * Serves a streaming call whose requests arrive on a WebSocket. A unary call is ignored, because its response would
     * come after its client has gone.
     */
    private <Q extends Message> StreamedBody serveWebSocket(
            RpcMethod<Q> method, Source<ByteString, ?> frames, Caller caller) {
        if (!method.descriptor().isServerStreaming()) {
            return StreamedBody.fromSource(sink -> frames.collectType(ChunkStreamPart.class));
        }
        var messages = bodies.messages(frames, method.parser(), caller);
        var wanted = method.descriptor().isClientStreaming() ? messages : messages.take(1);
        return StreamedBody.fromSource(sink -> write(results(method, wanted, caller), sink));
    }
}
