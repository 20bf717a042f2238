package io.actd.grpc.transport;

import io.actd.grpc.call.Exchanges;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.actd.requests.RpcException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Turns the requests of an HTTP/1 connection into exchanges, one at a time. It keeps reading to notice that the client
 * has left.
 */
final class Http1Handler extends ChannelInboundHandlerAdapter {
    /** Reading pauses while the handler has this many bytes of a request to read. */
    static final int MAX_UNREAD_BYTES = 64 << 10;

    private static final int MAX_LINE_BYTES = 8 << 10;
    private static final int MAX_HEADER_BYTES = 64 << 10;

    /** An ordinary head that arrives in parts needs no memory before it is complete. */
    private static final int UNCOUNTED_BYTES = 4 << 10;

    /** How long the input of a rejected client is discarded, so that it can read its response. */
    private static final Duration DISCARD_TIMEOUT = Duration.ofSeconds(5);

    /** The heap that a decoded message takes, roughly. */
    private static final int MESSAGE_BYTES = 512;

    private static final int FIELD_BYTES = 128;

    /**
     * How long a client that has closed its side of the connection may still get its response. It may as well have
     * left.
     */
    private static final Duration HALF_CLOSED_TIMEOUT = Duration.ofSeconds(5);

    private final ClientConnection connection;

    /** Messages of pipelined requests. Reading pauses while there are any, so they stem from one read. */
    private final Queue<HttpObject> queued = new ArrayDeque<>();

    private final MemoryBudgets.Reservation queuedMemory;
    private final DecoderMemory undecoded;

    private @Nullable RequestExchange current;

    /** No further request is served. */
    private boolean closing;

    /** The port is shutting down, but a request that is already on its way is still served. */
    private boolean lingering;

    /** The decoder is gone, and all further input is dropped. */
    private boolean discardingInput;

    private Http1Handler(ClientConnection connection) {
        this.connection = connection;
        this.queuedMemory = connection.memory.reserve();
        this.undecoded = new DecoderMemory(connection.memory, UNCOUNTED_BYTES, this::discardInput);
    }

    static void addTo(ChannelPipeline pipeline, ClientConnection connection) {
        var handler = new Http1Handler(connection);
        var config = new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_LINE_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxChunkSize(MAX_UNREAD_BYTES)
                .setHeadersFactory(handler.counting(DefaultHttpHeadersFactory.headersFactory()))
                .setTrailersFactory(handler.counting(DefaultHttpHeadersFactory.trailersFactory()));
        connection.channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        pipeline.addLast(handler.undecoded, new HttpRequestDecoder(config), new HttpResponseEncoder(), handler);
    }

    /**
     * Returns a factory that charges the connection for each header field. Netty limits the bytes of a header block,
     * but a short field takes many times its length.
     */
    private HttpHeadersFactory counting(DefaultHttpHeadersFactory factory) {
        return factory.withNameValidator(name -> {
            undecoded.add(FIELD_BYTES);
            factory.getNameValidator().validateName(name);
        });
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        connection.onDecoded();
        undecoded.onDecoded();
        if (message instanceof HttpObject decoded && context.channel().isOpen() && !discardingInput) {
            queued.add(decoded);
        } else {
            ReferenceCountUtil.release(message);
        }
        drain(context);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (current != null) current.dispatch();
    }

    private void drain(ChannelHandlerContext context) {
        while (!queued.isEmpty() && (current == null ? !closing : !current.body.isComplete())) {
            var message = queued.remove();
            try {
                if (message instanceof HttpRequest request) begin(context, request);
                if (message instanceof HttpContent content && current != null) current.receive(content);
            } finally {
                ReferenceCountUtil.release(message);
            }
        }
        if (context.isRemoved() || !context.channel().isOpen()) return;
        if (!queuedMemory.tryResize((long) queued.size() * MESSAGE_BYTES)) discardInput();
        updateReading();
    }

    /**
     * Frees the requests that have not begun, because there is no memory for them. The current request still gets its
     * response, or else the next one gets an error. That response announces the end of the connection.
     */
    private void discardInput() {
        connection.reportExceeded(Limit.MEMORY);
        boolean awaitsResponse = current == null && !closing;
        closing = true;
        discardingInput = true;
        releaseQueued();
        var pipeline = connection.channel.pipeline();
        pipeline.remove(undecoded).remove(HttpRequestDecoder.class);
        if (awaitsResponse) {
            var unknown = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
            current = new RequestExchange(pipeline.context(this), unknown);
            current.malformed = true;
            current.rejectUnopened(false);
        } else if (current != null && !current.body.isComplete()) {
            current.malformed = true;
            current.fail(RpcException.noMemory());
        }
    }

