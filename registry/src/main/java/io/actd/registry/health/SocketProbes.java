package io.actd.registry.health;

import com.google.common.base.Throwables;
import io.actd.registry.health.Probe.Result;
import io.actd.registry.health.Probe.Tls;
import io.netty.bootstrap.Bootstrap;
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
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.security.cert.CertificateException;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;

/**
 * TCP and HTTP probes, each on a new connection that closes with its result. They use Netty because the JDK's HTTP client
 * resolves host names itself. Confined to the event loop.
 */
final class SocketProbes {
    private static final int MAX_LINE_BYTES = 4 << 10;
    private static final int MAX_HEADER_BYTES = 16 << 10;
    private static final int MAX_INTERIM_RESPONSES = 4;

    private final EventLoop loop;
    private final Map<Tls, SslContext> contexts = new EnumMap<>(Tls.class);

    SocketProbes(EventLoop loop) {
        this.loop = loop;
    }

    /** Passes if the connection is accepted. */
    void tcp(InetSocketAddress address, CompletableFuture<Result> result) {
        connect(address, result, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext context) {
                result.complete(Result.of(true, "TCP connection accepted"));
            }
        });
    }

    /** Passes if a GET has the status 2xx. Does not wait for the body. */
    void http(Probe probe, InetSocketAddress address, CompletableFuture<Result> result) throws SSLException {
        var tls = probe.tls() == Tls.OFF ? null : context(probe.tls());
        connect(address, result, new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                var target = probe.target();
                if (tls != null)
                    channel.pipeline().addLast(tls.newHandler(channel.alloc(), target.getHost(), target.getPort()));
                channel.pipeline()
                        .addLast(
                                new HttpClientCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, MAX_LINE_BYTES),
                                new HttpExchange(probe, result));
            }
        });
    }

    /** Describes a failure in our own words, because the message of an exception can quote what the target sent. */
    static Result failure(Throwable failure) {
        var causes = Throwables.getCausalChain(failure);
        String output;
        if (causes.stream().anyMatch(CertificateException.class::isInstance))
            output = "the TLS certificate is not trusted for this host";
        else if (causes.stream().anyMatch(SSLException.class::isInstance)) output = "TLS handshake failed";
        else if (causes.stream().anyMatch(ConnectException.class::isInstance)) output = "connection refused";
        else if (causes.stream().anyMatch(NoRouteToHostException.class::isInstance)) output = "no route to host";
        else output = "connection failed (" + causes.getLast().getClass().getSimpleName() + ")";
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
        if (tls == Tls.VERIFIED) builder.endpointIdentificationAlgorithm("HTTPS");
        else builder.endpointIdentificationAlgorithm(null).trustManager(InsecureTrustManagerFactory.INSTANCE);
        context = builder.build();
        contexts.put(tls, context);
        return context;
    }

    private static final class HttpExchange extends SimpleChannelInboundHandler<HttpResponse> {
        private final Probe probe;
        private final CompletableFuture<Result> result;
        private int interimResponses;

        HttpExchange(Probe probe, CompletableFuture<Result> result) {
            this.probe = probe;
            this.result = result;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, probe.resource());
            request.headers()
                    .set(HttpHeaderNames.HOST, probe.target().toString())
                    .set(HttpHeaderNames.USER_AGENT, "actd-health-check")
                    .set(HttpHeaderNames.ACCEPT, "*/*")
                    .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
            context.writeAndFlush(request);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpResponse response) {
            var kind = response.status().codeClass();
            var output = "HTTP status " + response.status().code();
            if (response.decoderResult().isFailure()) result.complete(Result.of(false, "invalid HTTP response"));
            else if (kind == HttpStatusClass.REDIRECTION)
                result.complete(Result.of(false, output + "; redirects are not followed"));
            else if (kind != HttpStatusClass.INFORMATIONAL || ++interimResponses > MAX_INTERIM_RESPONSES)
                result.complete(Result.of(kind == HttpStatusClass.SUCCESS, output));
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            result.complete(Result.of(false, "connection closed without a response"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            result.complete(failure(cause));
        }
    }
}
