package io.actd.grpc.transport;

import io.actd.requests.Limit;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Acknowledges the pings of an HTTP/2 client, and pings a client that is silent while it has open streams. */
final class Http2Pings {
    /**
     * How long the acknowledgement of a ping may wait for a response with which it can share a system call. gRPC's
     * clients estimate the bandwidth with a ping after every response.
     */
    private static final Duration ACK_DELAY = Duration.ofMillis(20);

    private final Http2ConnectionHandler handler;
    private final ClientConnection client;
    private @Nullable Long unacknowledged;
    private boolean ackScheduled;
    private boolean receivedSinceCheck;
    private @Nullable Future<?> nextCheck;

    Http2Pings(Http2ConnectionHandler handler, ClientConnection client) {
        this.handler = handler;
        this.client = client;
    }

    void start(ChannelHandlerContext context) {
        var interval = client.port.settings.pingInterval;
        if (interval.isPositive()) checkAliveAfter(context, interval, false);
    }

    void stop() {
        if (nextCheck != null) nextCheck.cancel(false);
    }

    /** Records that bytes have arrived, which shows that the client is alive. */
    void onReceived() {
        receivedSinceCheck = true;
    }

    private void checkAliveAfter(ChannelHandlerContext context, Duration delay, boolean pinged) {
        nextCheck = client.schedule(() -> checkAlive(context, pinged), delay);
    }

    private void checkAlive(ChannelHandlerContext context, boolean pinged) {
        // The answer of a throttled client may be among the bytes that the member has not read.
        if (receivedSinceCheck || client.isThrottled() || handler.connection().numActiveStreams() == 0) {
            checkAliveAfter(context, client.port.settings.pingInterval, false);
        } else if (pinged) {
            client.abort(Limit.IDLE);
        } else {
            handler.encoder().writePing(context, false, 0, context.newPromise());
            client.flushSoon();
            checkAliveAfter(context, client.port.settings.pingTimeout, true);
        }
        receivedSinceCheck = false;
    }

    void onPing(ChannelHandlerContext context, long payload) {
        acknowledge(context);
        unacknowledged = payload;
        if (ackScheduled) return;
        ackScheduled = true;
        client.schedule(
                () -> {
                    ackScheduled = false;
                    if (unacknowledged != null) client.flushSoon();
                    acknowledge(context);
                },
                ACK_DELAY);
    }

    /** Writes the acknowledgement that is waiting, if there is one. */
    void acknowledge(ChannelHandlerContext context) {
        if (unacknowledged != null) handler.encoder().writePing(context, true, unacknowledged, context.newPromise());
        unacknowledged = null;
    }
}
