package io.actd.actors.peer.transport;

import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.protocol.peer.PeerProto.HandshakeRequest;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Opens connections to the {@link PeerPort}s of other processes. Resolves the host name again for each one.
 * Thread-safe.
 */
record Dialer(PeerIo io, TlsProvider tls, RateLimitedLogger log) {
    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    private static final String FRAMES = "frames";

    /**
     * Connects and performs the handshake. The connection is closed if the result fails or is cancelled.
     *
     * @param onConnected runs when the socket is open, before TLS
     * @param onResponse takes over the connection if the request was accepted; runs on the event loop, before the next
     *     frame is read
     */
    <T> CompletableFuture<T> dial(
            PeerUrl url,
            HandshakeRequest request,
            Duration timeout,
            Runnable onConnected,
            BiFunction<Channel, HandshakeResponse, T> onResponse) {
        var result = new CompletableFuture<T>().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
        try {
            io.blocking.execute(() -> {
                try {
                    var channel = connect(url);
                    result.whenComplete((done, error) -> {
                        if (error != null && channel.isOpen()) channel.close();
                        if (error instanceof HandshakeRejectedException rejected) logRejection(url, rejected);
                    });
                    if (result.isDone()) return;
                    onConnected.run();
                    handshake(channel, url, request, new ResponseHandler<>(result, onResponse));
                } catch (IOException | InterruptedException | RuntimeException e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException closed) {
            result.completeExceptionally(closed);
        }
        return result;
    }

    /**
     * Logs a rejection that needs an operator. Scripts such as Bitnami's search the log of a trial start for etcd's
     * texts, and for the field {@code error}.
     */
    private void logRejection(PeerUrl url, HandshakeRejectedException error) {
        var subject = error.reason + " " + url;
        var text = "failed to connect to " + url + ": " + error.getMessage();
        switch (error.reason) {
            case WRONG_SECRET -> log.warn(subject, text);
            case SENDER_REMOVED -> log.warn(subject, text, "the member has been permanently removed from the cluster");
            case CLUSTER_MISMATCH -> log.warn(subject, text, error.reason.text);
            case OTHER -> {}
        }
    }

    /** Tries each address of the host in turn. */
    private Channel connect(PeerUrl url) throws IOException, InterruptedException {
        if (url.unix()) return io.connect(UnixDomainSocketAddress.of(url.host()));
        IOException failure = new UnknownHostException(url.host());
        for (var address : InetAddress.getAllByName(url.dialHost())) {
            try {
                return io.connect(new InetSocketAddress(address, url.port()));
            } catch (IOException e) {
                failure = e;
            }
        }
        throw failure;
    }

    private void handshake(Channel channel, PeerUrl url, HandshakeRequest request, ResponseHandler<?> handler)
            throws IOException, InterruptedException {
        // TLS comes first, so that no byte reaches the decoder unauthenticated.
        var ssl = url.tls() ? io.sslHandler(tls.client(url.serverName(), url.port())) : null;
        if (ssl != null) channel.pipeline().addLast(ssl);
        var decoder = new FrameDecoder();
        decoder.budget(new Semaphore(MAX_RESPONSE_BYTES));
        channel.pipeline().addLast(FRAMES, decoder).addLast(new FrameEncoder(), handler);
        if (ssl != null) {
            var done = ssl.handshakeFuture();
            if (!done.await(PeerIo.HANDSHAKE_TIMEOUT.toMillis()) || !done.isSuccess()) {
                var reason = done.cause() == null ? "timeout" : PeerIo.describe(done.cause());
                throw new IOException("TLS handshake failed: " + reason, done.cause());
            }
            tls.closeWhenRevoked(ssl);
        }
        if (tls.secret() == PeerSecret.NONE) {
            channel.write(Unpooled.copyInt(PeerPort.PREFACE));
            send(channel, request, handler);
        } else {
            var authentication = SecretHandshake.client(tls.secret(), () -> send(channel, request, handler));
            channel.pipeline().addBefore(FRAMES, null, authentication);
        }
    }

    private static void send(Channel channel, HandshakeRequest request, ResponseHandler<?> handler) {
        handler.requested = true;
        channel.writeAndFlush(request).addListener(written -> {
            if (!written.isSuccess()) handler.result.completeExceptionally(written.cause());
        });
    }

    private static final class ResponseHandler<T> extends SimpleChannelInboundHandler<ByteBuf> {
        private final CompletableFuture<T> result;
        private final BiFunction<Channel, HandshakeResponse, T> onResponse;
        /** False until the server is verified and the request is sent. */
        private volatile boolean requested;

        ResponseHandler(CompletableFuture<T> result, BiFunction<Channel, HandshakeResponse, T> onResponse) {
            super(ByteBuf.class);
            this.result = result;
            this.onResponse = onResponse;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) throws IOException {
            if (!requested || result.isDone()) throw new IOException("unexpected frame");
            var response = HandshakeResponse.parseFrom(frame.nioBuffer());
            if (!response.getError().isEmpty()) throw new HandshakeRejectedException(response);
            var value = onResponse.apply(context.channel(), response);
            context.pipeline().remove(this);
            result.complete(value);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            result.completeExceptionally(new IOException("connection closed during the handshake"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
            result.completeExceptionally(error);
        }
    }
}