    private void releaseQueued() {
        while (!queued.isEmpty()) ReferenceCountUtil.release(queued.remove());
        queuedMemory.tryResize(0);
    }

    private void updateReading() {
        connection.pauseReading(!queued.isEmpty()
                || (current != null
                        && (current.awaitsMemory
                                || (!current.body.isComplete() && current.body.unreadBytes() >= MAX_UNREAD_BYTES))));
    }

    private void begin(ChannelHandlerContext context, HttpRequest request) {
        var exchange = new RequestExchange(context, request);
        current = exchange;
        closing |= lingering;
        var hosts = request.headers().getAll(HttpHeaderNames.HOST);
        if (request.decoderResult().isFailure()) {
            exchange.rejectMalformed(request.decoderResult().cause().getMessage());
        } else if (hosts.size() > 1 || (hosts.isEmpty() && !exchange.isHttp10())) { // RFC 9112 §3.2
            exchange.rejectMalformed("a request needs one Host header");
        } else if (exchange.open(head(request, hosts)) && HttpUtil.is100ContinueExpected(request)) {
            context.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
    }

    /**
     * Only a call for the status may be gRPC over HTTP/1.1. gRPC needs trailers for its own status. A web page cannot
     * ask for them, so it cannot evade the checks of the HTTP endpoints.
     */
    private RequestHead head(HttpRequest request, List<String> hosts) {
        var headers = request.headers();
        boolean mayBeGrpc = connection.port.grpcHandler != null
                && connection.port.endpoint.gate().servesGrpcOverHttp1(request.uri())
                && "trailers".equals(headers.get(HttpHeaderNames.TE));
        var host = hosts.isEmpty() ? null : hosts.getFirst();
        var type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return new RequestHead(request.method().name(), request.uri(), host, type, mayBeGrpc, headers);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closing = true;
        if (current != null) current.close();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        releaseQueued();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ClientPort.Event.SHUTDOWN) {
            lingering = true;
            closing |= current != null;
            if (current != null) current.closeIfDone();
            else connection.schedule(() -> closeIfIdle(context), ClientPort.LINGER);
        } else if (event == ChannelInputShutdownEvent.INSTANCE) {
            closing = true;
            if (current == null || !current.body.isComplete() || current.sender.isStreamed()) {
                context.close();
            } else {
                connection.schedule(connection::abort, HALF_CLOSED_TIMEOUT);
                current.abandon();
            }
        }
    }

    private void closeIfIdle(ChannelHandlerContext context) {
        if (current == null) context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        connection.fail(cause);
    }

    private final class RequestExchange extends Exchange {
        private final ChannelHandlerContext context;
        private final HttpRequest request;

        /** The end of the request cannot be found. */
        private boolean malformed;

        private boolean awaitsMemory;

        /** Not null if the response is chunked. */
        private @Nullable MessageFramer chunks;

        RequestExchange(ChannelHandlerContext context, HttpRequest request) {
            super(Http1Handler.this.connection);
            this.context = context;
            this.request = request;
        }

        boolean isHttp10() {
            return request.protocolVersion().equals(HttpVersion.HTTP_1_0);
        }

        void rejectMalformed(@Nullable String reason) {
            malformed = true;
            closing = true;
            reject(new RequestHead.RejectedException(400, GrpcStatus.internal("malformed request: " + reason)));
        }

        @Override
        void rejectUnopened(boolean grpc) {
            // A client that waits for "100 Continue" may never send its body, so the next request cannot be found.
            malformed |= HttpUtil.is100ContinueExpected(request);
            closing |= malformed || !HttpUtil.isKeepAlive(request);
            request.headers().clear(); // no memory is reserved for them while the body is discarded
            super.rejectUnopened(grpc);
        }

        /** Needs no memory, because a connection has one response at a time, and connections are limited. */
        @Override
        boolean tryReserveResponseStream() {
            return true;
        }

