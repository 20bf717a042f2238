package io.actd.extensions.standby.source;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.grpc.client.Sockets;
import io.actd.grpc.client.TlsOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.DefaultHttp2WindowUpdateFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/2 connection whose streams deliver the bytes of their responses as they arrive. All state is confined to its
 * event loop.
 *
 * <p>grpc-java would buffer each message completely, and etcd sends up to 1 000 revisions of any size in one. The
 * option {@code fragment} does not help, because etcd then needs time in the square of the number of events.
 */
final class StreamConnection implements SourceTransport.Connection {
    /** The window of a stream is small until more than this was read from it, because many may wait for their turn. */
    private static final int SMALL_STREAM_BYTES = 80 << 10;

    private static final int LARGE_WINDOW_BYTES = 8 << 20;
    private static final int MAX_READ_BYTES = 256 << 10;

    private final URI member;
    private final EventLoop loop = Sockets.EVENT_LOOP;
    private final Http2FrameCodec codec = Http2FrameCodecBuilder.forClient()
            .initialSettings(Http2Settings.defaultSettings().pushEnabled(false))
            .gracefulShutdownTimeoutMillis(0)
            .build();
    private final CompletableFuture<Channel> connected;
    private @Nullable Throwable failure;

    StreamConnection(URI member, TlsOptions tls) {
        this.member = member;
        this.connected = CompletableFuture.supplyAsync(() -> connect(tls), GrpcTransport.BLOCKING);
    }

    private Channel connect(TlsOptions tls) {
        try {
            var connecting = Sockets.connect(
                            member,
                            tls,
                            Sockets.Protocol.HTTP_2,
                            Connector.TIMEOUT,
                            codec,
                            new Http2MultiplexHandler(new Discarder()),
                            new Discarder())
                    .awaitUninterruptibly();
            if (!connecting.isSuccess()) throw Connector.notSent(member, connecting.cause());
            // Only the windows of the streams limit the source, so that one that waits does not block the others.
            connecting.channel().writeAndFlush(new DefaultHttp2WindowUpdateFrame(1 << 30));
            return connecting.channel();
        } catch (IOException | IllegalArgumentException e) {
            throw Connector.notSent(member, e);
        }
    }

    @Override
    public SourceTransport.Stream open(MethodDescriptor<?, ?> method, Sender sender) {
        var headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme(member.getScheme())
                .authority(member.getAuthority())
                .path("/" + method.getFullMethodName())
                .set("content-type", "application/grpc")
                .set("te", "trailers");
        sender.metadata().forEach(headers::set);
        var stream = new ResponseStream(headers);
        connected.whenCompleteAsync(
                (channel, unreachable) -> {
                    if (unreachable == null) stream.start(channel);
                    else stream.end(unreachable);
                },
                loop);
        return stream;
    }

    @Override
    public void close() {
        connected.thenAccept(Channel::close);
    }

    /** Ignores the frames of the connection itself, and closes it after an error. */
    private final class Discarder extends SimpleChannelInboundHandler<Object> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Object frame) {}

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            failure = cause;
            context.close();
        }
    }

    private final class ResponseStream extends SimpleChannelInboundHandler<Object> implements SourceTransport.Stream {
        /** The frames to send as soon as the stream is open. */
        private final List<Object> unsent = new ArrayList<>();

        private @Nullable Http2StreamChannel channel;
        private @Nullable CompletableFuture<ByteString> pendingRead;
        private ByteString received = ByteString.EMPTY;
        private long frames;
        private long readBytes;

        /** The result of each read after the received bytes; null until the call has ended. */
        private @Nullable CompletableFuture<ByteString> end;

        ResponseStream(Http2Headers headers) {
            unsent.add(new DefaultHttp2HeadersFrame(headers));
        }

        void start(Channel connection) {
            if (end != null) return;
            var opening = new Http2StreamChannelBootstrap(connection)
                    .option(ChannelOption.AUTO_READ, false)
                    .handler(this)
                    .open();
            opening.addListener(done -> {
                if (!opening.isSuccess()) {
                    end(Connector.notSent(member, Objects.requireNonNullElse(failure, opening.cause())));
                    return;
                }
                channel = opening.getNow();
                flush();
                deliver();
            });
        }

        @Override
        public void send(Message request, boolean isLast) {
            var message = Unpooled.buffer()
                    .writeByte(0)
                    .writeInt(request.getSerializedSize())
                    .writeBytes(request.toByteArray());
            loop.execute(() -> {
                unsent.add(new DefaultHttp2DataFrame(message, isLast));
                flush();
            });
        }

        private void flush() {
            if (channel == null) return;
            unsent.forEach(channel::write);
            unsent.clear();
            channel.flush();
        }

        @Override
        public CompletableFuture<ByteString> read() {
            var bytes = new CompletableFuture<ByteString>();
            loop.execute(() -> {
                pendingRead = bytes;
                deliver();
            });
            return bytes;
        }

        /** Completes the pending read with all that has arrived, or else asks Netty for the next frame. */
        private void deliver() {
            var read = pendingRead;
            if (read == null) return;
            pendingRead = null; // Netty passes on a queued frame within the call of read()
            for (long before = -1; channel != null && before < frames && received.size() < MAX_READ_BYTES; ) {
                before = frames;
                channel.read();
            }
            if (!received.isEmpty()) {
                onRead(received.size());
                read.complete(received);
                received = ByteString.EMPTY;
            } else if (end != null) {
                end.thenAccept(read::complete).exceptionally(cause -> {
                    read.completeExceptionally(cause);
                    return null;
                });
            } else {
                pendingRead = read;
            }
        }

        private void onRead(int bytes) {
            boolean wasSmall = readBytes <= SMALL_STREAM_BYTES;
            readBytes += bytes;
            if (!wasSmall || readBytes <= SMALL_STREAM_BYTES || channel == null) return;
            var stream = codec.connection().stream(channel.stream().id());
            if (stream == null) return;
            try {
                codec.connection().local().flowController().incrementWindowSize(stream, LARGE_WINDOW_BYTES);
                channel.parent().flush();
            } catch (Http2Exception e) {
                channel.pipeline().fireExceptionCaught(e);
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, Object frame) {
            frames++;
            if (frame instanceof Http2DataFrame data) {
                received = received.concat(ByteString.copyFrom(data.content().nioBuffer()));
            } else if (frame instanceof Http2HeadersFrame trailers && trailers.isEndStream()) {
                onTrailers(trailers.headers());
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            if (pendingRead != null) loop.execute(this::deliver);
        }

        private void onTrailers(Http2Headers trailers) {
            var number = Ints.tryParse(trailers.get("grpc-status", "").toString());
            var code = (number == null ? Status.UNKNOWN : Status.fromCodeValue(number)).getCode();
            var text = trailers.get("grpc-message", code.name()).toString();
            if (code == Status.Code.OK) end = CompletableFuture.completedFuture(ByteString.EMPTY);
            else end(SourceException.of(code, text));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            end(SourceException.noResponse("a stream of " + member + " has failed: " + cause.getMessage(), cause));
            context.close();
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            var reason = failure == null ? "" : ": " + failure.getMessage();
            end(SourceException.noResponse(member + " has closed a stream" + reason, failure));
        }

        void end(Throwable cause) {
            if (end == null) end = CompletableFuture.failedFuture(cause);
            loop.execute(this::deliver);
        }

        @Override
        public void close() {
            loop.execute(() -> {
                end(SourceException.noResponse("the stream is closed", null));
                if (channel != null) channel.close();
            });
        }
    }
}
