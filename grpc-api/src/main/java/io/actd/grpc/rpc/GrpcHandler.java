package io.actd.grpc.rpc;

import com.google.common.base.Suppliers;
import com.google.protobuf.Message;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.call.CallPipeline;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.MethodTable;
import io.actd.grpc.call.PendingResponse;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.RpcMethod;
import io.actd.grpc.limit.ClientLimits;
import io.actd.grpc.metrics.Limit;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.grpc.GrpcServiceException;
import org.apache.pekko.grpc.javadsl.ServerReflection;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.Uri;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Finds the method of a gRPC request, enforces the limits on its messages, and passes them to the {@link CallPipeline}. A single request message
 * is collected first; it nearly always arrives complete, and then needs no stream.
 */
public final class GrpcHandler {
    private static final String REFLECTION = "grpc.reflection.v1alpha.ServerReflection";

    /** A request names one symbol or file, and its response repeats it. */
    private static final int MAX_REFLECTION_REQUEST_BYTES = 4 << 10;

    /** For the responses in one reflection stream, each of which may be a file descriptor. */
    private static final int REFLECTION_STREAM_BYTES = 64 << 10;

    private final MethodTable methods;
    private final CallPipeline pipeline;
    private final int maxBytes;
    private final Materializer materializer;
    private final MemoryBudgets memory;
    private final Executor inflater;
    private final ClientLimits limits;
    private final Duration requestTimeout;
    private final Marshalling marshalling;

    /** Created on first use, because it loads many classes. */
    private final Supplier<Function<org.apache.pekko.http.javadsl.model.HttpRequest, CompletionStage<HttpResponse>>>
            reflection;

    /**
     * @param maxBytes the largest accepted message
     * @param requestTimeout how long a message may take to arrive completely
     */
    public GrpcHandler(
            MethodTable methods,
            CallPipeline pipeline,
            int maxBytes,
            Materializer materializer,
            ReadApi member,
            ClientLimits limits,
            Duration requestTimeout) {
        this.requestTimeout = requestTimeout;
        this.methods = methods;
        this.pipeline = pipeline;
        this.maxBytes = maxBytes;
        this.materializer = materializer;
        this.memory = member.memory();
        this.inflater = member.listExecutor();
        this.limits = limits;
        this.marshalling = new Marshalling(materializer);
        this.reflection =
                Suppliers.memoize(() -> ServerReflection.create(methods.descriptions(), materializer.system()));
    }

    private MemoryBudgets.Share memory(HttpRequest request, MemoryBudgets.Budget budget) {
        return request.getAttribute(Caller.CONNECTION_MEMORY).orElse(memory).of(budget);
    }

    private MemoryBudgets.Reservation reserve(HttpRequest request, MemoryBudgets.Budget budget, long bytes) {
        var held = memory(request, budget).reserve();
        if (!held.tryResize(bytes)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        return held;
    }

    /** The address of the client, for the log. */
    private static Object client(HttpRequest request) {
        return request.getAttribute(AttributeKeys.remoteAddress)
                .<Object>map(known -> known)
                .orElse("");
    }

    /** True if the path names a method, whatever the content type says. */
    public boolean hasMethod(HttpRequest request) {
        var service = methods.service(segment(request.uri().path(), 0));
        return service != null && service.containsKey(segment(request.uri().path(), 1));
    }

    /** Serves a gRPC request. Never throws, and the stage never fails. */
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        var path = request.uri().path();
        var serviceName = segment(path, 0);
        var methodName = segment(path, 1);
        if (serviceName.isEmpty() || methodName.isEmpty() || path.length() != 4) {
            return unknown(request, "malformed method name: \"" + path + "\"");
        }
        try {
            if (serviceName.equals(REFLECTION) && methodName.equals("ServerReflectionInfo")) return reflect(request);
            var service = methods.service(serviceName);
            if (service == null) return unknown(request, "unknown service " + serviceName);
            return switch (service.get(methodName)) {
                case null -> unknown(request, "unknown method " + methodName + " for service " + serviceName);
                case RpcMethod.Unary<?> unary -> unary(unary, request, GrpcHeaders.of(request));
                case RpcMethod.Streaming<?> streaming ->
                    CompletableFuture.completedFuture(stream(streaming, request, GrpcHeaders.of(request)));
            };
        } catch (RpcException failure) {
            discard(request);
            return CompletableFuture.completedFuture(GrpcResponses.failed(failure.status()));
        }
    }

