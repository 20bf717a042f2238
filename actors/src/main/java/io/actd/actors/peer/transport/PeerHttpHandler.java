package io.actd.actors.peer.transport;

import io.actd.protocol.OriginPolicy;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** Responds to the first HTTP request of a connection to the peer port, and closes the connection (spec OP-79). */
final class PeerHttpHandler extends SimpleChannelInboundHandler<HttpObject> {
    private final PeerPages pages;
    private final PeerSecret secret;
    private final Consumer<String> logRejection;
    private boolean responded;

    PeerHttpHandler(PeerPages pages, PeerSecret secret, Consumer<String> logRejection) {
        super(HttpObject.class);
        this.pages = pages;
        this.secret = secret;
        this.logRejection = logRejection;
    }

    /** Returns whether the first four bytes of a connection may begin an HTTP method. */
    static boolean isPreface(int preface) {
        int first = preface >>> 24;
        return first >= 'A' && first <= 'Z';
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
        if (responded || !context.channel().isOpen() || !(message instanceof HttpRequest request)) return;
        responded = true;
        context.channel().config().setAutoRead(false);
        int port = context.channel().localAddress() instanceof InetSocketAddress local ? local.getPort() : 0;
        var head = new OriginPolicy.Request(
                request.method().name(),
                request.headers()::get,
                request.headers().get("Host"),
                context.pipeline().get(SslHandler.class) != null,
                port);
        context.writeAndFlush(respond(request, head)).addListener(ChannelFutureListener.CLOSE);
    }

    private FullHttpResponse respond(HttpRequest request, OriginPolicy.Request head) {
        if (request.decoderResult().isFailure()) return reject(HttpResponseStatus.BAD_REQUEST, PeerPort.OTHER_PROTOCOL);
        // The secret takes the place of a peer certificate, without which etcd would not respond either.
        if (secret.isRequired()) return reject(HttpResponseStatus.FORBIDDEN, "HTTP is not served with a peer secret");
        if (OriginPolicy.NO_OTHER_ORIGINS.refusal(head) != null) {
            return reject(HttpResponseStatus.FORBIDDEN, "the request comes from a web page of another origin");
        }
        var path = new QueryStringDecoder(request.uri()).rawPath();
        boolean members = path.equals("/members");
        if (!members && !path.equals("/version")) return reject(HttpResponseStatus.NOT_FOUND, PeerPort.OTHER_PROTOCOL);
        if (!request.method().equals(HttpMethod.GET)) {
            var response = error(HttpResponseStatus.METHOD_NOT_ALLOWED);
            response.headers().set("Allow", "GET");
            return response;
        }
        var content = pages.current().orElse(null);
        if (content == null) return error(HttpResponseStatus.SERVICE_UNAVAILABLE);
        var response = response(
                HttpResponseStatus.OK, "application/json", members ? content.members() + "\n" : content.version());
        if (members) response.headers().set("X-Etcd-Cluster-Id", Long.toHexString(content.clusterId()));
        return response;
    }

    private FullHttpResponse reject(HttpResponseStatus status, String reason) {
        logRejection.accept(reason);
        return error(status);
    }

    private static FullHttpResponse error(HttpResponseStatus status) {
        return response(status, "text/plain; charset=utf-8", status.reasonPhrase() + "\n");
    }

    private static FullHttpResponse response(HttpResponseStatus status, String type, String body) {
        var bytes = body.getBytes(StandardCharsets.UTF_8);
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.wrappedBuffer(bytes));
        response.headers()
                .set("Content-Type", type)
                .setInt("Content-Length", bytes.length)
                .set("Connection", "close");
        return response;
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
        context.close();
    }
}
