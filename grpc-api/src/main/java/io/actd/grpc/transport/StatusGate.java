package io.actd.grpc.transport;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.grpc.config.HttpHandler;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Client;
import io.actd.statemachine.operation.Operation.ServedBy;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Restricts the client ports of a member that has started without a quorum. An operator can then ask it for the status
 * of the cluster, while every other client sees a closed connection and tries another member (ADR 21). Thread-safe.
 *
 * <ul>
 *   <li>A request is served only if its operation is {@link ServedBy#ALL_WITHOUT_QUORUM}, or if an {@link HttpHandler}
 *       asks for it.
 *   <li>A gRPC client considers a server usable as soon as it has the server's SETTINGS frame, before its first
 *       request. So an HTTP/2 connection is closed before that frame.
 *   <li>The console and {@code actdctl} use HTTP/1.1, which TLS prefers meanwhile.
 * </ul>
 *
 * <p>A client of grpc-java connects again at once when a member sends it away. That one connection is closed in the
 * same way, so that the client uses the other members for a while (ADR 26).
 */
public final class StatusGate {
    private static final ApplicationProtocolConfig HTTP_1_FIRST =
            ListenEndpoint.alpn(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2);

    private final Set<String> statusPaths = new HashSet<>();
    /** How many of the next HTTP/2 connections from each address are rejected. */
    private final Map<Client, Integer> reconnections = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(Duration.ofSeconds(2))
            .<Client, Integer>build()
            .asMap();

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

    /** Rejects one HTTP/2 connection from this address, if it comes soon. */
    void rejectReconnection(Client address) {
        reconnections.merge(address, 1, Integer::sum);
    }

    /** Decides about a new HTTP/2 connection. */
    boolean admitsHttp2(Client address) {
        return !statusOnly
                && reconnections.computeIfPresent(address, (same, count) -> count > 0 ? count - 1 : null) == null;
    }

    /** Returns the protocols that a TLS handshake should offer now. */
    public ApplicationProtocolConfig alpn() {
        return statusOnly ? HTTP_1_FIRST : ListenEndpoint.ALPN;
    }

    boolean admits(RequestHead request) {
        return !statusOnly || isStatus(request.path(), Objects.requireNonNullElse(request.field("accept"), ""));
    }

    private boolean isStatus(String path, String accept) {
        return statusPaths.contains(path)
                || handlers.stream().anyMatch(handler -> handler.servesWithoutQuorum(path, accept));
    }

    /** Returns whether the gRPC method with this path is served over HTTP/1.1 now. */
    boolean servesGrpcOverHttp1(String path) {
        return statusOnly && statusPaths.contains(path);
    }
}
