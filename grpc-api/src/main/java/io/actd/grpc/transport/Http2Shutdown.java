package io.actd.grpc.transport;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;

/**
 * Closes an HTTP/2 connection without failing a request (RFC 9113 §6.8). A first GOAWAY tells the client to open no
 * more streams, but rejects none. The acknowledgement of a PING shows that all streams that were on their way have
 * arrived. A second GOAWAY then names the last one, and the connection closes when they have all ended. Confined to the
 * event loop.
 */
final class Http2Shutdown extends Http2ConnectionAdapter {
    /** Differs from the payload of a keep-alive ping. */
    private static final long PING_PAYLOAD = 1;

    private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

    private final Http2ConnectionHandler handler;
    private final ChannelHandlerContext context;
    private final ClientConnection client;

    private boolean lastStreamSent;
    private boolean anyStreamClosed;

    private Http2Shutdown(Http2ConnectionHandler handler, ChannelHandlerContext context, ClientConnection client) {
        this.handler = handler;
        this.context = context;
        this.client = client;
    }

    static Http2Shutdown start(Http2ConnectionHandler handler, ChannelHandlerContext context, ClientConnection client) {
        var shutdown = new Http2Shutdown(handler, context, client);
        handler.connection().addListener(shutdown);
        shutdown.goAway(Integer.MAX_VALUE);
        handler.encoder().writePing(context, false, PING_PAYLOAD, context.newPromise());
        client.schedule(shutdown::sendLastStream, PING_TIMEOUT);
        return shutdown;
    }

    void onPingAck(long payload) {
        if (payload == PING_PAYLOAD) sendLastStream();
    }

    private void sendLastStream() {
        if (lastStreamSent || !context.channel().isActive()) return;
        lastStreamSent = true;
        goAway(handler.connection().remote().lastStreamCreated());
        closeIfIdle();
    }

    private void goAway(int lastStreamId) {
        handler.goAway(context, lastStreamId, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, context.newPromise());
        client.flushSoon();
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
        anyStreamClosed = true;
        if (lastStreamSent) closeIfIdle();
    }

    /**
     * Closes a connection without streams, after a delay if one has ended during the shutdown. A client that still
     * reads a response sends window updates. A closed socket would answer them with a reset.
     */
    private void closeIfIdle() {
        if (handler.connection().numActiveStreams() > 0 || !context.channel().isActive()) return;
        client.schedule(context.channel()::close, anyStreamClosed ? ClientPort.LINGER : Duration.ZERO);
    }
}
