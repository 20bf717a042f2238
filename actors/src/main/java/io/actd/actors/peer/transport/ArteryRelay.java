package io.actd.actors.peer.transport;

import io.actd.actors.peer.pekkocluster.ArteryEngines;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;

/**
 * Forwards Pekko Cluster's connections from the peer port to Artery, which listens on loopback. It limits the frames
 * that it buffers, and the number of connections. Data flows in one direction only.
 */
final class ArteryRelay {
    /** Each of 32 members opens two, and those of its previous actor system may linger. */
    static final int MAX_CONNECTIONS = 128;

    private static final int AKKA = 0x414b4b41;
    private static final int PEKK = 0x50454b4b;

    private final PeerIo io;
    private final PekkoCluster cluster;
    private final TlsProvider tls;
    private final ConnectionLimiter connections = new ConnectionLimiter(MAX_CONNECTIONS);

    ArteryRelay(PeerIo io, PekkoCluster cluster, TlsProvider tls) {
        this.io = io;
        this.cluster = cluster;
        this.tls = tls;
    }

    static boolean isPreface(int firstBytes) {
        return firstBytes == AKKA || firstBytes == PEKK;
    }

    /** Whether Artery runs. */
    boolean isReady() {
        return cluster.current().isPresent();
    }

    /** Opens a connection to Artery that closes together with the inbound one. Blocks. */
    Channel connect(Channel inbound, byte[] preface) throws IOException, InterruptedException {
        var config = cluster.current()
                .orElseThrow(ClosedChannelException::new)
                .settings()
                .config();
        var artery = io.connect(PekkoConfig.arteryBindAddress(config));
        inbound.closeFuture().addListener(closed -> artery.close());
        artery.closeFuture().addListener(closed -> inbound.close());
        artery.pipeline().addLast(new Forwarder(inbound));
        if (PekkoConfig.arteryHasTls(config)) artery.pipeline().addFirst(io.sslHandler(tls.loopbackClient()));
        artery.writeAndFlush(Unpooled.wrappedBuffer(preface));
        return artery;
    }

    /** Starts to forward whole frames. Event loop only. */
    void attach(Channel inbound, Channel artery) {
        var frames = new LengthFieldBasedFrameDecoder(
                ByteOrder.LITTLE_ENDIAN, ArteryEngines.MAX_FRAME_BYTES + Integer.BYTES, 0, Integer.BYTES, 0, 0, true);
        inbound.pipeline().addLast(frames, new Forwarder(artery));
        connections.add(inbound);
    }

    /** Closes the connection if the target falls behind; Pekko Cluster tolerates the loss. */
    private static final class Forwarder extends ChannelInboundHandlerAdapter {
        private final Channel target;

        Forwarder(Channel target) {
            this.target = target;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object frame) {
            if (target.isWritable()) {
                target.writeAndFlush(frame);
            } else {
                ReferenceCountUtil.release(frame);
                context.close();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
            context.close();
        }
    }
}
