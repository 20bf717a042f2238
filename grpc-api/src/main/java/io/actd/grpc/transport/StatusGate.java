package io.actd.grpc.transport;

import io.actd.grpc.config.HttpHandler;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.ServedBy;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.jspecify.annotations.Nullable;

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
 *
 * <p>A degraded member restricts its ports too (ADR 26). It also serves the health checks, the metrics and the Status call, and responds
 * to other HTTP/1.1 requests with an error.
 */
public final class StatusGate {
    private static final ApplicationProtocolConfig HTTP_1_FIRST =
            ListenEndpoint.alpn(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2);

    private static final Pattern MONITORING_PATHS = Pattern.compile("/metrics|/version|/health|/(livez|readyz)(/.*)?");

    private final Set<String> statusPaths = new HashSet<>();
    private final Set<String> degradedPaths = new HashSet<>();
    private final List<HttpHandler> handlers;
    private volatile boolean statusOnly;
    private volatile @Nullable GrpcStatus degraded;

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
        if (method.defaultPolicy().priority() == Priority.STATUS) degradedPaths.add(path);
    }

    /** Starts or ends the restriction. */
    public void setStatusOnly(boolean restricted) {
        statusOnly = restricted;
    }

    /** Sets the error with which a degraded member rejects requests; null ends that restriction. */
    public void setDegraded(@Nullable GrpcStatus error) {
        degraded = error;
    }

    boolean isStatusOnly() {
        return statusOnly || degraded != null;
    }

    /** Returns the protocols that a TLS handshake should offer now. */
    public ApplicationProtocolConfig alpn() {
        return isStatusOnly() ? HTTP_1_FIRST : ListenEndpoint.ALPN;
    }

    boolean admits(RequestHead request) {
        return !statusOnly || isStatus(request.path(), Objects.requireNonNullElse(request.field("accept"), ""));
    }

    /** Returns the error of a degraded member for this HTTP/1.1 request, or null if the request is served. */
    public @Nullable GrpcStatus rejection(HttpRequest request) {
        var error = degraded;
        if (error == null) return null;
        var path = request.getUri().path();
        var accept = request.getHeader("accept").map(HttpHeader::value).orElse("");
        return isStatus(path, accept) || MONITORING_PATHS.matcher(path).matches() ? null : error;
    }

    private boolean isStatus(String path, String accept) {
        return isStatusMethod(path) || handlers.stream().anyMatch(handler -> handler.servesWithoutQuorum(path, accept));
    }

    /** Returns whether the gRPC method with this path is served over HTTP/1.1 now. */
    public boolean servesGrpcOverHttp1(String path) {
        return isStatusOnly() && isStatusMethod(path);
    }

    private boolean isStatusMethod(String path) {
        return statusPaths.contains(path) || (!statusOnly && degradedPaths.contains(path));
    }
}
