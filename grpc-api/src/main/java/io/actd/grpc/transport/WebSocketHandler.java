package io.actd.grpc.transport;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.Exchanges.WebSocketSession;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/** Runs the handler's {@link WebSocketSession}, and sends each of its messages as one frame (spec wire.md §8.3). */
final class WebSocketHandler extends SimpleChannelInboundHandler<WebSocketFrame> {
    /** A client that was still sending when its session ended is disconnected after this long without input. */
    private static final int QUIET_SECONDS = 1;

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

    private final ClientConnection connection;
    private final FrameExchange exchange;

    WebSocketHandler(ClientConnection connection) {
        this.connection = connection;
        this.exchange = new FrameExchange(connection);
    }

    static boolean isUpgrade(HttpRequest request) {
        var headers = request.headers();
        return request.method().equals(HttpMethod.GET)
                && headers.contains(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
                && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
                && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_VERSION, "13", false)
                && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY);
    }

    static Exchanges.Upgrade upgrade(HttpRequest request) {
        return new Exchanges.Upgrade(request.headers().getAll(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL).stream()
                .flatMap(list -> Stream.of(list.split(",")))
                .map(String::strip)
                .toList());
    }

    /** Reserves the memory of the stream, after which {@link #start} must follow. False if there is none. */
    boolean tryReserveMemory() {
        return exchange.tryReserveStreamMemory();
    }

    /** Sends the handshake, and then runs the session. */
    void start(HttpRequest request, HttpResponse response, WebSocketSession accepted) {
        connection.channel.pipeline().addLast(this);
        var headers = new DefaultHttpHeaders();
        response.getHeaders().forEach(header -> headers.add(header.name(), header.value()));
        var full = new DefaultFullHttpRequest(
                request.protocolVersion(),
                request.method(),
                request.uri(),
                Unpooled.EMPTY_BUFFER,
                request.headers(),
                EmptyHttpHeaders.INSTANCE);
        var config = WebSocketDecoderConfig.newBuilder()
                .maxFramePayloadLength(accepted.maxFrameBytes())
                .closeOnProtocolViolation(false)
                .build();
        var handshaker = new WebSocketServerHandshaker13(request.uri(), accepted.subprotocol(), config) {
            @Override
            protected WebSocketFrameDecoder newWebsocketDecoder() {
                return new FrameDecoder(config, accepted.tooLarge());
            }
        };
        handshaker
                .handshake(connection.channel, full, headers, connection.channel.newPromise())
                .addListener(done -> {
                    if (done.isSuccess()) run(accepted);
                    else connection.fail(done.cause());
                });
    }

    private void run(WebSocketSession session) {
        connection.pauseReading(false);
        exchange.sender.stream(session.serve().apply(exchange.body.source()));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, WebSocketFrame frame) {
        if (exchange.isClosed() || frame instanceof PongWebSocketFrame) return;
        if (!(frame instanceof PingWebSocketFrame)) exchange.expectsFragment = !frame.isFinalFragment();
        if (frame instanceof PingWebSocketFrame) {
            exchange.pong(ByteBufUtil.getBytes(frame.content()));
        } else if (frame instanceof CloseWebSocketFrame) {
            exchange.close();
            if (exchange.frames.isWithinMessage()) context.close();
            else context.writeAndFlush(frame.retain()).addListener(ChannelFutureListener.CLOSE);
        } else if (exchange.body.add(frame.content(), false)) {
            connection.pauseReading(exchange.body.unreadBytes() >= Http1Handler.MAX_UNREAD_BYTES);
        } else {
            exchange.failForMemory();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        exchange.close();
    }

    /**
     * Aborts the connection a while after the port has begun to shut down. A client that has sent no request yet would
     * delay the shutdown.
     */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ClientPort.Event.SHUTDOWN) connection.schedule(connection::abort, SHUTDOWN_TIMEOUT);
        else if (event instanceof IdleStateEvent) context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.fail(cause);
    }

    /**
     * Counts the decoder's buffer, which keeps its size for as long as a byte in it is unread. Without memory, it drops
     * all further input, and the session ends with an error.
     */
    private final class FrameDecoder extends WebSocket13FrameDecoder {
        private final MemoryBudgets.Reservation buffered = exchange.memory().reserve();
        private final GrpcStatus tooLarge;

        FrameDecoder(WebSocketDecoderConfig config, GrpcStatus tooLarge) {
            super(config);
            this.tooLarge = tooLarge;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
            connection.onDecoded();
            super.channelRead(context, message);
            if (!context.channel().isOpen()
                    || buffered.tryResize(internalBuffer().capacity())) return;
            context.pipeline().remove(this);
            exchange.failForMemory();
        }

        /** Ends the session with its own error if a frame is too long, so that the client can read it. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (cause instanceof CorruptedWebSocketFrameException violation) {
                if (violation.closeStatus().equals(WebSocketCloseStatus.MESSAGE_TOO_BIG)) {
                    context.pipeline().remove(this);
                    exchange.fail(new RpcException(tooLarge));
                    return;
                }
                connection.channel.writeAndFlush(new CloseWebSocketFrame(violation.closeStatus()));
            }
            connection.fail(cause);
        }

        @Override
        protected void handlerRemoved0(ChannelHandlerContext context) {
            buffered.close();
        }
    }

    private static final class FrameExchange extends Exchange {
        /** While one of its frames is partly written, no control frame can be sent. */
        private final MessageFramer frames;

        /** The payload of the last ping, while its pong waits for the end of a frame. */
        private byte @Nullable [] unanswered;

        private boolean expectsFragment;
        private boolean lingering;

        FrameExchange(ClientConnection connection) {
            super(connection);
            chargeTo(connection.streamMemory());
            // Netty's frame encoder passes buffers on unchanged.
            this.frames = MessageFramer.webSocketFrames(connection.channel);
        }

        /**
         * Answers a ping after the current message, or not at all if the connection is not writable. RFC 6455 §5.5.3
         * allows skipping pongs, which a client that does not read could pile up.
         */
        void pong(byte[] payload) {
            if (frames.isWithinMessage()) unanswered = payload;
            else if (connection.channel.isWritable()) writePong(payload);
        }

        private void writePong(byte[] payload) {
            unanswered = null;
            connection.channel.writeAndFlush(new PongWebSocketFrame(Unpooled.wrappedBuffer(payload)));
        }

        @Override
        ChannelFuture writeHeaders(HttpResponse response, boolean last) {
            throw new IllegalStateException("the handshake was the response");
        }

        @Override
        ChannelFuture writeData(ByteBuf bytes, long remainingBytes) {
            var written = frames.write(bytes, remainingBytes);
            if (!frames.isWithinMessage() && unanswered != null) writePong(unanswered);
            return written;
        }

        @Override
        ChannelFuture writeEnd(List<Tuple2<String, String>> trailers) {
            return frames.isWithinMessage()
                    ? connection.channel.close()
                    : connection.channel.write(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE));
        }

        @Override
        void onConsumed(int bytes) {
            connection.pauseReading(false);
        }

        /** Waits for a client that is still sending, because a close with unread input would reset the connection. */
        @Override
        void closeIfDone() {
            if (!sender.isComplete() || lingering) return;
            lingering = (expectsFragment || body.rejection() != null) && connection.channel.isOpen();
            if (!lingering) {
                connection.channel.close();
                return;
            }
            body.discard();
            connection.channel.pipeline().addFirst(new IdleStateHandler(QUIET_SECONDS, 0, 0));
            var deadline = connection.schedule(connection::abort, connection.port.settings.requestTimeout);
            connection.channel.closeFuture().addListener(closed -> deadline.cancel(false));
        }

        @Override
        void reset() {
            connection.abort();
        }
    }
}
