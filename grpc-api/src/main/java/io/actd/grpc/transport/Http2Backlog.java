package io.actd.grpc.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.time.Duration;

/**
 * Measures how long requests wait in the TCP connection while a client sends faster than the member reads. As long as
 * there are unread bytes, the member sends pings that contain the time. Their acknowledgements wait in line with the
 * requests, so the last one that was read tells when the following requests were sent. Confined to the event loop.
 */
final class Http2Backlog {
    private static final long MIN_TICK_NANOS = Duration.ofMillis(50).toNanos();

    private final Http2ConnectionHandler handler;
    private final ClientConnection client;

    private boolean present;
    private boolean tickScheduled;
    /** Whether the connection has been waiting for bytes since the last tick, without getting any. */
    private boolean idle;
    /** While there is a backlog, all of it was sent after this time. */
    private long sinceNanos;

    Http2Backlog(Http2ConnectionHandler handler, ClientConnection client) {
        this.handler = handler;
        this.client = client;
    }

    /**
     * Estimates how long the bytes that are being read have waited. A backlog of less than two ticks is not noticed.
     */
    long waitedNanos() {
        return present ? Math.max(0, System.nanoTime() - sinceNanos - 2 * tickNanos()) : 0;
    }

    /**
     * Returns the interval between pings. It grows with the backlog, because grpc-go stops reading while 50
     * acknowledgements are unsent.
     */
    private long tickNanos() {
        return Math.max(MIN_TICK_NANOS, (System.nanoTime() - sinceNanos) / 10);
    }

    void onReadComplete(ChannelHandlerContext context) {
        if (!present) sinceNanos = System.nanoTime();
        present = client.mayHaveUnreadBytes();
        idle = false;
        scheduleTick(context, MIN_TICK_NANOS);
    }

    /** Records that all unread bytes were sent after this ping. Ignores the payloads of other pings. */
    void onPingAck(long sentNanos) {
        if (sentNanos - sinceNanos > 0 && System.nanoTime() - sentNanos >= 0) sinceNanos = sentNanos;
    }

    private void scheduleTick(ChannelHandlerContext context, long nanos) {
        if (!present || tickScheduled || !context.channel().isActive()) return;
        tickScheduled = true;
        client.schedule(() -> tick(context), Duration.ofNanos(nanos));
    }

    private void tick(ChannelHandlerContext context) {
        tickScheduled = false;
        // A client that does not read cannot acknowledge a ping, so the age of its requests is unknown.
        present &= context.channel().isWritable() && (!idle || client.isPaused());
        if (!present) return;
        idle = !client.isPaused();
        handler.encoder().writePing(context, false, System.nanoTime(), context.newPromise());
        client.flushSoon();
        scheduleTick(context, tickNanos());
    }
}
