package io.actd.grpc.client;

import io.actd.protocol.ServerUrl;
import io.actd.protocol.TlsErrors;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.StatusRequest;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Opens gRPC channels to {@code http://host:port}, {@code https://host:port} and {@code unix[s]://path}. */
public final class Channels {
    /** Bounds the unread responses of a call. */
    private static final int WINDOW_BYTES = 8 << 20;

    /** The thread of all connections. */
    public static final EventLoopGroup EVENT_LOOP = new MultiThreadIoEventLoopGroup(
            1, Thread.ofPlatform().daemon().name("grpc").factory(), NioIoHandler.newFactory());

    private Channels() {}

    /**
     * Returns a channel that is connected. Blocks until it is.
     *
     * @throws IOException if the first attempt to connect fails or times out; an {@link EOFException} if the server has
     *     closed it
     */
    public static ManagedChannel connect(URI endpoint, TlsOptions tls, long timeoutNanos)
            throws IOException, InterruptedException {
        return connect(endpoint, tls, timeoutNanos, builder(endpoint));
    }

    /**
     * Like {@link #connect(URI, TlsOptions, long)}. If the TCP connection takes longer than {@code tcpTimeout}, the
     * causes of the failure include a {@link java.net.ConnectException}.
     */
    public static ManagedChannel connect(URI endpoint, TlsOptions tls, long timeoutNanos, Duration tcpTimeout)
            throws IOException, InterruptedException {
        var builder = builder(endpoint).withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) tcpTimeout.toMillis());
        return connect(endpoint, tls, timeoutNanos, builder);
    }

    private static ManagedChannel connect(URI endpoint, TlsOptions tls, long timeoutNanos, NettyChannelBuilder builder)
            throws IOException, InterruptedException {
        builder.eventLoopGroup(EVENT_LOOP)
                .directExecutor()
                .disableRetry()
                .userAgent("actdctl")
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(Integer.MAX_VALUE);
        if (usesTls(endpoint)) builder.sslContext(RereadingSslContext.of(tls));
        else builder.usePlaintext();
        var channel = builder.build();
        try {
            awaitReady(channel, timeoutNanos);
            return channel;
        } catch (IOException | InterruptedException e) {
            channel.shutdownNow();
            throw e;
        }
    }

    private static NettyChannelBuilder builder(URI endpoint) throws UnknownHostException {
        var address = address(endpoint);
        if (!(address instanceof InetSocketAddress named)) {
            return NettyChannelBuilder.forAddress(address)
                    .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
                    .overrideAuthority(serverName(endpoint));
        }
        if (endpoint.getHost() != null) {
            return NettyChannelBuilder.forAddress(named).channelType(NioSocketChannel.class);
        }
        // gRPC refuses an address with a name that URI does not accept. It takes such a name as the authority, but
        // cannot take a port off it, and would look for both in the certificate.
        var nameless = InetAddress.getByAddress(named.getAddress().getAddress());
        return NettyChannelBuilder.forAddress(new InetSocketAddress(nameless, named.getPort()))
                .channelType(NioSocketChannel.class)
                .overrideAuthority(named.getHostString());
    }

    /**
     * Returns the parts of an endpoint. {@link URI} has none for a host name with an underscore.
     *
     * @throws IllegalArgumentException if it is not the URL of a server
     */
    public static ServerUrl url(URI endpoint) {
        return ServerUrl.parseEndpoint(endpoint.toString(), false);
    }

    /** Returns the name under which the server of an endpoint is addressed. */
    static String serverName(URI endpoint) {
        var url = url(endpoint);
        return url.unix() ? "localhost" : url.host();
    }

    /** Returns whether the scheme of an endpoint asks for TLS. */
    public static boolean usesTls(URI endpoint) {
        return url(endpoint).tls();
    }

    /**
     * Resolves an endpoint to a socket file, or to an IP address and a port. Blocks on DNS.
     *
     * @throws UnknownHostException if the host has no address
     */
    static SocketAddress address(URI endpoint) throws UnknownHostException {
        var url = url(endpoint);
        if (url.unix()) return UnixDomainSocketAddress.of(url.host());
        var address = new InetSocketAddress(url.host(), url.port());
        if (address.isUnresolved()) throw new UnknownHostException("unknown host");
        return address;
    }

    private static void awaitReady(ManagedChannel channel, long timeoutNanos) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeoutNanos;
        for (var state = channel.getState(true); state != ConnectivityState.READY; state = channel.getState(true)) {
            long left = deadline - System.nanoTime();
            if (state == ConnectivityState.TRANSIENT_FAILURE) throw failure(channel);
            var changed = new CountDownLatch(1);
            channel.notifyWhenStateChanged(state, changed::countDown);
            if (!changed.await(left, TimeUnit.NANOSECONDS)) throw new IOException("context deadline exceeded");
        }
    }

    /**
     * Returns why a channel has failed to connect. A channel reveals why it is not connected only in the status of a
     * call.
     */
    private static IOException failure(ManagedChannel channel) {
        try (var call = new RpcStream<>(
                channel, MaintenanceGrpc.getStatusMethod(), Duration.ZERO, Duration.ZERO, new Metadata())) {
            call.send(StatusRequest.getDefaultInstance(), true);
            call.next(TimeUnit.SECONDS.toNanos(1));
            return new IOException("the connection failed");
        } catch (RpcException e) {
            var cause = e.getCause();
            boolean closed = cause == null || TlsErrors.isClosedByPeer(cause);
            var failure =
                    closed ? new EOFException(RpcException.TLS_ERRORS.closedImmediately()) : new IOException(e.text());
            failure.initCause(cause);
            return failure;
        }
    }
}
