package io.actd.extensions.standby;

import io.actd.grpc.client.Channels;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2DataFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2HeadersFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The response bytes of one Watch call, on a connection of its own. HTTP/2's flow control bounds the unread ones.
 *
 * <p>grpc-java would buffer each message completely, and etcd sends up to 1 000 revisions of any size in one. The
 * option {@code fragment} does not help, because etcd then needs time in the square of the number of events.
 */
final class WatchConnection extends InputStream {
    private static final int WINDOW_BYTES = 8 << 20;
    private static final Duration IDLE_INTERVAL = Duration.ofMillis(200);

    /** Has a ByteBuffer for each frame, and finally the IOException that says why the call has ended. */
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    private final Consumer<Duration> onIdle;
    private final Channel connection;
    private final Channel stream;
    private ByteBuffer unread = ByteBuffer.allocate(0);

    /**
     * Starts a watch on the member to which the client is connected.
     *
     * @param onIdle is told repeatedly for how long a read has been waiting, and may throw to end it
     */
    WatchConnection(SourceClient source, WatchRequest request, Consumer<Duration> onIdle) throws IOException {
        this.onIdle = onIdle;
        var endpoint = source.endpoint();
        var headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme(endpoint.getScheme())
                .authority(endpoint.getAuthority())
                .path("/" + WatchGrpc.getWatchMethod().getFullMethodName())
                .set("content-type", "application/grpc")
                .set("te", "trailers")
                .set("hasleader", "true");
        var token = source.client().token();
        if (token != null) headers.set("token", token);
        this.connection = connect(endpoint, source.client().settings().tls());
        var opened = new Http2StreamChannelBootstrap(connection)
                .option(ChannelOption.AUTO_READ, false)
                .handler(new Receiver())
                .open()
                .awaitUninterruptibly();
        if (!opened.isSuccess()) {
            connection.close();
            throw new IOException("cannot watch " + endpoint, opened.cause());
        }
        this.stream = opened.getNow();
        var message = Unpooled.buffer()
                .writeByte(0)
                .writeInt(request.getSerializedSize())
                .writeBytes(request.toByteArray());
        stream.write(new DefaultHttp2HeadersFrame(headers));
        stream.writeAndFlush(new DefaultHttp2DataFrame(message));
    }

    private Channel connect(URI endpoint, TlsOptions options) throws IOException {
        var tls = Channels.usesTls(endpoint) ? options.context() : null;
        var address = (InetSocketAddress) Channels.address(endpoint);
        var initializer = new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                if (tls != null) {
                    var handler = tls.newHandler(channel.alloc(), address.getHostString(), address.getPort());
                    var parameters = handler.engine().getSSLParameters();
                    parameters.setEndpointIdentificationAlgorithm("HTTPS");
                    handler.engine().setSSLParameters(parameters);
                    channel.pipeline().addLast(handler);
                }
                var settings =
                        Http2Settings.defaultSettings().pushEnabled(false).initialWindowSize(WINDOW_BYTES);
                var codec = Http2FrameCodecBuilder.forClient()
                        .initialSettings(settings)
                        .gracefulShutdownTimeoutMillis(0);
                channel.pipeline().addLast(codec.build(), new Http2MultiplexHandler(new Receiver()), new Receiver());
            }
        };
        var connected = new Bootstrap()
                .group(Channels.EVENT_LOOP)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) StandbySettings.TIMEOUT.toMillis())
                .handler(initializer)
                .connect(address)
                .awaitUninterruptibly();
        if (!connected.isSuccess()) throw new IOException("cannot reach " + endpoint, connected.cause());
        return connected.channel();
    }

    private final class Receiver extends SimpleChannelInboundHandler<Object> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Object frame) {
            if (frame instanceof Http2DataFrame data) {
                received.add(ByteBuffer.wrap(ByteBufUtil.getBytes(data.content())));
            } else if (frame instanceof Http2HeadersFrame trailers && trailers.isEndStream()) {
                received.add(new IOException(
                        "the source has ended the watch: " + trailers.headers().get("grpc-message", "")));
            } else if (frame instanceof Http2HeadersFrame) {
                context.read();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            received.add(new IOException("the watch of the source has failed: " + cause.getMessage(), cause));
            context.close();
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            received.add(new IOException("the source has closed the connection of the watch"));
        }
    }

    @Override
    public int read() throws IOException {
        return Byte.toUnsignedInt(awaitBytes().get());
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) return 0;
        int count = Math.min(length, awaitBytes().remaining());
        unread.get(target, offset, count);
        return count;
    }

    private ByteBuffer awaitBytes() throws IOException {
        for (int waits = 0; !unread.hasRemaining(); ) {
            if (received.isEmpty()) stream.read();
            try {
                var next = received.poll(IDLE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
                if (next instanceof IOException end) throw end;
                if (next instanceof ByteBuffer bytes) unread = bytes;
                else onIdle.accept(IDLE_INTERVAL.multipliedBy(++waits));
            } catch (InterruptedException e) {
                throw new InterruptedIOException();
            }
        }
        return unread;
    }

    @Override
    public void close() {
        stream.close(); // releases the frames that were not read
        connection.close();
    }
}
