package io.actd.extensions.registry.dns;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The sockets of the DNS server. UDP and TCP have one thread each, so large answers over TCP do not delay UDP. */
final class DnsPorts {
    private static final Logger log = LoggerFactory.getLogger(DnsPorts.class);

    private static final int MAX_QUERY_BYTES = 2048;
    private static final int UDP_RECEIVE_BUFFER_BYTES = 1 << 20;

    private final Responder responder;
    private final DnsMeters metrics;
    private final int maxConnections;
    private final Duration idleTimeout;
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(
            2, new DefaultThreadFactory("actd-dns-io", true), NioIoHandler.newFactory());
    private final EventLoop udpLoop = loops.next();
    private final EventLoop tcpLoop = loops.next();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    /** The least recently used comes first. Confined to {@link #tcpLoop}. */
    private final SequencedSet<Channel> connections = new LinkedHashSet<>();

    /**
     * Creates an instance with no open port yet.
     *
     * @param maxConnections a further connection closes the least recently used one, so idle clients cannot block
     *     others
     * @param idleTimeout closes a connection that has not accepted a response for this long
     */
    DnsPorts(Responder responder, DnsMeters metrics, int maxConnections, Duration idleTimeout) {
        this.responder = responder;
        this.metrics = metrics;
        this.maxConnections = maxConnections;
        this.idleTimeout = idleTimeout;
        loops.terminationFuture().addListener(terminated -> closed.complete(null));
    }

    void bindUdp(InetSocketAddress address) throws IOException {
        var bootstrap = new Bootstrap()
                .group(udpLoop)
                .channel(NioDatagramChannel.class)
                .option(ChannelOption.SO_RCVBUF, UDP_RECEIVE_BUFFER_BYTES)
                .handler(new UdpHandler());
        await("udp", address, bootstrap.bind(address));
    }

    void bindTcp(InetSocketAddress address) throws IOException {
        var bootstrap = new ServerBootstrap()
                .group(tcpLoop)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(MAX_QUERY_BYTES))
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        serve(channel);
                    }
                });
        await("tcp", address, bootstrap.bind(address));
    }

    private static void await(String protocol, InetSocketAddress address, ChannelFuture bound) throws IOException {
        var text = address.getHostString() + ":" + address.getPort();
        var failure = bound.awaitUninterruptibly().cause();
        if (failure != null) {
            throw new IOException("listen " + protocol + " " + text + ": " + failure.getMessage(), failure);
        }
        log.atInfo()
                .addKeyValue("protocol", protocol)
                .addKeyValue("address", text)
                .log("serving DNS");
    }

    private void serve(Channel channel) {
        if (connections.size() >= maxConnections) connections.removeFirst().close();
        connections.add(channel);
        channel.closeFuture().addListener(done -> connections.remove(channel));
        channel.pipeline()
                .addLast(
                        new IdleStateHandler(0, idleTimeout.toMillis(), 0, TimeUnit.MILLISECONDS),
                        new LengthFieldPrepender(Short.BYTES),
                        new LengthFieldBasedFrameDecoder(MAX_QUERY_BYTES, 0, Short.BYTES, 0, Short.BYTES),
                        new FlowControlHandler(),
                        new TcpHandler());
    }

    /** Closes all sockets, and completes when they are closed. */
    CompletableFuture<Void> close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        return closed;
    }

    private static void logFailure(Throwable cause) {
        boolean byClient = cause instanceof IOException || cause instanceof DecoderException;
        log.atLevel(byClient ? Level.DEBUG : Level.WARN).setCause(cause).log("failed to serve a DNS query");
    }

    private final class UdpHandler extends SimpleChannelInboundHandler<DatagramPacket> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
            if (!context.channel().isWritable()) {
                metrics.droppedPackets.inc();
                return;
            }
            var sender = packet.sender();
            responder.respond(
                    ByteBufUtil.getBytes(packet.content()),
                    true,
                    response -> context.writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(response), sender)));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            logFailure(cause);
        }
    }

    /** Takes the next query only when the socket has accepted the last response, so a connection holds at most one. */
    private final class TcpHandler extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.read();
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf query) {
            if (!context.channel().isActive()) return;
            connections.addLast(context.channel());
            if (!responder.respond(ByteBufUtil.getBytes(query), false, response -> send(context, response))) {
                context.close();
            }
        }

        private void send(ChannelHandlerContext context, byte[] response) {
            context.writeAndFlush(Unpooled.wrappedBuffer(response)).addListener(written -> {
                if (written.isSuccess()) context.executor().execute(context::read);
                else context.close();
            });
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof IdleStateEvent) context.close();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            logFailure(cause);
            context.close();
        }
    }
}
