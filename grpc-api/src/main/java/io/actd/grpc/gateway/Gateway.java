package io.actd.grpc.gateway;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.grpc.call.CallChain;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.call.Method;
import io.actd.grpc.call.MethodTable;
import io.actd.grpc.call.RpcFailure;
import io.actd.grpc.call.StreamedResponse;
import io.actd.persistence.environment.Memory;
import io.actd.protocol.Refusal;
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

/** Reads requests in JSON, hands them to the {@link CallChain} and writes its answers as JSON. */
public final class Gateway {
    private static final GrpcStatus NOT_FOUND = new GrpcStatus(GrpcStatus.NOT_FOUND, "Not Found");
    private static final GrpcStatus WRONG_METHOD = GrpcStatus.unimplemented("Method Not Allowed");

    private final Map<String, Method> routes = new HashMap<>();
    private final CallChain chain;
    private final Materializer materializer;
    private final Memory memory;
    private final Bodies bodies;
    private final JsonStreams streams;

    /**
     * @param maxBytes largest message taken, as gRPC counts it
     * @param memory what requests and answers may hold
     * @param patience for a request to come whole
     */
    public Gateway(
            MethodTable methods,
            CallChain chain,
            int maxBytes,
            ActorSystem<?> system,
            Memory memory,
            Duration patience) {
        Routes.BY_PATH.forEach((path, name) -> {
            var names = name.split("/");
            var service = Objects.requireNonNull(methods.service(names[0]), name);
            routes.put(path, Objects.requireNonNull(service.get(names[1]), name));
        });
        this.chain = chain;
        this.materializer = SystemMaterializer.get(system).materializer();
        this.memory = memory;
        this.bodies = new Bodies(maxBytes, memory, patience, materializer);
        this.streams = new JsonStreams(chain, bodies);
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
     * Never fails.
     *
     * @param path begins with {@code /v3/}
     */
    public CompletionStage<HttpResponse> handle(HttpRequest request, String path) {
        try {
            var method = routes.get(path);
            if (method == null) throw new RpcFailure(NOT_FOUND);
            var socket = request.getAttribute(AttributeKeys.webSocketUpgrade);
            if (socket.isPresent()) {
                var response =
                        WebSocket.open(socket.get(), request, (frames, caller) -> answers(method, frames, caller));
                return CompletableFuture.completedFuture(response);
            }
            if (!isPost(request)) throw new RpcFailure(WRONG_METHOD);
            var headers = JsonHeaders.of(request, new Metadata());
            return switch (method) {
                case Method.Unary<?> unary -> unary(unary, request, headers);
                case Method.Streaming<?> streaming -> streams.serve(streaming, request, headers);
            };
        } catch (RpcFailure failure) {
            request.discardEntityBytes(materializer);
            return CompletableFuture.completedFuture(JsonResponses.failed(failure.status(), false));
        }
    }

    /**
     * Whether the client means POST. A POSTed form may name another method in a header, because old proxies let only forms
     * through.
     */
    private static boolean isPost(HttpRequest request) {
        if (!request.method().equals(HttpMethods.POST)) return false;
        var meant = request.getHeader("x-http-method-override");
        return meant.isEmpty()
                || !request.entity().getContentType().toString().equals("application/x-www-form-urlencoded")
                || meant.get().value().toUpperCase(Locale.ROOT).equals("POST");
    }

    private <Q extends Message> CompletionStage<HttpResponse> unary(
            Method.Unary<Q> method, HttpRequest request, JsonHeaders headers) {
        var answer = new JsonAnswer(
                headers.trailers(),
                headers.caller().memory(Memory.Holder.REPLIES, memory),
                (response, to) -> sendLong(request, response, to));
        bodies.whole(request, headers.caller()).whenComplete((body, failure) -> {
            if (failure == null) serve(method, body, headers.caller(), answer);
            else answer.failed(RpcFailure.of(failure).status());
        });
        return answer;
    }

    private <Q extends Message> void serve(Method.Unary<Q> method, ByteString body, Caller caller, JsonAnswer answer) {
        try {
            var call = chain.serve(method, bodies.message(body, method.requests()), caller, answer);
            if (caller.deadlineNanos() == 0 || answer.isDone()) return;
            var timer = materializer.scheduleOnce(
                    DurationConverters.toScala(caller.patience()), () -> call.abort(Refusal.DEADLINE_EXCEEDED));
            answer.whenComplete((response, none) -> timer.cancel());
        } catch (RuntimeException | StackOverflowError e) {
            answer.failed(RpcFailure.of(e).status());
        }
    }

    private void sendLong(HttpRequest request, StreamedResponse response, JsonAnswer answer) {
        var json = response.source(JsonTranscoder::inParts);
        streams.begin(json, request).whenComplete((begun, failure) -> {
            if (failure != null) answer.failed(RpcFailure.of(failure).status());
            else answer.complete(JsonResponses.ok(Source.from(begun.first()).concat(begun.second())));
        });
    }

    /** A web socket serves only streams: any other call would be answered after its client has gone. */
    private Source<TextMessage, ?> answers(Method method, Source<ByteString, ?> frames, Caller caller) {
        return switch (method) {
            case Method.Unary<?> unary -> Source.never();
            case Method.Streaming<?> streaming -> streams.answers(streaming, frames, caller);
        };
    }
}
