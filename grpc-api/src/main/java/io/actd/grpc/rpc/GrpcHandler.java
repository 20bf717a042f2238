package io.actd.grpc.rpc;

import com.google.common.base.Suppliers;
import com.google.common.collect.ImmutableList;
import com.google.protobuf.Message;
import io.actd.grpc.call.ChunkReader;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.limit.BodyReader;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Auth;
import io.actd.protocol.api.Cluster;
import io.actd.protocol.api.KV;
import io.actd.protocol.api.Lease;
import io.actd.protocol.api.Maintenance;
import io.actd.protocol.api.Watch;
import io.actd.protocol.election.Election;
import io.actd.protocol.extension.Extension;
import io.actd.protocol.health.Health;
import io.actd.protocol.health.HealthHandlerFactory;
import io.actd.protocol.lock.Lock;
import io.actd.requests.GrpcStatus;
import io.actd.requests.PullSource;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.memory.ClientMemory;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.grpc.GrpcServiceException;
import org.apache.pekko.grpc.ServiceDescription;
import org.apache.pekko.grpc.javadsl.ServerReflection;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.HttpRequest;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Finds the method of a gRPC request, enforces the limits on its messages, and passes them to the
 * {@link io.actd.requests.RequestProcessor}. A single request message is collected first; it nearly always arrives
 * complete, and is then served at once.
 */
public final class GrpcHandler {
    private static final String REFLECTION = "grpc.reflection.v1alpha.ServerReflection";

    private static final List<ServiceDescription> SERVICES = List.of(
            KV.description,
            Watch.description,
            Lease.description,
            Cluster.description,
            Maintenance.description,
            Auth.description,
            Lock.description,
            Election.description,
            Extension.description,
            Health.description);

    /** A request names one service, symbol or file. The generated handlers limit nothing themselves. */
    private static final int MAX_GENERATED_REQUEST_BYTES = 4 << 10;

    /** For the responses in one reflection stream, each of which may be a file descriptor. */
    private static final int REFLECTION_STREAM_BYTES = 64 << 10;

    private final RequestProcessor processor;
    private final RpcMethods methods;
    private final BooleanSupplier serving;
    private final SharedKillSwitch shutdown = KillSwitches.shared("health");
    private final int maxBytes;
    private final Materializer materializer;
    private final Executor inflater;

    private final FrameReader.Context readers;
    private final Marshalling marshalling;

    /** Created on first use, because it loads many classes. */
    private final Supplier<Function<org.apache.pekko.http.javadsl.model.HttpRequest, CompletionStage<HttpResponse>>>
            reflection;

    /**
     * Creates the handler, and registers the counters of all methods.
     *
     * @param serving whether all client ports accept connections
     */
    public GrpcHandler(
            RequestProcessor processor, RpcMethods methods, Materializer materializer, BooleanSupplier serving) {

        this.serving = serving;
        this.processor = processor;
        this.methods = methods;
        this.maxBytes = processor.settings().limits().maxReceiveBytes();
        this.materializer = materializer;
        this.inflater = materializer.system().dispatchers().lookup("actd.lists-dispatcher");

        this.readers = new FrameReader.Context(processor, materializer, inflater, BodyReader.timeout(processor));
        this.marshalling = new Marshalling(materializer);
        this.reflection = Suppliers.memoize(() -> ServerReflection.create(SERVICES, materializer.system()));
        for (var service : SERVICES) {
            service.descriptor().getServices().forEach(each -> each.getMethods().forEach(processor::counters));
        }
    }

    private ClientMemory memory(HttpRequest request) {
        return Objects.requireNonNullElse(Exchanges.origin(request).memory(), processor.memory());
    }

    /** Returns whether the path names a method, whatever the content type says. */
    public boolean hasMethod(HttpRequest request) {
        var names = ImmutableList.copyOf(request.getUri().pathSegments());
        return names.size() >= 2 && methods.of(names.get(0)).containsKey(names.get(1));
    }

