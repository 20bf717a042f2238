package io.actd.grpc.transport;

import io.actd.requests.Limit;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.Requester;
import io.actd.statemachine.operation.Operation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Chooses TLS or plaintext by the first byte, and then HTTP/2 or HTTP/1 by ALPN or by the first bytes. */
final class ProtocolDetector extends ByteToMessageDecoder {
    /** The content type of a handshake record (RFC 8446 §5.1). */
    private static final byte TLS_HANDSHAKE = 22;

    /** The start of HTTP/2's preface. No method of HTTP/1 begins like it. */
    private static final String HTTP2 = "PRI";

    private final ClientConnection connection;

    /** Null unless this detector sits behind TLS. */
    private final @Nullable SslHandler secure;

    private @Nullable Future<?> firstByteTimer;

    ProtocolDetector(ClientConnection connection) {
        this(connection, null);
    }

    private ProtocolDetector(ClientConnection connection, @Nullable SslHandler secure) {
        this.connection = connection;
        this.secure = secure;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (secure != null || connection.port.endpoint.plaintext()) return;
        long nanos = connection.port.settings.tlsFirstByteTimeout.toNanos();
        firstByteTimer = context.executor().schedule(() -> context.close(), nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
        if (firstByteTimer != null) firstByteTimer.cancel(false);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        var endpoint = connection.port.endpoint;
        var tls = endpoint.tls();
        if (secure == null && tls != null && (!endpoint.plaintext() || in.getByte(in.readerIndex()) == TLS_HANDSHAKE)) {
            startTls(context, tls.get());
        } else if (in.readableBytes() >= HTTP2.length()) {
            detectHttp(context, in);
        }
    }

    private void detectHttp(ChannelHandlerContext context, ByteBuf in) {
        boolean http2 = HTTP2.equals(in.toString(in.readerIndex(), HTTP2.length(), StandardCharsets.US_ASCII));
        if (!startHttp(context, http2)) in.skipBytes(in.readableBytes());
    }

    private void startTls(ChannelHandlerContext context, SslContext server) {
        var handler = server.newHandler(context.alloc(), this::runHandshakeTask);
        handler.setHandshakeTimeoutMillis(connection.port.settings.requestTimeout.toMillis());
        var records =
                new DecoderMemory(connection.memory, DecoderMemory.FRAME_BYTES, () -> connection.abort(Limit.MEMORY));
        context.pipeline()
                .addLast(records, handler, records.outputObserver(), new ProtocolDetector(connection, handler))
                .remove(this);
    }

    /**
     * Runs a task of the TLS handshake on a pool, and pauses reading until its turn. Not reading hides that the client
     * has left, so a waiting task still counts against the limits on connections.
     */
    private void runHandshakeTask(Runnable task) {
        connection.pauseReading(true);
        var flow = new Flow(Operation.Priority.NORMAL, connection.host, connection.port);
        connection.port.handshakes.execute(Requester.of(flow), () -> flow, () -> {
            boolean portOpen = connection.execute(() -> connection.pauseReading(false));
            if (portOpen) task.run();
        });
    }

    /** Replaces this handler with those of HTTP/1 or HTTP/2. Returns false if it has closed the connection instead. */
    private boolean startHttp(ChannelHandlerContext context, boolean http2) {
        var gate = connection.port.endpoint.gate();
        if (!context.channel().isOpen() || (http2 && !gate.admitsHttp2(connection.host))) {
            connection.abort();
            return false;
        }
        if (http2) Http2Handler.addTo(context.pipeline(), connection);
        else Http1Handler.addTo(context.pipeline(), connection);
        context.pipeline().remove(this);
        return true;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ClientPort.Event.SHUTDOWN) {
            connection.abort();
        } else if (event instanceof SslHandshakeCompletionEvent handshake && secure != null) {
            if (!handshake.isSuccess()) {
                connection.onHandshakeFailure(handshake.cause());
                return;
            }
            connection.onHandshake(secure.engine().getSession());
            boolean http2 = ApplicationProtocolNames.HTTP_2.equals(secure.applicationProtocol());
            if (http2) startHttp(context, true);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
        // Before the first byte, there is no SslHandler that could report it.
        if (secure == null && !connection.port.endpoint.plaintext()) {
            connection.onHandshakeFailure(new ClosedChannelException());
        }
        super.channelInactive(context);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.fail(cause);
    }
}
