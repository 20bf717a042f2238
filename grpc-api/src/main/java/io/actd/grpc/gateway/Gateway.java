package io.actd.grpc.gateway;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.grpc.call.CallPipeline;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.call.MethodTable;
import io.actd.grpc.call.ResponseSource;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.RpcMethod;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.ws.TextMessage;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import scala.jdk.javaapi.DurationConverters;

/** The JSON gateway: decodes requests, passes them to the {@link CallPipeline}, and encodes the responses. */
public final class Gateway {
    private static final GrpcStatus NOT_FOUND = new GrpcStatus(GrpcStatus.NOT_FOUND, "Not Found");
    private static final GrpcStatus WRONG_METHOD = GrpcStatus.unimplemented("Method Not Allowed");

    private final Map<String, RpcMethod> routes = new HashMap<>();
    private final CallPipeline pipeline;
    private final Materializer materializer;
    private final MemoryBudgets memory;
    private final RequestBodyReader bodies;
    private final JsonStreams streams;

    /**
     * @param maxBytes the largest accepted message, measured in its protobuf encoding
     * @param memory the budgets for requests and responses
     * @param requestTimeout how long a request may take to arrive completely
     */
    public Gateway(
            MethodTable methods,
            CallPipeline pipeline,
            int maxBytes,
            ActorSystem<?> system,
            MemoryBudgets memory,
            Duration requestTimeout) {
        Routes.BY_PATH.forEach((path, name) -> {
            var names = name.split("/");
            var service = Objects.requireNonNull(methods.service(names[0]), name);
            routes.put(path, Objects.requireNonNull(service.get(names[1]), name));
        });
        this.pipeline = pipeline;
        this.materializer = SystemMaterializer.get(system).materializer();
        this.memory = memory;
        this.bodies = new RequestBodyReader(maxBytes, memory, requestTimeout, materializer);
        this.streams = new JsonStreams(pipeline, bodies);
    }

    /** The OpenAPI document of the methods served here. */
    public byte[] openApi(String version) {
        var methods = new LinkedHashMap<String, MethodDescriptor>();
        for (var path : Routes.BY_PATH.keySet()) {
            methods.put(path, Objects.requireNonNull(routes.get(path)).descriptor());
        }
        return OpenApi.of(version, methods);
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
            var socket = request.getAttribute(AttributeKeys.webSocketUpgrade);
            if (socket.isPresent()) {
                var response = WebSocket.open(
                        socket.get(), request, (frames, caller) -> serveWebSocket(method, frames, caller));
                return CompletableFuture.completedFuture(response);
            }
            if (!isPost(request)) throw new RpcException(WRONG_METHOD);
            var headers = JsonHeaders.of(request, new Metadata());
            return switch (method) {
                case RpcMethod.Unary<?> unary -> unary(unary, request, headers);
                case RpcMethod.Streaming<?> streaming -> streams.serve(streaming, request, headers);
            };
        } catch (RpcException failure) {
            request.discardEntityBytes(materializer);
            return CompletableFuture.completedFuture(JsonResponses.failed(failure.status(), false));
        }
    }

    /**
     * Whether the effective method is POST. A form may override its method in a header, because old proxies pass only
     * forms.
     */
    private static boolean isPost(HttpRequest request) {
        if (!request.method().equals(HttpMethods.POST)) return false;
        var override = request.getHeader("x-http-method-override");
        return override.isEmpty()
                || !request.entity().getContentType().toString().equals("application/x-www-form-urlencoded")
                || override.get().value().toUpperCase(Locale.ROOT).equals("POST");
    }

    private <Q extends Message> CompletionStage<HttpResponse> unary(
            RpcMethod.Unary<Q> method, HttpRequest request, JsonHeaders headers) {
        var writer = new JsonResponseWriter(
                headers.trailers(),
                headers.caller().memory(MemoryBudgets.Budget.REPLIES, memory),
                (response, to) -> sendStreamed(request, response, to));
        bodies.readFully(request, headers.caller()).whenComplete((body, failure) -> {
            if (failure == null) serve(method, body, headers.caller(), writer);
            else writer.fail(RpcException.of(failure).status());
        });
        return writer;
    }

    private <Q extends Message> void serve(
            RpcMethod.Unary<Q> method, ByteString body, Caller caller, JsonResponseWriter writer) {
        try {
            var call = pipeline.serve(method, bodies.message(body, method.parser()), caller, writer);
            if (caller.deadlineNanos() == 0 || writer.isDone()) return;
            var timer = materializer.scheduleOnce(
                    DurationConverters.toScala(caller.remainingTime()), () -> call.abort(EtcdError.DEADLINE_EXCEEDED));
            writer.whenComplete((response, none) -> timer.cancel());
        } catch (RuntimeException | StackOverflowError e) {
            writer.fail(RpcException.of(e).status());
        }
    }

    private void sendStreamed(HttpRequest request, ResponseSource response, JsonResponseWriter writer) {
        var json = response.source(JsonTranscoder::inParts);
        streams.begin(json, request).whenComplete((started, failure) -> {
            if (failure != null) writer.fail(RpcException.of(failure).status());
            else writer.complete(JsonResponses.ok(Source.from(started.first()).concat(started.second())));
        });
    }

    /** A WebSocket serves only streams: the response to a unary call would come after its client has gone. */
    private Source<TextMessage, ?> serveWebSocket(RpcMethod method, Source<ByteString, ?> frames, Caller caller) {
        return switch (method) {
            case RpcMethod.Unary<?> unary -> Source.never();
            case RpcMethod.Streaming<?> streaming -> streams.serveWebSocket(streaming, frames, caller);
        };
    }
}
