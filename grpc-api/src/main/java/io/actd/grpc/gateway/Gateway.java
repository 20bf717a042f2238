package io.actd.grpc.gateway;

import com.google.common.collect.Maps;
import com.google.protobuf.Message;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.call.StreamedBody;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;

/**
 * The JSON gateway: decodes requests, passes them to the {@link io.actd.requests.RequestProcessor}, and encodes the
 * responses.
 */
public final class Gateway {
    private static final GrpcStatus NOT_FOUND = new GrpcStatus(GrpcStatus.NOT_FOUND, "Not Found");
    private static final GrpcStatus WRONG_METHOD = GrpcStatus.unimplemented("Method Not Allowed");

    private final RequestProcessor processor;
    private final Map<String, RpcMethod<?>> routes;

    private final RequestBodyReader bodies;
    private final JsonStreams streams;

    public Gateway(RequestProcessor processor, RpcMethods methods, Materializer materializer) {
        this.processor = processor;
        this.routes = methods.byJsonPath();
        this.bodies = new RequestBodyReader(processor);
        this.streams = new JsonStreams(processor, bodies, materializer);
    }

    /** Returns the OpenAPI document of the methods served here. */
    public String openApi(String version) {
        return OpenApi.of(version, Maps.transformValues(routes, RpcMethod::descriptor));
    }

    /**
     * Serves a request. The stage never fails: errors become HTTP responses.
     *
     * @param path begins with {@code /v3/}
     */
    public CompletionStage<HttpResponse> handle(HttpRequest request, String path) {
        try {
            var method = routes.get(path);
            if (method == null) throw new RpcException(NOT_FOUND);
            var socket = request.getAttribute(Exchanges.UPGRADE);
            if (socket.isPresent()) {
                return CompletableFuture.completedFuture(streams.openWebSocket(method, request, socket.get()));
            }
            if (!isPost(request)) throw new RpcException(WRONG_METHOD);
            var headers = JsonHeaders.of(request, new Metadata());
            return method.descriptor().isServerStreaming()
                    ? streams.serve(method, request, headers)
                    : unary(method, request, headers);
        } catch (RpcException failure) {
            request.discardEntityBytes(processor.system());
            return CompletableFuture.completedFuture(JsonResponses.failed(failure, false));
        }
    }

    /**
     * Returns whether the effective method is POST. A form may override its method in a header, because old proxies
     * pass only forms.
     */
    private static boolean isPost(HttpRequest request) {
        if (!request.method().equals(HttpMethods.POST)) return false;
        var override = request.getHeader("x-http-method-override");
        return override.isEmpty()
                || !request.entity().getContentType().toString().equals("application/x-www-form-urlencoded")
                || override.get().value().toUpperCase(Locale.ROOT).equals("POST");
    }

    private <Q extends Message> CompletionStage<HttpResponse> unary(
            RpcMethod<Q> method, HttpRequest request, JsonHeaders headers) {
        var caller = headers.caller();
        return bodies.readFully(request, caller)
                .thenCompose(json -> processor.serveUntilDeadline(
                        method, bodies.message(json, method.parser()), caller, body -> encode(body, headers)))
                .exceptionally(failure -> JsonResponses.failed(failure, headers.trailers()));
    }

    private static HttpResponse encode(ResponseBody body, JsonHeaders headers) {
        if (body instanceof ResponseBody.Streamed stored) {
            StreamedBody json =
                    target -> stored.writeTo(target.sink(), JsonLines.INSTANCE).thenApply(written -> List.of());
            return Exchanges.owning(body, JsonResponses.ok(json));
        }
        var json = JsonWriter.message(body.message());
        // A response with trailers is chunked, and its connection would not take over its memory.
        boolean trailers = headers.trailers() && json.length <= ResponseBody.CHUNK_BYTES;
        if (trailers) body.close();
        return Exchanges.owning(body, JsonResponses.ok(json, trailers));
    }
}
