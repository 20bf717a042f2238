package io.actd.actors.peer.transport;

import com.google.common.base.Throwables;
import io.actd.protocol.TlsErrors;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** The threads of the peer network. They are not shared with client connections. */
final class PeerIo implements AutoCloseable {
    /** From the start of a connection to its {@code HandshakeResponse}. */
    static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    private static final int CONNECT_TIMEOUT_MILLIS = 2000;
    private static final int MAX_ERROR_CHARS = 300;

    /** Runs all peer connections and Raft's dispatcher, and never blocks. */
    final EventLoopGroup eventLoop = EventLoops.create(1, "actd-peer-io");

    /** Closed first, so that no connection is accepted while the event loop stops. */
    final ChannelGroup listeners = new DefaultChannelGroup(eventLoop.next());

    /** Computes TLS handshakes. */
    final ExecutorService handshakes = pool("actd-peer-tls", 2, 2, new LinkedBlockingQueue<>());

    /** Resolves names and waits for new connections, each on its own thread, so that a slow peer delays no other. */
    final ExecutorService blocking = pool("actd-peer-dial", 0, Integer.MAX_VALUE, new SynchronousQueue<>());

    private static ExecutorService pool(String name, int core, int max, BlockingQueue<Runnable> queue) {
        var pool = new ThreadPoolExecutor(core, max, 10, TimeUnit.SECONDS, queue, new DefaultThreadFactory(name, true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Blocks until the connection is open. */
    Channel connect(SocketAddress address) throws IOException, InterruptedException {
        if (Thread.interrupted()) throw new InterruptedException();
        var connected = new Bootstrap()
                .group(eventLoop)
                .channelFactory(() -> address instanceof UnixDomainSocketAddress
                        ? new NioDomainSocketChannel()
                        : new NioSocketChannel())
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(address)
                .await();
        if (!connected.isSuccess()) throw new IOException(describe(connected.cause()), connected.cause());
        return connected.channel();
    }

    SslHandler sslHandler(SSLEngine engine) {
        return new SslHandler(engine, handshakes);
    }

    /** Returns an error's text for the log, truncated because it may quote untrusted input. */
    static String describe(Throwable error) {
        var root = Throwables.getRootCause(error);
        if (TlsErrors.isPlaintext(root)) return TlsErrors.reason(root);
        var text =
                switch (root) {
                    case TimeoutException e -> "timed out";
                    case ClosedChannelException e -> "connection closed";
                    default ->
                        error instanceof SSLException
                                ? TlsErrors.reason(error)
                                : Objects.requireNonNullElse(error.getMessage(), error.toString());
                };
        if (root.getMessage() != null && !text.contains(root.getMessage())) text += ": " + root.getMessage();
        return text.length() <= MAX_ERROR_CHARS ? text : text.substring(0, MAX_ERROR_CHARS) + "...";
    }

    /** Closes all sockets, and returns when the ports are free. */
    @Override
    public void close() {
        if (!listeners.isEmpty()) listeners.close().awaitUninterruptibly();
        blocking.shutdownNow();
        eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        handshakes.shutdownNow();
    }
}
