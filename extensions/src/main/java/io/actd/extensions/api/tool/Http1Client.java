package io.actd.extensions.api.tool;

import com.google.protobuf.ByteString;
import io.actd.grpc.client.Channels;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.ServerNames;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpClientCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObjectAggregator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Makes unary gRPC calls over HTTP/1.1, each on a new connection (ADR 21). It uses Netty, because the JDK's HTTP client
 * supports neither socket files nor trailers.
 */
record Http1Client(URI endpoint, RpcClient.Settings settings) {
    /** The compression flag and the length that precede a message. */
    private static final int PREFIX_BYTES = 5;

    private static final int MAX_RESPONSE_BYTES = 64 << 20;

    /** @param fields the headers and the trailers */
    private record Response(HttpHeaders fields, ByteString body) {}

    /**
     * Calls a method, and waits for its response.
     *
     * @param token empty for none
     * @throws RpcException if the call fails or times out
     * @throws UncheckedIOException if the connection fails, or if the server does not respond with gRPC
     */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, String token) {
        try {
            var message = method.streamRequest(request).readAllBytes();
            var response = send(post("/" + method.getFullMethodName(), message, token));
            var code = response.fields.getInt("grpc-status");
            if (code == null) throw new IOException("the response has no gRPC status");
            var status = Status.fromCodeValue(code);
            if (!status.isOk()) {
                var text = response.fields.get("grpc-message", "").replace("+", "%2B"); // a plus is not a space here
                throw new RpcException(status.getCode(), URLDecoder.decode(text, StandardCharsets.UTF_8));
            }
            return method.parseResponse(response.body.substring(PREFIX_BYTES).newInput());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private FullHttpRequest post(String path, byte[] message, String token) {
        var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, path);
        request.content().writeBoolean(false).writeInt(message.length).writeBytes(message);
        request.headers()
                .set("host", host())
                .set("user-agent", "actdctl")
                .set("te", "trailers")
                .set("content-type", "application/grpc")
                .set("content-length", request.content().readableBytes());
        if (!token.isEmpty()) request.headers().set("token", token);
        return request;
    }

    private String host() {
        var url = Channels.url(endpoint);
        return url.unix() ? "localhost" : url.host();
    }

    private Response send(FullHttpRequest request) throws IOException {
        var address = Channels.address(endpoint);
        var exchange = new Exchange(request, Channels.usesTls(endpoint) ? tlsHandler() : null);
        var channel = new Bootstrap()
                .group(Channels.EVENT_LOOP)
                .channel(
                        address instanceof UnixDomainSocketAddress
                                ? NioDomainSocketChannel.class
                                : NioSocketChannel.class)
                .handler(exchange)
                .connect(address)
                .channel();
        channel.closeFuture().addListener(closed -> exchange.response.completeExceptionally(new EOFException()));
        long timeoutNanos = settings.callTimeout().isZero()
                ? Long.MAX_VALUE
                : settings.callTimeout().plus(settings.dialTimeout()).toNanos();
        try {
            return exchange.response.get(timeoutNanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException(e);
        } catch (TimeoutException e) {
            throw RpcException.timeout();
        } catch (InterruptedException e) {
            throw new RpcException(Code.CANCELLED, "interrupted");
        } finally {
            channel.close();
        }
    }

    private SslHandler tlsHandler() throws IOException {
        var handler = settings.tls()
                .builder()
                .endpointIdentificationAlgorithm("HTTPS")
                .build()
                .newHandler(
                        ByteBufAllocator.DEFAULT, host(), Channels.url(endpoint).port());
        ServerNames.indicate(handler.engine());
        return handler;
    }

    /** Sends one request as soon as its channel is connected, and receives the response. */
    private static final class Exchange extends SimpleChannelInboundHandler<FullHttpResponse> {
        final CompletableFuture<Response> response = new CompletableFuture<>();
        private final FullHttpRequest request;
        private final @Nullable SslHandler tls;

        Exchange(FullHttpRequest request, @Nullable SslHandler tls) {
            this.request = request;
            this.tls = tls;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            context.pipeline().addFirst(new HttpClientCodec(), new HttpObjectAggregator(MAX_RESPONSE_BYTES));
            if (tls != null) context.pipeline().addFirst(tls);
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.writeAndFlush(request);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpResponse received) {
            response.complete(new Response(
                    received.headers().add(received.trailingHeaders()),
                    ByteString.copyFrom(received.content().nioBuffer())));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            response.completeExceptionally(cause);
        }
    }
}
