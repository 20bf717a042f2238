package io.actd.extensions.registry.health;

import com.google.common.base.Throwables;
import io.actd.extensions.registry.health.Probe.Result;
import io.actd.extensions.registry.health.Probe.Tls;
import io.actd.protocol.ServerNames;
import io.actd.protocol.x509.CaTrustManager;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.security.cert.CertificateException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * TCP and HTTP probes, each on a new connection that closes with its result. They use Netty because the JDK's HTTP
 * client resolves host names itself. Confined to the event loop.
 */
final class SocketProbes {
    private static final int MAX_LINE_BYTES = 4 << 10;
    private static final int MAX_HEADER_BYTES = 16 << 10;
    private static final int MAX_INTERIM_RESPONSES = 4;
    private static final int MAX_RESPONSE_BYTES = (1 << 20) + MAX_HEADER_BYTES;

    private final EventLoop loop;
    private final Map<Tls, SslContext> contexts = new EnumMap<>(Tls.class);

    SocketProbes(EventLoop loop) {
        this.loop = loop;
    }

    /** Starts a probe that passes if the connection is accepted. */
    void tcp(InetSocketAddress address, CompletableFuture<Result> result) {
        connect(address, result, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext context) {
                result.complete(Result.of(true, "TCP connection accepted"));
            }
        });
    }

    /**
     * Starts a probe that passes if a GET has the status 2xx, whatever becomes of the body. The body is read and
     * discarded, because a server fails to write to a closed connection.
     *
     * @param atTimeout takes the result that applies if the body does not end in time
     */
    void http(Probe probe, InetSocketAddress address, CompletableFuture<Result> result, Consumer<Result> atTimeout)
            throws SSLException {
        var tls = probe.tls() == Tls.OFF ? null : context(probe.tls());
        connect(address, result, new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                if (tls != null) {
                    var handler = tls.newHandler(channel.alloc(), probe.serverName(), address.getPort());
                    ServerNames.indicate(handler.engine());
                    channel.pipeline().addLast(handler);
                }
                channel.pipeline()
                        .addLast(
                                new ResponseLimit(),
                                new HttpClientCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, MAX_LINE_BYTES),
                                new HttpExchange(probe, result, atTimeout));
            }
        });
    }

    /** Describes a failure in our own words, because the message of an exception can quote what the target sent. */
    static Result failure(Throwable failure) {
        var causes = Throwables.getCausalChain(failure);
        String output;
        if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
            output = "the TLS certificate is not trusted for this host";
        } else if (causes.stream().anyMatch(SSLException.class::isInstance)) {
            output = "TLS handshake failed";
        } else if (causes.stream().anyMatch(ConnectException.class::isInstance)) {
            output = "connection refused";
        } else if (causes.stream().anyMatch(NoRouteToHostException.class::isInstance)) {
            output = "no route to host";
        } else {
            output = "connection failed (" + causes.getLast().getClass().getSimpleName() + ")";
        }
        return Result.of(false, output);
    }

    private void connect(InetSocketAddress address, CompletableFuture<Result> result, ChannelHandler handler) {
        var connected = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .disableResolver()
                .handler(handler)
                .connect(address);
        connected.addListener(attempt -> {
            if (!attempt.isSuccess()) result.complete(failure(attempt.cause()));
        });
        result.whenComplete((any, cancelled) -> connected.channel().close());
    }

    private SslContext context(Tls tls) throws SSLException {
        var context = contexts.get(tls);
        if (context != null) return context;
        var builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
        if (tls == Tls.VERIFIED) {
            builder.endpointIdentificationAlgorithm("HTTPS")
                    .trustManager(new CaTrustManager(List.of()))
                    .sessionTimeout(CaTrustManager.CLIENT_SESSION_SECONDS);
        } else {
            builder.endpointIdentificationAlgorithm(null).trustManager(InsecureTrustManagerFactory.INSTANCE);
        }
        context = builder.build();
        contexts.put(tls, context);
        return context;
    }

    /** Precedes the codec, so that the framing of chunks counts too. */
    private static final class ResponseLimit extends ChannelInboundHandlerAdapter {
        private long bytes;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            bytes += ((ByteBuf) message).readableBytes();
            context.fireChannelRead(message);
            if (bytes > MAX_RESPONSE_BYTES) context.close();
        }
    }

    private static final class HttpExchange extends SimpleChannelInboundHandler<HttpObject> {
        private final Probe probe;
        private final CompletableFuture<Result> result;
        private final Consumer<Result> atTimeout;
        private int interimResponses;

        /** Null until the final status has arrived. */
        private @Nullable Result byStatus;

        HttpExchange(Probe probe, CompletableFuture<Result> result, Consumer<Result> atTimeout) {
            this.probe = probe;
            this.result = result;
            this.atTimeout = atTimeout;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, probe.resource());
            request.headers()
                    .set(HttpHeaderNames.HOST, probe.target().toString())
                    .set(HttpHeaderNames.USER_AGENT, "actd-health-check")
                    .set(HttpHeaderNames.ACCEPT, "*/*")
                    .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
            probe.headers().forEach(request.headers()::set);
            context.writeAndFlush(request);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
            if (part.decoderResult().isFailure()) end(Result.of(false, "invalid HTTP response"));
            else if (part instanceof HttpResponse response) onStatus(response);
            else if (part instanceof LastHttpContent && byStatus != null) result.complete(byStatus);
        }

        private void onStatus(HttpResponse response) {
            var kind = response.status().codeClass();
            if (kind == HttpStatusClass.INFORMATIONAL && ++interimResponses <= MAX_INTERIM_RESPONSES) return;
            var output = "HTTP status " + response.status().code();
            if (kind == HttpStatusClass.REDIRECTION) output += "; redirects are not followed";
            byStatus = Result.of(kind == HttpStatusClass.SUCCESS, output);
            atTimeout.accept(byStatus);
            if (HttpUtil.getContentLength(response, 0L) > MAX_RESPONSE_BYTES) result.complete(byStatus);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            end(Result.of(false, "connection closed without a response"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            end(failure(cause));
        }

        private void end(Result withoutStatus) {
            result.complete(byStatus == null ? withoutStatus : byStatus);
        }
    }
}
