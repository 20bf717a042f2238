package io.actd.grpc.transport;

import io.actd.actors.request.Limit;
import io.actd.grpc.call.Exchanges;
import io.actd.persistence.environment.MemoryBudgets;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all protocols share about one connection: its memory, when it reads, and when it flushes. Sits below TLS. */
final class ClientConnection extends ChannelDuplexHandler {
    private static final Logger log = LoggerFactory.getLogger(ClientConnection.class);

    /** Nothing is read while more than this waits for the socket. Flow control does not cover headers, pings and resets. */
    private static final long MAX_UNSENT_BYTES = 256 << 10;

    /**
     * After this many frames, the event loop serves its other connections. Otherwise one turn could read thousands of
     * requests, and delay the keep-alives of other clients until their leases expire.
     */
    private static final int FRAMES_PER_TURN = 64;

    final ClientPort port;
    final Channel channel;

    /** For metadata, request bytes that the handler has not read, and response bytes that the client has not read. */
    final MemoryBudgets.Share memory;

    private final SocketAddress client;

    /** The bytes that Netty's decoders buffer for an incomplete header block or frame. */
    private final MemoryBudgets.Reservation undecoded;

    /** A decoder may buffer this much without being counted, so that an ordinary HTTP/2 frame never closes the connection. */
    int uncountedBytes = 32 << 10;

    private HttpRequest template;
    private long undecodedBytes;
    private boolean decoded;
    private int framesInTurn;
    private boolean paused;
    private boolean flushScheduled;

    ClientConnection(ClientPort port, Channel channel) {
        this.port = port;
        this.channel = channel;
        this.client = channel.remoteAddress() instanceof InetSocketAddress remote ? remote : port.endpoint.address();
        var all = port.memory.forConnection();
        this.memory = all.of(MemoryBudgets.Budget.CONNECTIONS);
        this.undecoded = memory.reserve();
        var request = HttpRequest.create().addAttribute(Exchanges.MEMORY, all);
        this.template = client instanceof InetSocketAddress remote
                ? request.addAttribute(AttributeKeys.remoteAddress, RemoteAddress.create(remote))
                : request;
    }

    /** A request with the attributes of this connection. Unlike headers, a client cannot forge them. */
    HttpRequest template() {
        return template;
    }

    void onHandshake(SSLSession session) {
        onDecoded();
        template = template.addAttribute(AttributeKeys.sslSession, SslSessionInfo.create(session));
    }

    void onHandshakeFailure(Throwable cause) {
        port.limits.onHandshakeFailure(client, cause);
    }

    /** A decoder has produced a message, so it no longer buffers the bytes of earlier reads. */
    void onDecoded() {
        if (undecodedBytes > uncountedBytes) undecoded.tryResize(0);
        undecodedBytes = 0;
        decoded = true;
        framesInTurn++;
    }

    /** A decoder holds this much more than the bytes that it has read. */
    void addUndecoded(long bytes) {
        undecodedBytes += bytes;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        int bytes = ((ByteBuf) message).readableBytes();
        decoded = false;
        context.fireChannelRead(message);
        if (!decoded) undecodedBytes += bytes;
        if (undecodedBytes > uncountedBytes && channel.isOpen() && !undecoded.tryResize(undecodedBytes))
            abort(Limit.MEMORY);
        if (framesInTurn < FRAMES_PER_TURN) updateReading();
        else channel.config().setAutoRead(false); // until the turn is complete
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        framesInTurn = 0;
        updateReading();
        context.fireChannelReadComplete();
    }

    /** Decoders request more input although auto-read is off. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (channel.config().isAutoRead()) context.read();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        updateReading();
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        undecoded.close();
        context.fireChannelInactive();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof IdleStateEvent) abort(Limit.IDLE);
        else context.fireUserEventTriggered(event);
    }

    /** Acquires memory for an optimization, which gets at most a quarter of the limit for all connections. Thread-safe. */
    boolean tryAcquireSpare(int bytes) {
        var all = port.memory.of(MemoryBudgets.Budget.CONNECTIONS);
        return all.usedBytes() + bytes <= all.limitBytes() / 4 && memory.tryAcquire(bytes);
    }

    /** Backpressure for protocols without flow control. */
    void pauseReading(boolean pause) {
        paused = pause;
        updateReading();
    }

    private void updateReading() {
        channel.config().setAutoRead(!paused && channel.bytesBeforeWritable() < MAX_UNSENT_BYTES);
    }

    /** Flushes after the tasks that are already queued, so a batch of responses needs one system call. */
    void flushSoon() {
        if (flushScheduled) return;
        flushScheduled = true;
        execute(() -> {
            flushScheduled = false;
            channel.flush();
        });
    }

    /** Runs the task on the event loop; any thread may call this. False if the port has closed. */
    boolean execute(Runnable task) {
        try {
            channel.eventLoop().execute(task);
            return true;
        } catch (RejectedExecutionException closed) {
            return false;
        }
    }

    Future<?> schedule(Runnable task, Duration delay) {
        return channel.eventLoop().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    void reportExceeded(Limit limit) {
        port.limits.onExceeded(limit, client);
    }

    void abort(Limit limit) {
        reportExceeded(limit);
        abort();
    }

    /** Closes the socket without waiting for unsent bytes. */
    void abort() {
        var first = channel.pipeline().firstContext();
        if (first != null) first.close();
    }

    /** Closes the connection. Failures that a client can cause are not logged. */
    void fail(Throwable cause) {
        if (!(cause instanceof IOException || cause instanceof DecoderException))
            log.atWarn().addKeyValue("remote-addr", client).setCause(cause).log("closing a client connection");
        abort();
    }
}