        void receive(HttpContent content) {
            if (malformed || isClosed()) return;
            if (content.decoderResult().isFailure()) {
                if (isNew()) rejectMalformed(content.decoderResult().cause().getMessage());
                else reset();
            } else if (!body.add(content.content(), content instanceof LastHttpContent)) {
                failForMemory();
                closeIfDone();
            } else if (body.isComplete()) {
                dispatch();
                closeIfDone();
            } else if (isUnary() && HttpUtil.isContentLengthSet(request)) {
                dispatch(); // before more is read without memory
            }
        }

        @Override
        void addWaitingBodies(int change) {
            awaitsMemory = change > 0;
            updateReading();
        }

        @Override
        void allow(int bytes) {
            updateReading();
        }

        @Override
        org.apache.pekko.http.javadsl.model.HttpRequest template() {
            int port = context.channel().localAddress() instanceof InetSocketAddress local ? local.getPort() : 0;
            var template = connection.template().addAttribute(Exchanges.LOCAL_PORT, port);
            if (WebSocketHandler.isUpgrade(request)) {
                template = template.addAttribute(Exchanges.UPGRADE, WebSocketHandler.upgrade(request));
            }
            return template;
        }

        @Override
        void respond(HttpResponse response) {
            var accepted = response.getAttribute(Exchanges.WEB_SOCKET);
            if (accepted.isPresent() && closing) reset();
            if (accepted.isEmpty() || isClosed()) {
                super.respond(response);
                return;
            }
            var webSocket = new WebSocketHandler(connection);
            if (!webSocket.tryReserveMemory()) {
                respondOverloaded(false, RpcException.noMemory());
                return;
            }
            close();
            current = null;
            context.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
            context.pipeline().remove(undecoded).remove(Http1Handler.this);
            webSocket.start(request, response, accepted.get());
        }

        @Override
        ChannelFuture writeHeaders(HttpResponse response, boolean last) {
            var status = new HttpResponseStatus(
                    response.status().intValue(), response.status().reason());
            var head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, status);
            forEachHeader(response, head.headers()::add);
            if (!HttpUtil.isContentLengthSet(head)) {
                if (last) head.headers().add("Content-Length", 0);
                else if (isHttp10()) closing = true; // the end of the connection marks the end of the body
                else startChunks(head);
            }
            closing |= !HttpUtil.isKeepAlive(request);
            if (closing || isHttp10()) head.headers().set("Connection", closing ? "close" : "keep-alive");
            var written = context.write(head);
            return last ? writeEnd(List.of()) : written;
        }

        private void startChunks(DefaultHttpResponse head) {
            head.headers().add("Transfer-Encoding", "chunked");
            // A write to the encoder's own context skips the encoder.
            chunks = MessageFramer.httpChunks(context.pipeline().context(HttpResponseEncoder.class));
        }

        @Override
        ChannelFuture writeData(ByteBuf bytes, long remainingBytes) {
            return chunks != null ? chunks.write(bytes, remainingBytes) : context.write(new DefaultHttpContent(bytes));
        }

        @Override
        ChannelFuture writeEnd(List<Tuple2<String, String>> trailers) {
            if (chunks != null && chunks.isWithinMessage()) return context.close();
            if (trailers.isEmpty()) return context.write(LastHttpContent.EMPTY_LAST_CONTENT);
            var end = new DefaultLastHttpContent();
            for (var trailer : trailers) end.trailingHeaders().add(trailer._1(), trailer._2());
            return context.write(end);
        }

        @Override
        void onConsumed(int bytes) {
            if (!isClosed()) updateReading();
        }

        /**
         * Closes a complete exchange, and then closes the connection or serves its next request. The rest of a request
         * is read after its response: closing with unread input would reset the connection.
         */
        @Override
        void closeIfDone() {
            if (!sender.isComplete() || isClosed()) return;
            body.discard();
            if (!body.isComplete() && !malformed) {
                // The client of a bidirectional stream may never end its request.
                if (closing && sender.isStreamed()) connection.schedule(context::close, ClientPort.LINGER);
                return;
            }
            close();
            current = null;
            if (discardingInput) {
                connection.schedule(context::close, DISCARD_TIMEOUT);
            } else if (closing) {
                context.close();
            } else if (!queued.isEmpty()) {
                connection.execute(() -> {
                    drain(context);
                    channelReadComplete(context);
                });
            }
        }

        @Override
        void reset() {
            close();
            connection.abort();
        }
    }
}
