package io.actd.grpc.transport;

import io.actd.actors.request.Limit;
import io.actd.persistence.environment.MemoryBudgets;
import io.netty.buffer.ByteBuf;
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
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.ws.BinaryMessage;
import org.apache.pekko.http.javadsl.model.ws.Message;
import org.apache.pekko.http.javadsl.model.ws.TextMessage;
import org.apache.pekko.http.javadsl.model.ws.WebSocketUpgrade;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Graph;
import org.apache.pekko.stream.SinkShape;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Runs the handler's flow on a WebSocket, in the way that the JSON gateway needs: the flow receives the client's bytes as binary
 * messages with arbitrary boundaries, and must emit text messages.
 */
final class WebSocketHandler extends SimpleChannelInboundHandler<WebSocketFrame> {
    private static final int MAX_FRAME_BYTES = 16 << 20;
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

    /** Marks the response with which the handler accepts an upgrade. */
    static final AttributeKey<Accepted> ACCEPTED = AttributeKey.create("web-socket", Accepted.class);

    record Accepted(
            Graph<FlowShape<Message, Message>, ?> flow,
            @Nullable String subprotocol) {}

    private final ClientConnection connection;
    private final FrameExchange exchange;

    private WebSocketHandler(ClientConnection connection) {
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

    static WebSocketUpgrade upgrade(HttpRequest request) {
        return new Upgrade(request.headers().getAll(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL).stream()
                .flatMap(list -> Stream.of(list.split(",")))
                .map(String::strip)
                .toList());
    }

    static void start(ClientConnection connection, HttpRequest request, HttpResponse response, Accepted accepted) {
        var handler = new WebSocketHandler(connection);
        connection.channel.pipeline().addLast(handler);
        var headers = new DefaultHttpHeaders();
        response.getHeaders().forEach(header -> headers.add(header.name(), header.value()));
        var full = new DefaultFullHttpRequest(
                request.protocolVersion(),
                request.method(),
                request.uri(),
                Unpooled.EMPTY_BUFFER,
                request.headers(),
                EmptyHttpHeaders.INSTANCE);
        var handshaker =
                new WebSocketServerHandshaker13(request.uri(), accepted.subprotocol(), false, MAX_FRAME_BYTES) {
                    @Override
                    protected WebSocketFrameDecoder newWebsocketDecoder() {
                        return new FrameDecoder(connection, decoderConfig());
                    }
                };
        handshaker
                .handshake(connection.channel, full, headers, connection.channel.newPromise())
                .addListener(done -> {
                    if (done.isSuccess()) handler.run(accepted.flow());
                    else connection.fail(done.cause());
                });
    }

    private void run(Graph<FlowShape<Message, Message>, ?> flow) {
        if (!exchange.tryReserveStreamMemory()) {
            connection.abort();
            return;
        }
        connection.pauseReading(false);
        exchange.stream(
                exchange.body
                        .source()
                        .<Message>map(BinaryMessage::create)
                        .via(flow)
                        .flatMapConcat(message -> fragments(message.asTextMessage())),
                fragment -> exchange.writeLater(() -> exchange.write(fragment), () -> {}));
    }

    private record Fragment(String text, boolean last) {}

    private static Source<Fragment, ?> fragments(TextMessage message) {
        return message.isStrict()
                ? Source.single(new Fragment(message.getStrictText(), true))
                : message.getStreamedText()
                        .map(text -> new Fragment(text, false))
                        .concatLazy(Source.single(new Fragment("", true)));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, WebSocketFrame frame) {
        if (exchange.isClosed() || frame instanceof PongWebSocketFrame) return;
        if (frame instanceof PingWebSocketFrame) {
            // RFC 6455 §5.5.3 allows skipping pongs, which a client that does not read could pile up.
            if (context.channel().isWritable())
                context.writeAndFlush(new PongWebSocketFrame(frame.content().retain()));
        } else if (frame instanceof CloseWebSocketFrame) {
            exchange.close();
            context.writeAndFlush(frame.retain()).addListener(ChannelFutureListener.CLOSE);
        } else if (exchange.body.add(frame.content(), false)) {
            connection.pauseReading(exchange.body.unreadBytes() >= Http1Handler.MAX_UNREAD_BYTES);
        } else {
            connection.abort(Limit.MEMORY);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        exchange.close();
    }

    /** A client that has sent no request yet would delay the shutdown. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ClientPort.Event.SHUTDOWN) connection.schedule(connection::abort, SHUTDOWN_TIMEOUT);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.fail(cause);
    }

    /** Counts the decoder's buffer, which keeps its size for as long as a byte in it is unread. */
    private static final class FrameDecoder extends WebSocket13FrameDecoder {
        private final ClientConnection connection;
        private final MemoryBudgets.Reservation buffered;

        FrameDecoder(ClientConnection connection, WebSocketDecoderConfig config) {
            super(config);
            this.connection = connection;
            this.buffered = connection.memory.reserve();
            connection.channel.closeFuture().addListener(closed -> buffered.close());
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
            connection.onDecoded();
            super.channelRead(context, message);
            if (context.channel().isOpen()
                    && !buffered.tryResize(internalBuffer().capacity())) connection.abort(Limit.MEMORY);
        }
    }

    private static final class FrameExchange extends Exchange {
        private boolean inMessage;

        FrameExchange(ClientConnection connection) {
            super(connection);
        }

        ChannelFuture write(Fragment fragment) {
            var frame = inMessage
                    ? new ContinuationWebSocketFrame(fragment.last, 0, fragment.text)
                    : new TextWebSocketFrame(fragment.last, 0, fragment.text);
            inMessage = !fragment.last;
            return countIfStalled(connection.channel.write(frame), fragment.text.length());
        }

        @Override
        ChannelFuture writeHeaders(HttpResponse response, boolean last) {
            throw new IllegalStateException("the handshake was the response");
        }

        @Override
        ChannelFuture writeData(ByteBuf bytes) {
            throw new IllegalStateException("a WebSocket carries frames");
        }

        @Override
        ChannelFuture writeEnd(List<Tuple2<String, String>> trailers) {
            return connection.channel.write(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE));
        }

        @Override
        void onConsumed(int bytes) {
            connection.pauseReading(false);
        }

        @Override
        void closeIfDone() {
            if (isResponded()) connection.channel.close();
        }

        @Override
        void reset() {
            connection.abort();
        }
    }

    private record Upgrade(List<String> protocols) implements WebSocketUpgrade {
        @Override
        public Iterable<String> getRequestedProtocols() {
            return protocols;
        }

        @Override
        public HttpResponse handleMessagesWith(Graph<FlowShape<Message, Message>, ?> flow) {
            return handleMessagesWith(flow, (String) null);
        }

        @Override
        public HttpResponse handleMessagesWith(Graph<FlowShape<Message, Message>, ?> flow, @Nullable String protocol) {
            return HttpResponse.create()
                    .withStatus(StatusCodes.SWITCHING_PROTOCOLS)
                    .addAttribute(ACCEPTED, new Accepted(flow, protocol));
        }

        @Override
        public HttpResponse handleMessagesWith(Graph<SinkShape<Message>, ?> in, Graph<SourceShape<Message>, ?> out) {
            return handleMessagesWith(Flow.fromSinkAndSource(in, out));
        }

        @Override
        public HttpResponse handleMessagesWith(
                Graph<SinkShape<Message>, ?> in, Graph<SourceShape<Message>, ?> out, String protocol) {
            return handleMessagesWith(Flow.fromSinkAndSource(in, out), protocol);
        }
    }
}
