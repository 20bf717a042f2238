package io.actd.requests;

import com.google.common.base.CaseFormat;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.protocol.ExtensionApi;
import io.actd.statemachine.operation.Operation;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.io.InputStream;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A method of a {@code .proto} file, with the operation that serves each of its requests.
 *
 * @param prototype the default instance of the request
 * @param operation throws {@link io.actd.protocol.RequestException} if the caller's metadata is malformed
 * @param handler serves a stream of requests; null if the method takes a single one
 * @param jsonPaths where the JSON gateway serves the method; empty if it does not
 */
@ExtensionApi
public record RpcMethod<Q extends Message>(
        MethodDescriptor descriptor,
        Q prototype,
        BiFunction<Q, Caller, Operation> operation,
        @Nullable Handler<Q> handler,
        List<String> jsonPaths) {
    /** Serves a bidirectional stream. It passes each request to {@link Call#execute} or {@link Call#authorize}. */
    @FunctionalInterface
    public interface Handler<Q> {
        StreamHandler<Q> create(Call call, StreamTransport<Q> transport);
    }

    /**
     * Returns a method such as {@code ExtensionGrpc.getRevisionAtMethod()}, whose JSON path is then
     * /v3/actd/revision-at.
     */
    public static <Q extends Message> RpcMethod<Q> of(
            io.grpc.MethodDescriptor<Q, ?> method, Function<Q, Operation> operation) {
        return forCaller(method, (request, caller) -> operation.apply(request));
    }

    /** Like {@link #of}, for an operation that also depends on the metadata of the call. */
    public static <Q extends Message> RpcMethod<Q> forCaller(
            io.grpc.MethodDescriptor<Q, ?> method, BiFunction<Q, Caller, Operation> operation) {
        var descriptor = ((ProtoMethodDescriptorSupplier) method.getSchemaDescriptor()).getMethodDescriptor();
        var prototype = method.parseRequest(InputStream.nullInputStream());
        var path = "/v3/actd/" + CaseFormat.UPPER_CAMEL.to(CaseFormat.LOWER_HYPHEN, descriptor.getName());
        return new RpcMethod<>(descriptor, prototype, operation, null, List.of(path));
    }

    /** Returns a copy that serves a stream of requests. */
    public RpcMethod<Q> with(Handler<Q> streams) {
        return new RpcMethod<>(descriptor, prototype, operation, streams, jsonPaths);
    }

    /** Returns a copy that the JSON gateway serves at these paths instead. */
    public RpcMethod<Q> at(String... paths) {
        return new RpcMethod<>(descriptor, prototype, operation, handler, List.of(paths));
    }

    /** Returns the handler for one call of a method that has a stream of responses. */
    StreamHandler<Q> newHandler(Call call, StreamTransport<Q> transport) {
        if (handler != null) return handler.create(call, transport);
        return new SourceHandler<>(
                call, transport, request -> (StreamOperation) operation.apply(request, call.caller()));
    }

    /** Returns the path of the method in gRPC, such as {@code /etcdserverpb.KV/Range}. */
    public String grpcPath() {
        return "/" + descriptor.getService().getFullName() + "/" + descriptor.getName();
    }

    /** Returns the policy of an empty request, for decisions that precede the request's body. */
    public Operation.Policy defaultPolicy() {
        return operation.apply(prototype, Caller.MEMBER).policy();
    }

    /** Returns the operation of a request, which must have the type of the prototype. */
    @SuppressWarnings("unchecked")
    public Operation operationOf(Message request, Caller caller) {
        return operation.apply((Q) request, caller);
    }

    /**
     * Returns the parser for requests. It drops unknown fields, which take many times their size and would be
     * replicated.
     */
    @SuppressWarnings("unchecked") // a message's parser has the type of the message
    public Parser<Q> parser() {
        return DiscardUnknownFieldsParser.wrap((Parser<Q>) prototype.getParserForType());
    }
}
