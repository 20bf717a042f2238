package io.actd.actors.peer.transport;

import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerListener;
import io.actd.protocol.peer.PeerProto.ChannelType;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.actd.protocol.peer.PeerProto.Hello;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a peer after the handshake request. It carries messages in both directions, whichever side dialed it,
 * and passes inbound messages to the {@link PeerListener}. Both sides send an empty frame when they are idle, and close
 * a silent connection.
 */
final class PeerConnection extends SimpleChannelInboundHandler<ByteBuf> {
    static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    final Hello remote;
    final ChannelType type;
    private final Channel channel;
    private final PeerContext peers;

    /** Null once the handshake is complete. Event loop only. */
    private @Nullable HandshakeResponse response;

    private volatile long lastReadNanos;
    private volatile String error = "EOF";

    private PeerConnection(
            Channel channel, Hello remote, ChannelType type, @Nullable HandshakeResponse response, PeerContext peers) {
        super(ByteBuf.class);
        this.channel = channel;
        this.remote = remote;
        this.type = type;
        this.response = response;
        this.peers = peers;
        this.lastReadNanos = peers.nanoTime();
    }

    /**
     * Takes over a channel. Event loop only.
     *
     * @param response for an accepted connection, what {@link #accept} sends; null for a dialed one
     */
    static PeerConnection of(
            Channel channel, Hello remote, ChannelType type, @Nullable HandshakeResponse response, PeerContext peers) {
        var connection = new PeerConnection(channel, remote, type, response, peers);
        var pipeline = channel.pipeline();
        pipeline.get(FrameDecoder.class).budget(peers.inboundBytes());
        pipeline.addFirst(
                new IdleStateHandler(READ_TIMEOUT.toNanos(), KEEPALIVE_INTERVAL.toNanos(), 0, TimeUnit.NANOSECONDS));
        pipeline.addLast(
                new FlushConsolidationHandler(FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true),
                connection);
        peers.outdated().watch(connection);
        return connection;
    }

    /** Completes the handshake if it is still pending. Ordered before the caller's later writes. */
    void accept() {
        if (!isOpen()) return;
        if (!channel.eventLoop().inEventLoop()) {
            channel.eventLoop().execute(this::accept);
        } else if (response != null) {
            // Not as a task, which a write from the event loop would overtake.
            channel.writeAndFlush(response);
            response = null;
        }
    }

    ChannelFuture write(Envelope message) {
        return channel.writeAndFlush(message);
    }

    boolean isOpen() {
        return channel.isOpen();
    }

    long silentNanos() {
        return peers.nanoTime() - lastReadNanos;
    }

    /** Why it was closed. */
    String error() {
        return error;
    }

    /** The action runs on the event loop. */
    void onClosed(Runnable action) {
        channel.closeFuture().addListener(closed -> action.run());
    }

    void close(String reason) {
        if (!isOpen()) return;
        error = reason;
        channel.close();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
        if (response != null) throw new DecoderException("a frame before the handshake response");
        if (!frame.isReadable()) return;
        try {
            var envelope = MessageCodec.parse(frame.nioBuffer());
            if (envelope.hasAlive() && OutdatedPeers.isOutdated(envelope.getAlive())) {
                peers.log().warn("outdated", OutdatedPeers.describe(remote));
                peers.outdated().add(remote);
                return;
            }
            var message = MessageCodec.decode(
                    envelope, remote.getMemberId(), peers.self().memberId());
            peers.metrics().received(remote.getMemberId(), frame.readableBytes());
            peers.listener().onMessage(message);
        } catch (InvalidProtocolBufferException | RuntimeException e) {
            reportDropped(e);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        lastReadNanos = peers.nanoTime();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (!(event instanceof IdleStateEvent idle)) return;
        if (idle.state() == IdleState.READER_IDLE) close("read timeout");
        else if (response == null && channel.isWritable()) write(Envelope.getDefaultInstance());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof DecoderException && isOpen()) reportDropped(cause);
        close(PeerIo.describe(cause));
    }

    private void reportDropped(Throwable cause) {
        var sender = Long.toHexString(remote.getMemberId());
        peers.metrics().receiveFailed(remote.getMemberId());
        peers.log().warn("from " + sender, "dropped a message of member " + sender + ": " + PeerIo.describe(cause));
    }
}
