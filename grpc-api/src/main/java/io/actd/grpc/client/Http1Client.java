package io.actd.grpc.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpVersion;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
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
    private static final Duration TCP_TIMEOUT = Duration.ofSeconds(30);

    /** @param fields the headers and the trailers */
    private record Response(HttpHeaders fields, ByteString body) {}

    /**
     * Calls a method, and waits for its response.
     *
     * @param token null for none
     * @throws RpcException if the call fails or times out
     * @throws UncheckedIOException if the connection fails, or if the server does not respond with gRPC
     */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, @Nullable String token) {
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

    private FullHttpRequest post(String path, byte[] message, @Nullable String token) {
        var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, path);
        request.content().writeBoolean(false).writeInt(message.length).writeBytes(message);
        request.headers()
                .set("host", Channels.serverName(endpoint))
                .set("user-agent", "actdctl")
                .set("te", "trailers")
                .set("content-type", "application/grpc")
                .set("content-length", request.content().readableBytes());
        if (token != null && !token.isEmpty()) request.headers().set("token", token);
        return request;
    }

    private Response send(FullHttpRequest request) throws IOException {
        var exchange = new Exchange(request);
        var channel = Sockets.connect(
                        endpoint,
                        settings.tls(),
                        Sockets.Protocol.HTTP_1,
                        TCP_TIMEOUT,
                        new HttpClientCodec(),
                        new HttpObjectAggregator(MAX_RESPONSE_BYTES),
                        exchange)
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

    /** Sends one request as soon as its channel is connected, and receives the response. */
    private static final class Exchange extends SimpleChannelInboundHandler<FullHttpResponse> {
        final CompletableFuture<Response> response = new CompletableFuture<>();
        private final FullHttpRequest request;

        Exchange(FullHttpRequest request) {
            this.request = request;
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
