package io.actd.grpc.transport;

import io.actd.grpc.config.HttpHandler;
import io.actd.protocol.StatusPreface;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.operation.Operation.ServedBy;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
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
 *       connection is closed before that frame, unless the client has sent the {@link StatusPreface}, as {@code actdctl} does.
 *   <li>A browser cannot send that preface, so TLS prefers HTTP/1.1 meanwhile.
 * </ul>
 */
public final class StatusGate {
    private static final ApplicationProtocolConfig HTTP_1_FIRST =
            ListenEndpoint.alpn(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2);

    private static final int FRAME_OFFSET =
            Http2CodecUtil.connectionPrefaceBuf().readableBytes();
    private static final int SETTINGS_OFFSET = FRAME_OFFSET + Http2CodecUtil.FRAME_HEADER_LENGTH;
    private static final int MAX_SETTINGS_BYTES = 16 * Http2CodecUtil.SETTING_ENTRY_LENGTH;

    /** What becomes of a new HTTP/2 connection. */
    enum Decision {
        READ_MORE,
        SERVE,
        CLOSE
    }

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

    /** Decides by the first bytes of an HTTP/2 connection, and consumes none of them. */
    Decision checkPreface(ByteBuf received) {
        if (!statusOnly) return Decision.SERVE;
        var bytes = received.slice();
        if (bytes.readableBytes() < SETTINGS_OFFSET) return Decision.READ_MORE;
        int length = bytes.skipBytes(FRAME_OFFSET).readUnsignedMedium();
        if (bytes.readByte() != Http2FrameTypes.SETTINGS || length > MAX_SETTINGS_BYTES) return Decision.CLOSE;
        if (bytes.readerIndex(SETTINGS_OFFSET).readableBytes() < length) return Decision.READ_MORE;
        for (int i = 0; i < length / Http2CodecUtil.SETTING_ENTRY_LENGTH; i++) {
            char setting = bytes.readChar();
            int value = bytes.readInt();
            if (setting == Http2CodecUtil.SETTINGS_MAX_HEADER_LIST_SIZE && value == StatusPreface.MAX_HEADER_LIST_BYTES)
                return Decision.SERVE;
        }
        return Decision.CLOSE;
    }
}