    private <Q extends Message> CompletionStage<HttpResponse> unary(
            RpcMethod.Unary<Q> method, HttpRequest request, GrpcHeaders headers) {
        var writer = new GrpcResponseWriter(marshalling, headers.caller().memory(MemoryBudgets.Budget.REPLIES, memory));
        single(request, headers.encoding()).whenComplete((frame, failure) -> {
            try {
                if (failure == null)
                    pipeline.serve(method, marshalling.unmarshal(frame, method.parser()), headers.caller(), writer);
                else writer.fail(RpcException.of(failure).status());
            } catch (RuntimeException | StackOverflowError e) {
                writer.fail(RpcException.of(e).status());
            }
        });
        return writer;
    }

    private <Q extends Message> HttpResponse stream(
            RpcMethod.Streaming<Q> method, HttpRequest request, GrpcHeaders headers) {
        var requests = frames(request, headers.encoding(), maxBytes, Long.MAX_VALUE)
                .map(frame -> marshalling.unmarshal(frame, method.parser()));
        return marshalling.marshalStream(method, pipeline.serve(method, requests, headers.caller()));
    }

    /**
     * The reflection handler gets validated frames and none of the client's headers. Failures are converted, because it
     * logs foreign exception types as errors.
     */
    private CompletionStage<HttpResponse> reflect(HttpRequest request) {
        var frames = frames(request, GrpcHeaders.of(request).encoding(), MAX_REFLECTION_REQUEST_BYTES, Long.MAX_VALUE)
                .mapError(RpcException.class, e -> new GrpcServiceException(Marshalling.status(e)));
        request.getAttribute(PendingResponse.CLOSED).ifPresent(closed -> {
            var held = reserve(request, MemoryBudgets.Budget.REPLIES, REFLECTION_STREAM_BYTES);
            closed.thenRun(held::close);
        });
        var checked = org.apache.pekko.http.javadsl.model.HttpRequest.POST(
                        request.getUri().path())
                .withEntity(HttpEntities.createChunked(GrpcResponses.GRPC, frames));
        return CompletableFuture.supplyAsync(reflection, materializer.executionContext())
                .<HttpResponse>thenCompose(handler -> {
                    try {
                        return handler.apply(checked);
                    } catch (Exception e) {
                        return CompletableFuture.failedFuture(e);
                    }
                })
                .handle((response, failure) -> failure == null
                        ? Marshalling.withEtcdHeaders(response)
                        : GrpcResponses.failed(RpcException.of(failure).status()));
    }

    private CompletionStage<ByteString> single(HttpRequest request, String encoding) {
        if (request.entity() instanceof HttpEntity.Strict strict) {
            if (encoding.equals(GrpcHeaders.IDENTITY))
                return CompletableFuture.completedFuture(FrameValidator.single(strict.data(), encoding, maxBytes));
            // A few bytes can take milliseconds to decompress, which must not block the event loop.
            var held = reserve(
                    request, MemoryBudgets.Budget.REQUESTS, strict.data().length());
            return CompletableFuture.supplyAsync(
                    () -> {
                        try (held) {
                            return FrameValidator.single(strict.data(), encoding, maxBytes);
                        }
                    },
                    inflater);
        }
        return frames(request, encoding, maxBytes, 1)
                .runFold(ByteString.emptyByteString(), ByteString::concat, materializer)
                .thenApply(frame -> FrameValidator.single(frame, GrpcHeaders.IDENTITY, maxBytes));
    }

    /** The messages of a body as uncompressed frames. */
    private Source<ByteString, NotUsed> frames(HttpRequest request, String encoding, int maxBytes, long maxMessages) {
        return request.entity()
                .getDataBytes()
                .mapMaterializedValue(ignored -> NotUsed.getInstance())
                .mapError(Throwable.class, e -> new RpcException(GrpcStatus.CONTEXT_CANCELED))
                .via(new FrameSplitter(
                        encoding,
                        maxBytes,
                        maxMessages,
                        memory(request, MemoryBudgets.Budget.REQUESTS),
                        requestTimeout))
                .mapError(TimeoutException.class, e -> {
                    limits.onExceeded(Limit.BODY, client(request));
                    return new RpcException(EtcdError.DEADLINE_EXCEEDED);
                });
    }

    private CompletionStage<HttpResponse> unknown(HttpRequest request, String text) {
        discard(request);
        return CompletableFuture.completedFuture(GrpcResponses.failed(GrpcStatus.unimplemented(text)));
    }

    private void discard(HttpRequest request) {
        if (!(request.entity() instanceof HttpEntity.Strict)) request.discardEntityBytes(materializer);
    }

    /** The n-th segment of {@code /a/b}, without building strings: the path is a list of slashes and segments. */
    private static String segment(Uri.Path path, int n) {
        var rest = path;
        for (int i = 0; i <= n; i++) {
            if (!rest.startsWithSlash()) return "";
            rest = rest.tail();
            if (i == n) return rest.startsWithSegment() ? (String) rest.head() : "";
            if (rest.startsWithSegment()) rest = rest.tail();
        }
        return "";
    }
}
