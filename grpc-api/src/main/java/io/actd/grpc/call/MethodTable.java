package io.actd.grpc.call;

import com.google.common.base.Throwables;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.WatchResponse;
import io.grpc.Context;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.grpc.ServiceDescription;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The RPCs of the services by name, for gRPC and for the JSON gateway. pekko-grpc's interfaces have no parameter for the caller, so
 * a method finds its call in gRPC's {@link Context}: see {@link UnaryCall#current} and {@link StreamCall#current}.
 *
 * <p>Fill it, then read it from any number of threads.
 */
public final class MethodTable {
    private final ApiMetrics metrics;
    private final Map<String, Map<String, RpcMethod>> services = new HashMap<>();
    private final List<ServiceDescription> descriptions = new ArrayList<>();

    /**
     * @param metrics provides the counters of each method
     */
    public MethodTable(ApiMetrics metrics) {
        this.metrics = metrics;
    }

    /**
     * Registers all methods of a service.
     *
     * @param description describes the generated interface that {@code service} implements
     * @throws IllegalArgumentException if a method of the service has no {@link Requires}
     */
    public void add(ServiceDescription description, Object service) {
        var name = description.name();
        var descriptor = description.descriptor().findServiceByName(name.substring(name.lastIndexOf('.') + 1));
        var methods = new HashMap<String, RpcMethod>();
        for (var method : descriptor.getMethods()) methods.put(method.getName(), bind(method, service));
        services.put(name, methods);
        descriptions.add(description);
    }

    /** Returns the methods of a service by name, or null if there is no such service. */
    public @Nullable Map<String, RpcMethod> service(String name) {
        return services.get(name);
    }

    /** Returns the registered services, for server reflection. */
    public List<ServiceDescription> descriptions() {
        return List.copyOf(descriptions);
    }

    private RpcMethod bind(MethodDescriptor descriptor, Object service) {
        var target = new BoundMethod(
                service,
                Stream.of(service.getClass().getMethods())
                        .filter(method -> method.getName().equalsIgnoreCase(descriptor.getName())
                                && method.isAnnotationPresent(Requires.class))
                        .findAny()
                        .orElseThrow(
                                () -> new IllegalArgumentException(descriptor.getFullName() + " needs @Requires")));
        var requires = target.method().getAnnotation(Requires.class);
        if (!descriptor.isServerStreaming())
            return new RpcMethod.Unary<>(descriptor, requires, counters(descriptor), target.parser(), target::unary);
        // The events of one revision must be in one response, however large that gets.
        boolean inParts = descriptor.getOutputType().equals(WatchResponse.getDescriptor());
        return new RpcMethod.Streaming<>(
                descriptor, requires, counters(descriptor), target.parser(), inParts, (requests, caller) -> {
                    var call = new StreamCall(caller);
                    var responses = descriptor.isClientStreaming()
                            ? target.stream(requests, call)
                            : first(requests).flatMapConcat(request -> target.stream(request, call));
                    return responses.map(inParts ? call::resolve : StreamMessage.Whole::new);
                });
    }

    private static Source<Message, NotUsed> first(Source<Message, NotUsed> requests) {
        // Lazy, because a failed source would fail the stream at once, even if a request arrives.
        var missing = Source.lazySource(() ->
                Source.<Message>failed(new RpcException(GrpcStatus.internal("grpc: received no request message"))));
        return requests.orElse(missing).take(1);
    }

    private ApiMetrics.Rpc counters(MethodDescriptor method) {
        var kind = method.isClientStreaming()
                ? method.isServerStreaming() ? ApiMetrics.RpcType.BIDI_STREAM : ApiMetrics.RpcType.CLIENT_STREAM
                : method.isServerStreaming() ? ApiMetrics.RpcType.SERVER_STREAM : ApiMetrics.RpcType.UNARY;
        return metrics.rpc(method.getService().getFullName(), method.getName(), kind);
    }

    /** A method of a generated interface, and its implementation. */
    @SuppressWarnings("unchecked") // the interface is generated from the descriptor
    private record BoundMethod(Object service, java.lang.reflect.Method method) {
        /** Parsed unknown fields take many times their encoded size, and would be replicated and stored with a permission. */
        Parser<Message> parser() {
            var parameter = method.getGenericParameterTypes()[0];
            var type = parameter instanceof ParameterizedType source ? source.getActualTypeArguments()[0] : parameter;
            try {
                return DiscardUnknownFieldsParser.wrap(
                        (Parser<Message>) ((Class<?>) type).getMethod("parser").invoke(null));
            } catch (ReflectiveOperationException e) {
                throw new IllegalArgumentException(type + " is not a generated message", e);
            }
        }

        CompletionStage<Message> unary(Message request, UnaryCall call) {
            return (CompletionStage<Message>) invoke(Context.ROOT.withValue(UnaryCall.KEY, call), request);
        }

        Source<Message, NotUsed> stream(Object argument, StreamCall call) {
            return (Source<Message, NotUsed>) invoke(Context.ROOT.withValue(StreamCall.KEY, call), argument);
        }

        private Object invoke(Context context, Object argument) {
            var previous = context.attach();
            try {
                return method.invoke(service, argument);
            } catch (InvocationTargetException | IllegalAccessException e) {
                if (e.getCause() != null) Throwables.throwIfUnchecked(e.getCause());
                throw new IllegalStateException(e);
            } finally {
                context.detach(previous);
            }
        }
    }
}
