package io.actd.api.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.api.metrics.ApiMetrics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The methods by name, made from the generated service descriptors.
 *
 * <p>Fill it, then read it from any number of threads.
 */
public final class MethodTable {
    private final ApiMetrics metrics;
    private final Map<String, MethodDescriptor> missing = new HashMap<>();
    private final Map<String, Map<String, Method>> services = new HashMap<>();

    public MethodTable(List<ServiceDescriptor> services, ApiMetrics metrics) {
        this.metrics = metrics;
        for (var service : services) service.getMethods().forEach(method -> missing.put(method.getFullName(), method));
    }

    /** @throws IllegalStateException if a method of the services has no handler */
    public void requireComplete() {
        if (!missing.isEmpty()) throw new IllegalStateException("no handler for " + missing.keySet());
    }

    /** A method no learner serves. */
    public <Q extends Message> void unary(
            String service, String method, Parser<Q> requests, Permission permission, Method.UnaryBody<Q> body) {
        unary(service, method, requests, permission, false, body);
    }

    /** @param byLearners learners serve it too, or the method decides (spec M-14) */
    public <Q extends Message> void unary(
            String service,
            String method,
            Parser<Q> requests,
            Permission permission,
            boolean byLearners,
            Method.UnaryBody<Q> body) {
        var known = known(service, method, requests);
        put(new Method.Unary<>(known, permission, byLearners, counters(known), knownFields(requests), body));
    }

    /** A method with many answers to one request. No learner serves it. */
    public <Q extends Message, R extends Message> void answers(
            String service, String method, Parser<Q> requests, Permission permission, Method.LongBody<Q, R> body) {
        answers(service, method, requests, permission, false, body);
    }

    /** @param byLearners learners serve it too (spec M-14) */
    public <Q extends Message, R extends Message> void answers(
            String service,
            String method,
            Parser<Q> requests,
            Permission permission,
            boolean byLearners,
            Method.LongBody<Q, R> body) {
        // Lazy, because a failed source would fail at once, before its turn.
        var missing = Source.lazySource(
                () -> Source.<Q>failed(new RpcFailure(GrpcStatus.internal("grpc: received no request message"))));
        stream(service, method, requests, permission, byLearners, (in, caller) -> in.orElse(missing)
                .take(1)
                .flatMapConcat(request -> body.serve(request, caller)));
    }

    /** A method that answers a stream of requests with a stream. No learner serves it. */
    public <Q extends Message, R extends Message> void stream(
            String service, String method, Parser<Q> requests, Permission permission, Method.StreamBody<Q, R> body) {
        stream(service, method, requests, permission, false, body);
    }

    /** @param byLearners learners serve it too (spec M-14) */
    public <Q extends Message, R extends Message> void stream(
            String service,
            String method,
            Parser<Q> requests,
            Permission permission,
            boolean byLearners,
            Method.StreamBody<Q, R> body) {
        var known = known(service, method, requests);
        Method.StreamBody<Q, StreamResponse> whole =
                (in, caller) -> body.serve(in, caller).map(StreamResponse.Whole::new);
        put(new Method.Streaming<>(
                known, permission, byLearners, counters(known), knownFields(requests), false, whole));
    }

    /** As {@link #stream}, for a method whose responses may be sent in parts. No learner serves it. */
    public <Q extends Message> void streamInParts(
            String service,
            String method,
            Parser<Q> requests,
            Permission permission,
            Method.StreamBody<Q, StreamResponse> body) {
        var known = known(service, method, requests);
        put(new Method.Streaming<>(known, permission, false, counters(known), knownFields(requests), true, body));
    }

    /** The methods of a service by name, null if there is no such service. */
    public @Nullable Map<String, Method> service(String name) {
        return services.get(name);
    }

    private MethodDescriptor known(String service, String method, Parser<?> requests) {
        var known = missing.remove(service + "." + method);
        if (known == null) throw new IllegalArgumentException("no method " + service + "/" + method);
        requireInput(known, requests);
        return known;
    }

    /** Parsed unknown fields take many times their encoded size, and would be replicated and stored with a permission. */
    private static <Q extends Message> Parser<Q> knownFields(Parser<Q> requests) {
        return DiscardUnknownFieldsParser.wrap(requests);
    }

    private void put(Method method) {
        var descriptor = method.descriptor();
        services.computeIfAbsent(descriptor.getService().getFullName(), any -> new HashMap<>())
                .put(descriptor.getName(), method);
    }

    private ApiMetrics.Rpc counters(MethodDescriptor method) {
        var kind = method.isClientStreaming()
                ? method.isServerStreaming() ? ApiMetrics.Kind.BIDI_STREAM : ApiMetrics.Kind.CLIENT_STREAM
                : method.isServerStreaming() ? ApiMetrics.Kind.SERVER_STREAM : ApiMetrics.Kind.UNARY;
        return metrics.rpc(method.getService().getFullName(), method.getName(), kind);
    }

    private static void requireInput(MethodDescriptor method, Parser<?> parser) {
        try {
            var given = ((Message) parser.parseFrom(new byte[0])).getDescriptorForType();
            if (!given.equals(method.getInputType())) {
                throw new IllegalArgumentException(method.getFullName() + " does not take " + given.getFullName());
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a parser", e);
        }
    }
}
