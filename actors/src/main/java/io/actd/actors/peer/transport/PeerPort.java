package io.actd.actors.peer.transport;

import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.actors.peer.pekkocluster.ArteryEngines;
import io.actd.actors.peer.transport.HandshakeRejectedException.Reason;
import io.actd.protocol.TlsErrors;
import io.actd.protocol.peer.PeerProto.HandshakeRequest;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the connections of other members, and reads their handshake requests. Artery's connections go to the
 * {@link ArteryRelay}, and HTTP requests to a {@link PeerHttpHandler}.
 *
 * <pre>
 *   Dialer                        PeerPort
 *     ◀──── TLS handshake ──────────▶     for https and unixs URLs
 *     ── "actd", HandshakeRequest ──▶     with a secret, a SecretHandshake takes the place of "actd"
 *     ◀────────── HandshakeResponse ─
 *     ◀──── Envelope, … ────────────▶     if the request opened a channel
 * </pre>
 *
 * <p>Until its handshake is complete, a connection is limited in time and bytes, and counts toward
 * {@link #MAX_PENDING}. An HTTP connection has these limits until it is closed.
 */
final class PeerPort {
    /** "actd" in ASCII. */
    static final int PREFACE = 0x61637464;

    /** Each of 32 members may open two channels, two connections of Artery and a request at once. */
    static final int MAX_PENDING = 160;

    static final String OTHER_PROTOCOL = "not the peer protocol of actd";

    private final PeerIo io;
    private final TlsProvider tls;
    private final ArteryRelay relay;
    private final PeerPages pages;
    private final RateLimitedLogger log;
    private final BiConsumer<Channel, HandshakeRequest> onRequest;
    private final ConnectionLimiter pending = new ConnectionLimiter(MAX_PENDING);

    /**
     * @param onRequest runs on the event loop; must respond and close, or add a {@link PeerConnection} to the pipeline
     */
    PeerPort(
            PeerIo io,
            TlsProvider tls,
            ArteryRelay relay,
            PeerPages pages,
            RateLimitedLogger log,
            BiConsumer<Channel, HandshakeRequest> onRequest) {
        this.io = io;
        this.tls = tls;
        this.relay = relay;
        this.pages = pages;
        this.log = log;
        this.onRequest = onRequest;
    }

    /** Listens until the {@link PeerIo} is closed. Blocks. */
    void listen(PeerUrl url) throws IOException {
        var socketFile = new File(url.host());
        // As in etcd, the socket of an earlier process is replaced.
        if (url.unix() && !socketFile.isFile() && !socketFile.isDirectory()) socketFile.delete();
        var bound = new ServerBootstrap()
                .group(io.eventLoop)
                .channelFactory(() -> url.unix() ? new NioServerDomainSocketChannel() : new NioServerSocketChannel())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new ProtocolDetector(url.tls()));
                    }
                })
                .bind(bindAddress(url))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) throw new IOException(PeerIo.describe(bound.cause()), bound.cause());
        io.listeners.add(bound.channel());
        if (url.unix()) bound.channel().closeFuture().addListener(closed -> socketFile.delete());
    }

    private static SocketAddress bindAddress(PeerUrl url) {
        if (url.unix()) return UnixDomainSocketAddress.of(url.host());
        return url.host().isEmpty() ? new InetSocketAddress(url.port()) : new InetSocketAddress(url.host(), url.port());
    }

    private void reject(Channel channel, Throwable error) {
        // A reset is logged only during a TLS handshake, by the ProtocolDetector.
        if (channel.isOpen() && (error instanceof DecoderException || error instanceof SSLException)) {
            var kind = error instanceof HandshakeRejectedException rejected ? rejected.reason.name() : "";
            logRejection(channel.remoteAddress(), kind, PeerIo.describe(error));
        }
        channel.close();
    }

    /** Each host and kind has its own rate limit, so that a TCP health check hides no other error. */
    private void logRejection(SocketAddress remote, String kind, String reason) {
        var host = remote instanceof InetSocketAddress tcp ? tcp.getHostString() : "unix";
        log.warn(host + " " + kind, "rejected connection on peer endpoint from " + remote + ": " + reason);
    }

    /** Sets up TLS, and then replaces itself according to the first bytes. */
    private final class ProtocolDetector extends ByteToMessageDecoder {
        private final boolean secure;
        /** True while another thread works for this connection. */
        private boolean suspended;

        /**
         * Whether the TLS handshake proves the secret in place of a peer certificate. Only Artery may use such a
         * connection.
         */
        private boolean secretInTls;

        /** Whether the TLS handshake has succeeded, or has failed for another reason than a closed connection. */
        private boolean tlsEnded;

        ProtocolDetector(boolean secure) {
            this.secure = secure;
            this.suspended = secure;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            var channel = context.channel();
            if (!pending.add(channel)) {
                log.warn("pending", "too many connections on peer endpoint; closed the oldest incomplete one");
            }
            var timeout = channel.eventLoop()
                    .schedule(
                            () -> {
                                if (pending.remove(channel)) channel.close();
                            },
                            PeerIo.HANDSHAKE_TIMEOUT.toNanos(),
                            TimeUnit.NANOSECONDS);
            var remote = channel.remoteAddress();
            channel.closeFuture().addListener(closed -> {
                timeout.cancel(false);
                if (secure && !tlsEnded) logRejection(remote, "aborted", TlsErrors.ABORTED);
            });
            if (secure || tls.secret().isRequired()) channel.pipeline().addFirst(new TlsSelector());
        }

        /**
         * Chooses the certificates by the server name, which is null if the first bytes are not a ClientHello with one.
         */
        private final class TlsSelector extends AbstractSniHandler<Optional<SslHandler>> {
            TlsSelector() {
                super(FrameDecoder.SMALL_FRAME_BYTES, 0);
            }

            @Override
            protected Future<Optional<SslHandler>> lookup(ChannelHandlerContext context, @Nullable String name) {
                secretInTls = tls.secret().isRequired() && TlsProvider.ARTERY_SERVER_NAME.equals(name);
                var selected = context.executor().<Optional<SslHandler>>newPromise();
                if (!secure && !secretInTls) return selected.setSuccess(Optional.empty());
                suspended = true;
                var channel = context.channel();
                channel.config().setAutoRead(false);
                // Netty holds the ClientHello until the lookup completes.
                channel.closeFuture().addListener(closed -> selected.trySuccess(Optional.empty()));
                offload(
                        channel,
                        io.handshakes,
                        secretInTls ? tls::arteryServer : tls::server,
                        engine -> selected.trySuccess(Optional.of(io.sslHandler(engine))));
                return selected;
            }

            @Override
            protected void onLookupComplete(
                    ChannelHandlerContext context, @Nullable String name, Future<Optional<SslHandler>> selected) {
                if (!context.channel().isOpen()) return;
                selected.getNow().ifPresent(ssl -> {
                    context.pipeline().addAfter(context.name(), null, ssl);
                    awaitTls(context.channel(), ssl);
                });
                context.pipeline().remove(this);
                context.channel().config().setAutoRead(true);
            }
        }

        private void awaitTls(Channel channel, SslHandler ssl) {
            ssl.handshakeFuture().addListener(done -> {
                tlsEnded = done.isSuccess() || !TlsErrors.isClosedByPeer(done.cause());
                if (!done.isSuccess()) {
                    reject(channel, done.cause());
                    return;
                }
                var session = ssl.engine().getSession();
                var remote = channel.remoteAddress();
                Callable<Channel> verify = () -> {
                    if (secretInTls) return channel;
                    tls.verifyClient(session, remote);
                    tls.closeWhenRevoked(ssl);
                    return channel;
                };
                offload(channel, io.blocking, verify, this::resume);
            });
        }

        private void resume(Channel channel) {
            suspended = false;
            channel.pipeline().context(SslHandler.class).fireChannelRead(Unpooled.EMPTY_BUFFER);
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            var channel = context.channel();
            if (suspended && in.readableBytes() > FrameDecoder.SMALL_FRAME_BYTES) {
                throw new DecoderException("too much data");
            }
            if (suspended || in.readableBytes() < ArteryEngines.PREFACE_BYTES) return;
            int preface = in.getInt(in.readerIndex());
            if (!secretInTls && (preface == PREFACE || preface == SecretHandshake.PREFACE)) {
                in.skipBytes(Integer.BYTES);
                boolean proves = preface == SecretHandshake.PREFACE;
                if (proves) context.pipeline().addLast(SecretHandshake.server(tls.secret()));
                var handler = new RequestHandler(proves || !tls.secret().isRequired());
                context.pipeline()
                        .addLast(new FrameDecoder(), new FrameEncoder(), handler)
                        .remove(this);
            } else if (ArteryRelay.isPreface(preface)) {
                suspended = true;
                if (tls.secret().isRequired() && !secretInTls) {
                    throw new HandshakeRejectedException(Reason.WRONG_SECRET);
                }
                if (!relay.isReady()) {
                    context.close(); // the peer's Artery connects again
                    return;
                }
                var bytes = new byte[ArteryEngines.PREFACE_BYTES];
                in.readBytes(bytes);
                offload(channel, io.blocking, () -> relay.connect(channel, bytes), artery -> {
                    pending.remove(channel);
                    relay.attach(channel, artery);
                    context.pipeline().remove(this);
                });
            } else if (PeerHttpHandler.isPreface(preface)) {
                var handler = new PeerHttpHandler(
                        pages, tls.secret(), reason -> logRejection(channel.remoteAddress(), "http", reason));
                // The codec limits the request line to 4 KiB, and the headers to 8 KiB.
                context.pipeline().addLast(new HttpServerCodec(), handler).remove(this);
            } else {
                throw new DecoderException(OTHER_PROTOCOL);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
            reject(context.channel(), error);
        }
    }

    /** Runs the task on the executor, and then continues on the event loop if the connection is still open. */
    private <T> void offload(Channel channel, Executor executor, Callable<T> task, Consumer<T> then) {
        executor.execute(() -> {
            try {
                if (!channel.isOpen()) return;
                var result = task.call();
                if (channel.isOpen()) {
                    channel.eventLoop().execute(() -> {
                        if (channel.isOpen()) then.accept(result);
                    });
                }
            } catch (Exception e) {
                if (channel.isOpen()) reject(channel, e);
            }
        });
    }

    private final class RequestHandler extends SimpleChannelInboundHandler<ByteBuf> {
        private final boolean authenticated;
        private boolean received;

        RequestHandler(boolean authenticated) {
            super(ByteBuf.class);
            this.authenticated = authenticated;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) throws IOException {
            if (!context.channel().isOpen()) return; // a closing pipeline passes on bytes that no handler has checked
            if (received) throw new DecoderException("unexpected frame");
            received = true;
            if (!authenticated) {
                context.writeAndFlush(HandshakeResponse.newBuilder()
                        .setError(Reason.WRONG_SECRET.text)
                        .build());
                throw new HandshakeRejectedException(Reason.WRONG_SECRET);
            }
            onRequest.accept(context.channel(), HandshakeRequest.parseFrom(frame.nioBuffer()));
            if (context.pipeline().get(PeerConnection.class) == null) return;
            pending.remove(context.channel());
            context.pipeline().remove(this);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
            reject(context.channel(), error);
        }
    }
}
