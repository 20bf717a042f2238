package io.actd.node;

import com.google.common.base.Throwables;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd of readiness if {@code NOTIFY_SOCKET} is set (sd_notify(3); spec OP-31, OP-121). By default systemd
 * accepts that only from the main process. The JDK has no Unix datagram sockets, so this uses Netty's native transport.
 */
final class Systemd {
    private static final Logger log = LoggerFactory.getLogger(Systemd.class);

    private Systemd() {}

    /** Sends {@code READY=1} in the background, and logs the result. */
    static void notifyReady() {
        var socket = System.getenv("NOTIFY_SOCKET");
        if (socket == null || socket.isEmpty()) return;
        log.info("notifying init daemon");
        if (!Epoll.isAvailable()) {
            logFailure(Epoll.unavailabilityCause());
            return;
        }
        // A leading @ names a socket in the abstract namespace.
        var address = new DomainSocketAddress(socket.replaceFirst("^@", "\0"));
        var loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        var connected = new Bootstrap()
                .group(loop)
                .channel(EpollDomainDatagramChannel.class)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(address)
                .awaitUninterruptibly();
        var sent = connected.isSuccess()
                ? connected.channel().writeAndFlush(Unpooled.copiedBuffer("READY=1", StandardCharsets.US_ASCII))
                : connected;
        sent.addListener(done -> {
            if (done.isSuccess()) log.info("successfully notified init daemon");
            else logFailure(done.cause());
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        });
    }

    private static void logFailure(Throwable cause) {
        log.atWarn().addKeyValue("error", Throwables.getRootCause(cause)).log("failed to notify init daemon");
    }
}
