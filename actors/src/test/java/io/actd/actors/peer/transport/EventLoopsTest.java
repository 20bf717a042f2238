package io.actd.actors.peer.transport;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
    private static final int TASKS = 400;

    /** With the defaults of Netty 4.2.22, a loop runs tasks for a second before it polls its sockets. */
    @Test
    void tasksAreWaiting_socketIsReadBeforeTheLastOne() throws Exception {
        var loop = EventLoops.create(1, "loop");
        var tasksRun = new AtomicInteger();
        var tasksBeforeRead = new CompletableFuture<Integer>();
        try {
            var channel = new Bootstrap()
                    .group(loop)
                    .channel(NioDatagramChannel.class)
                    .handler(new SimpleChannelInboundHandler<DatagramPacket>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
                            tasksBeforeRead.complete(tasksRun.get());
                        }
                    })
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .sync()
                    .channel();
            var self = (InetSocketAddress) channel.localAddress();
            loop.execute(() -> {
                channel.writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(new byte[1]), self));
                for (int i = 0; i < TASKS; i++) {
                    loop.execute(() -> {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                        tasksRun.incrementAndGet();
                    });
                }
            });
            assertTrue(tasksBeforeRead.get(30, TimeUnit.SECONDS) < TASKS);
        } finally {
            loop.shutdownGracefully(0, 30, TimeUnit.SECONDS).sync();
        }
    }
}
