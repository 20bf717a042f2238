package io.actd.grpc.client;

import io.actd.protocol.ExtensionApi;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;

/**
 * Opens connections to the endpoints of {@link Channels} for what grpc-java cannot do: calls over HTTP/1.1, and reading
 * a message in parts.
 */
@ExtensionApi
public final class Sockets {
    /** The thread of all these connections. */
    public static final EventLoop EVENT_LOOP = new MultiThreadIoEventLoopGroup(
                    1, Thread.ofPlatform().daemon().name("grpc-sockets").factory(), NioIoHandler.newFactory())
            .next();

    /** What the handlers of a connection speak. */
    public enum Protocol {
        HTTP_1,
        HTTP_2
    }

    private Sockets() {}

    /**
     * Begins to connect. Blocks on DNS and on the files of TLS.
     *
     * @param timeout of the TCP connection
     * @param handlers follow that of TLS, if the endpoint uses it
     * @throws IOException if the host has no address, or a file is missing or malformed
     */
    public static ChannelFuture connect(
            URI endpoint, TlsOptions tls, Protocol protocol, Duration timeout, ChannelHandler... handlers)
            throws IOException {
        var url = Channels.url(endpoint);
        var engine = url.tls() ? tls.engine(Channels.serverName(endpoint), url.port(), protocol) : null;
        var address = Channels.address(endpoint);
        return new Bootstrap()
                .group(EVENT_LOOP)
                .channel(
                        address instanceof UnixDomainSocketAddress
                                ? NioDomainSocketChannel.class
                                : NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) timeout.toMillis())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (engine != null) channel.pipeline().addLast(new SslHandler(engine));
                        channel.pipeline().addLast(handlers);
                    }
                })
                .connect(address);
    }
}