    /** Serves a gRPC request. Never throws, and the stage never fails. */
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        try {
            var method = request.getAttribute(Exchanges.METHOD);
            return method.isPresent() ? serve(method.get(), request) : route(request);
        } catch (RuntimeException | StackOverflowError failure) {
            if (!(request.entity() instanceof HttpEntity.Strict)) request.discardEntityBytes(materializer);
            return CompletableFuture.completedFuture(GrpcResponses.failed(failure));
        }
    }

    private CompletionStage<HttpResponse> route(HttpRequest request) {
        var path = request.uri().path();
        var names = ImmutableList.copyOf(request.getUri().pathSegments());
        if (names.size() != 2 || path.length() != 4) throw unknown("malformed method name: \"" + path + "\"");
        var serviceName = names.get(0);
        var methodName = names.get(1);
        if (serviceName.equals(REFLECTION) && methodName.equals("ServerReflectionInfo")) return reflect(request);
        if (serviceName.equals(Health.name)) return health(request);
        var service = methods.of(serviceName);
        if (service.isEmpty()) throw unknown("unknown service " + serviceName);
        var method = service.get(methodName);
        if (method == null) throw unknown("unknown method " + methodName + " for service " + serviceName);
        return serve(method, request);
    }

    private CompletionStage<HttpResponse> serve(RpcMethod<?> method, HttpRequest request) {
        var headers = GrpcHeaders.of(request);
        if (method.descriptor().isServerStreaming()) {
            return CompletableFuture.completedFuture(stream(method, request, headers));
        }
        var body = completeBody(request);
        var response = body != null && headers.encoding().equals(GrpcHeaders.IDENTITY)
                ? unary(method, FrameValidator.single(body, GrpcHeaders.IDENTITY, maxBytes), headers)
                : collect(request, headers.encoding()).thenCompose(frame -> unary(method, frame, headers));
        return response.exceptionally(GrpcResponses::failed);
    }

    private <Q extends Message> CompletionStage<HttpResponse> unary(
            RpcMethod<Q> method, ByteString frame, GrpcHeaders headers) {
        var request = marshalling.unmarshal(frame, method.parser());
        return processor.serve(method, request, headers.caller(), marshalling::marshal);
    }

    private <Q extends Message> HttpResponse stream(RpcMethod<Q> method, HttpRequest request, GrpcHeaders headers) {
        var call = processor.open(method, headers.caller());
        var format = new FrameReader.Format(headers.encoding(), maxBytes, false);
        var requests =
                new FrameReader<>(readers, request, format, frame -> marshalling.unmarshal(frame, method.parser()));
        // Watch events and the pages of a range are encoded already. pekko-grpc marshals all other messages.
        boolean encoded = method.equals(RpcMethods.WATCH) || method.equals(RpcMethods.RANGE_STREAM);
        return GrpcResponses.streamed(target -> {
            var stream = new GrpcStream<>(requests, encoded ? same -> same : marshalling::marshalStreamed, target);
            call.accept(stream);
            return stream.result;
        });
    }

    /** Tells the clients that watch the health service that this member is about to stop. */
    public void announceShutdown() {
        shutdown.shutdown();
    }

    private CompletionStage<HttpResponse> health(HttpRequest request) {
        var service = new GrpcHealthService(processor, GrpcHeaders.of(request).caller(), serving, shutdown);
        return generated(
                request,
                true,
                () -> HealthHandlerFactory.partial(
                        service, Health.name, materializer, Marshalling.ERRORS, materializer.system()));
    }

    private CompletionStage<HttpResponse> reflect(HttpRequest request) {
        if (Exchanges.origin(request).lifetime() != null) {
            var held = memory(request).of(MemoryBudgets.Budget.REPLIES).reserve();
            if (!held.tryResize(REFLECTION_STREAM_BYTES)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
            Exchanges.onClose(request, held::close);
        }
        return generated(request, false, reflection);
    }

    /**
     * Runs one of pekko-grpc's generated handlers, with validated frames and none of the client's headers. Failures are
     * converted, because it logs foreign exception types as errors.
     */
    private CompletionStage<HttpResponse> generated(
            HttpRequest request,
            boolean unary,
            Supplier<Function<org.apache.pekko.http.javadsl.model.HttpRequest, CompletionStage<HttpResponse>>>
                    handler) {
        var format = new FrameReader.Format(GrpcHeaders.of(request).encoding(), MAX_GENERATED_REQUEST_BYTES, unary);
        var reader = CompletableFuture.completedFuture(new FrameReader<>(readers, request, format, frame -> frame));
        var frames = PullSource.<FrameReader<ByteString>, ByteString>of(
                        () -> reader, FrameReader::read, FrameReader::close)
                .mapError(RpcException.class, e -> new GrpcServiceException(Marshalling.status(e)));
        var checked = org.apache.pekko.http.javadsl.model.HttpRequest.POST(
                        request.getUri().path())
                .withEntity(HttpEntities.createChunked(GrpcResponses.GRPC, frames));
        return CompletableFuture.supplyAsync(handler, materializer.executionContext())
                .<HttpResponse>thenCompose(created -> {
                    try {
                        return created.apply(checked);
                    } catch (Exception e) {
                        return CompletableFuture.failedFuture(e);
                    }
                })
                .exceptionally(GrpcResponses::failed);
    }

    /** Returns the uncompressed frame of a unary request that is compressed or incomplete. */
    private CompletionStage<ByteString> collect(HttpRequest request, String encoding) {
        var body = completeBody(request);
        // A few bytes can take milliseconds to decompress, which must not block the event loop.
        if (body != null) {
            return CompletableFuture.supplyAsync(() -> FrameValidator.single(body, encoding, maxBytes), inflater);
        }
        var frames =
                new FrameReader<>(readers, request, new FrameReader.Format(encoding, maxBytes, true), same -> same);
        return frames.read()
                .thenCompose(first -> frames.read().thenApply(none -> first.orElse(ByteString.emptyByteString())))
                .thenApplyAsync(frame -> FrameValidator.single(frame, GrpcHeaders.IDENTITY, maxBytes), inflater);
    }

    /** Returns the body if all of it has arrived, and otherwise null. */
    private static @Nullable ByteString completeBody(HttpRequest request) {
        return request.entity() instanceof HttpEntity.Strict strict
                        && request.getAttribute(ChunkReader.ATTRIBUTE).isEmpty()
                ? strict.data()
                : null;
    }

    private static RpcException unknown(String text) {
        return new RpcException(GrpcStatus.unimplemented(text));
    }
}
