package io.actd.grpc.rpc;

import com.google.common.base.Suppliers;
import com.google.common.collect.ImmutableList;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import io.actd.grpc.limit.BodyReader;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.health.Health;
import io.actd.protocol.health.HealthHandlerFactory;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.PullSource;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.grpc.GrpcServiceException;
import org.apache.pekko.grpc.ServiceDescription;
import org.apache.pekko.grpc.javadsl.ServerReflection;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.Uri;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.util.ByteString;

/**
 * Finds the method of a gRPC request, enforces the limits on its messages, and passes them to the
 * {@link io.actd.requests.RequestProcessor}. A single request message is collected first; it nearly always arrives
 * complete, and is then served at once.
 */
public final class GrpcHandler {
    private static final String REFLECTION = "grpc.reflection.v1alpha.ServerReflection";

    /** A service for reflection. */
    private record Service(String name, FileDescriptor descriptor) implements ServiceDescription {}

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
    private final Supplier<Function<HttpRequest, CompletionStage<HttpResponse>>> reflection;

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

        this.readers = new FrameReader.Context(processor, inflater, BodyReader.timeout(processor));
        this.marshalling = new Marshalling(materializer);
        var services = Stream.concat(
                        methods.all().stream().map(method -> method.descriptor().getService()),
                        Health.description.descriptor().getServices().stream())
                .distinct()
                .toList();
        this.reflection = Suppliers.memoize(() -> ServerReflection.create(describe(services), materializer.system()));
        services.forEach(service -> service.getMethods().forEach(processor::counters));
    }

    private static List<ServiceDescription> describe(List<ServiceDescriptor> services) {
        return services.stream()
                .<ServiceDescription>map(service -> new Service(service.getFullName(), service.getFile()))
                .toList();
    }

    /** Returns whether the path names a method, whatever the content type says. */
    public boolean hasMethod(HttpRequest request) {
        var names = ImmutableList.copyOf(request.getUri().pathSegments());
        return names.size() >= 2 && methods.of(names.get(0)).containsKey(names.get(1));
    }

    /** Serves a gRPC request. Never throws, and the stage never fails. */
    public CompletionStage<HttpResponse> handle(GrpcRequest request) {
        try {
            var method = request.method();
            return method != null ? serve(method, request) : serveOther(request);
        } catch (RuntimeException | StackOverflowError failure) {
            return CompletableFuture.completedFuture(GrpcResponses.failed(failure));
        }
    }

    /** Serves health and reflection, and rejects all other names with the texts of grpc-go. */
    private CompletionStage<HttpResponse> serveOther(GrpcRequest request) {
        var name = request.name();
        int slash = name.lastIndexOf('/');
        if (slash <= 1 || slash == name.length() - 1 || name.charAt(0) != '/') {
            throw unknown("malformed method name: \"" + name + "\"");
        }
        var serviceName = name.substring(1, slash);
        var methodName = name.substring(slash + 1);
        if (serviceName.equals(REFLECTION) && methodName.equals("ServerReflectionInfo")) return reflect(request);
        if (serviceName.equals(Health.name)) return health(request, methodName);
        if (methods.of(serviceName).isEmpty()) throw unknown("unknown service " + serviceName);
        throw unknown("unknown method " + methodName + " for service " + serviceName);
    }

    private CompletionStage<HttpResponse> serve(RpcMethod<?> method, GrpcRequest request) {
        var caller = request.caller();
        if (method.descriptor().isServerStreaming()) {
            return CompletableFuture.completedFuture(stream(method, request, caller));
        }
        var body = request.completeBody();
        var response = body != null && request.headers().encoding().equals(GrpcHeaders.IDENTITY)
                ? unary(method, FrameValidator.single(body, GrpcHeaders.IDENTITY, maxBytes), caller)
                : collect(request).thenCompose(frame -> unary(method, frame, caller));
        return response.exceptionally(GrpcResponses::failed);
    }

    private <Q extends Message> CompletionStage<HttpResponse> unary(
            RpcMethod<Q> method, ByteString frame, Caller caller) {
        return processor.serve(method, marshalling.unmarshal(frame, method.parser()), caller, marshalling::marshal);
    }

    private <Q extends Message> HttpResponse stream(RpcMethod<Q> method, GrpcRequest request, Caller caller) {
        var call = processor.open(method, caller);
        var format = new FrameReader.Format(request.headers().encoding(), maxBytes, false);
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

    private CompletionStage<HttpResponse> health(GrpcRequest request, String methodName) {
        var service = new GrpcHealthService(processor, request.caller(), serving, shutdown);
        return generated(
                request,
                Uri.EMPTY.addPathSegment(Health.name).addPathSegment(methodName),
                true,
                () -> HealthHandlerFactory.partial(
                        service, Health.name, materializer, Marshalling.ERRORS, materializer.system()));
    }

    private CompletionStage<HttpResponse> reflect(GrpcRequest request) {
        var caller = request.caller();
        var held =
                caller.memory(MemoryBudgets.Budget.REPLIES, processor.memory()).reserve();
        if (!held.tryResize(REFLECTION_STREAM_BYTES)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        Objects.requireNonNull(caller.origin().lifetime()).closed().thenRun(held::close);
        return generated(request, Uri.create(request.name()), false, reflection);
    }

    /**
     * Runs one of pekko-grpc's generated handlers, with validated frames and none of the client's headers. Failures are
     * converted, because it logs foreign exception types as errors.
     */
    private CompletionStage<HttpResponse> generated(
            GrpcRequest request,
            Uri path,
            boolean unary,
            Supplier<Function<HttpRequest, CompletionStage<HttpResponse>>> handler) {
        var format = new FrameReader.Format(request.headers().encoding(), MAX_GENERATED_REQUEST_BYTES, unary);
        var reader = CompletableFuture.completedFuture(new FrameReader<>(readers, request, format, frame -> frame));
        var frames = PullSource.<FrameReader<ByteString>, ByteString>of(
                        () -> reader, FrameReader::read, FrameReader::close)
                .mapError(RpcException.class, e -> new GrpcServiceException(Marshalling.status(e)));
        var checked = HttpRequest.create()
                .withMethod(HttpMethods.POST)
                .withUri(path)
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
    private CompletionStage<ByteString> collect(GrpcRequest request) {
        var body = request.completeBody();
        var encoding = request.headers().encoding();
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

    private static RpcException unknown(String text) {
        return new RpcException(GrpcStatus.unimplemented(text));
    }
}
