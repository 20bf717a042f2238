package io.actd.grpc.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.time.Duration;

/**
 * Measures how long requests wait in the TCP connection while a client sends faster than the member reads. As long as there are unread
 * bytes, the member sends pings that contain the time. Their acknowledgements wait in line with the requests, so the last one that was
 * read tells when the following requests were sent. Confined to the event loop.
 */
final class Http2Backlog {
    private static final Duration PING_INTERVAL = Duration.ofMillis(50);

    private final Http2ConnectionHandler handler;
    private final ClientConnection client;

    private boolean present;
    private boolean pingScheduled;
    /** While there is a backlog, all of it was sent after this time. */
    private long sinceNanos;

    Http2Backlog(Http2ConnectionHandler handler, ClientConnection client) {
        this.handler = handler;
        this.client = client;
    }

    /** Returns how long the request that is being read has waited at least. */
    long waitedNanos() {
        return present ? Math.max(0, System.nanoTime() - sinceNanos - 2 * PING_INTERVAL.toNanos()) : 0;
    }

    void onReadComplete(ChannelHandlerContext context) {
        if (!present) sinceNanos = System.nanoTime();
        present = client.mayHaveUnreadBytes();
        schedulePing(context);
    }

    /** Ignores the payloads of other pings. */
    void onPingAck(long sentNanos) {
        if (sentNanos - sinceNanos > 0 && System.nanoTime() - sentNanos >= 0) sinceNanos = sentNanos;
    }

    private void schedulePing(ChannelHandlerContext context) {
        if (!present || pingScheduled || !context.channel().isActive()) return;
        pingScheduled = true;
        client.schedule(() -> ping(context), PING_INTERVAL);
    }

    private void ping(ChannelHandlerContext context) {
        pingScheduled = false;
        if (!present || !context.channel().isWritable()) return;
        handler.encoder().writePing(context, false, System.nanoTime(), context.newPromise());
        client.flushSoon();
        // Otherwise the next read schedules the next ping.
        if (client.isPaused()) schedulePing(context);
    }
}
