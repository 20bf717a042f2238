package io.actd.grpc.transport;

import io.actd.grpc.config.HttpHandler;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.operation.Operation.ServedBy;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Restricts the client ports of a member that has started without a quorum. An operator can then ask it for the status of the cluster,
 * while every other client sees a closed connection and tries another member (ADR 21). Thread-safe.
 *
 * <ul>
 *   <li>A request is served only if its operation is {@link ServedBy#ALL_WITHOUT_QUORUM}, or if an {@link HttpHandler} asks for it.
 *   <li>A gRPC client considers a server usable as soon as it has the server's SETTINGS frame, before its first request. So an HTTP/2
 *       connection is closed before that frame.
 *   <li>The console and {@code actdctl} use HTTP/1.1, which TLS prefers meanwhile.
 * </ul>
 */
public final class StatusGate {
    private static final ApplicationProtocolConfig HTTP_1_FIRST =
            ListenEndpoint.alpn(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2);

    private final Set<String> statusPaths = new HashSet<>();
    private final List<HttpHandler> handlers;
    private volatile boolean statusOnly;

    /** Creates a gate that restricts nothing until {@link #setStatusOnly} is called. */
    public StatusGate(List<RpcMethod<?>> methods, Map<String, RpcMethod<?>> jsonRoutes, List<HttpHandler> handlers) {
        this.handlers = handlers;
        for (var method : methods) add(method.grpcPath(), method);
        jsonRoutes.forEach(this::add);
    }

    /** Returns a gate for a port that always serves all requests. */
    public static StatusGate unrestricted() {
        return new StatusGate(List.of(), Map.of(), List.of());
    }

    private void add(String path, RpcMethod<?> method) {
        if (method.defaultPolicy().servedBy() == ServedBy.ALL_WITHOUT_QUORUM) statusPaths.add(path);
    }

    /** Starts or ends the restriction. */
    public void setStatusOnly(boolean restricted) {
        statusOnly = restricted;
    }

    boolean isStatusOnly() {
        return statusOnly;
    }

    /** Returns the protocols that a TLS handshake should offer now. */
    public ApplicationProtocolConfig alpn() {
        return statusOnly ? HTTP_1_FIRST : ListenEndpoint.ALPN;
    }

    boolean admits(RequestHead request) {
        if (!statusOnly || statusPaths.contains(request.path())) return true;
        var accept = Objects.requireNonNullElse(request.field("accept"), "");
        return handlers.stream().anyMatch(handler -> handler.servesWithoutQuorum(request.path(), accept));
    }

    /** Returns whether the gRPC method with this path is served over HTTP/1.1 now. */
    public boolean servesGrpcOverHttp1(String path) {
        return statusOnly && statusPaths.contains(path);
    }
}
