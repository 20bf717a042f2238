package io.actd.grpc.transport;

import static io.netty.handler.codec.http2.Http2Error.INTERNAL_ERROR;
import static io.netty.handler.codec.http2.Http2Error.NO_ERROR;
import static io.netty.handler.codec.http2.Http2Error.PROTOCOL_ERROR;
import static io.netty.handler.codec.http2.Http2Error.REFUSED_STREAM;

import com.google.common.collect.Iterables;
import io.actd.grpc.rpc.FrameValidator;
import io.actd.grpc.rpc.GrpcResponses;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import scala.Tuple2;

/** The request and the response on one stream of an HTTP/2 connection. */
final class Http2Exchange extends Exchange {
    /** The response headers of a gRPC call that has not failed immediately. */
    private static final Http2Headers GRPC_HEADERS = ReadOnlyHttp2Headers.serverHeaders(
            false,
            HttpResponseStatus.OK.codeAsText(),
            HttpHeaderNames.CONTENT_TYPE,
            AsciiString.cached("application/grpc"));

    private static final Tuple2<String, String> STATUS_OK = new Tuple2<>("grpc-status", "0");

    /** HPACK finds these strings in its table without hashing them again. */
    private static final Http2Headers GRPC_OK =
            ReadOnlyHttp2Headers.trailers(false, AsciiString.cached("grpc-status"), AsciiString.cached("0"));

    /** An overloaded member rejects most calls. Their few statuses differ only in a rounded retry hint. */
    private static final Map<GrpcStatus, Http2Headers> REJECTIONS = new ConcurrentHashMap<>();

    /** How far a client may send ahead of the handler's reading, beyond the initial window. */
    private static final int STREAM_WINDOW_BYTES = 192 << 10;

    private static final long MIN_WAIT_NANOS = Duration.ofMillis(100).toNanos();

    private final long openedNanos = System.nanoTime();
    private final Http2Handler handler;
    private final ChannelHandlerContext context;
    private final Http2Stream stream;

    /** What the client may still send before it needs more than the narrowest initial window. Never negative. */
    private int bytesBeforeWidening = Http2Handler.NARROW_WINDOW_BYTES / 2;

    private boolean wideningDeferred;

    Http2Exchange(
            ClientConnection connection, Http2Handler handler, ChannelHandlerContext context, Http2Stream stream) {
        super(connection);
        this.handler = handler;
        this.context = context;
        this.stream = stream;
    }

    /** Checks the headers of a new stream, and begins its admission. Returns false if the stream was reset. */
    boolean open(Http2Headers headers) {
        if (handler.hasTooManyStreams()) {
            connection.reportExceeded(Limit.CALLS);
            reset(REFUSED_STREAM);
        } else if (headers instanceof Http2Handler.InvalidHeaders invalid && invalid.tooLarge) {
            reject(RequestHead.tooLarge());
        } else if (headers.method() == null
                || headers.scheme() == null
                || headers.path() == null
                || headers.status() != null) {
            connection.reportExceeded(Limit.METADATA);
            reset(PROTOCOL_ERROR);
        } else {
            open(new RequestHead(
                    headers.method().toString(),
                    headers.path().toString(),
                    headers.authority(),
                    headers.get(HttpHeaderNames.CONTENT_TYPE),
                    connection.port.grpcHandler != null,
                    headers));
        }
        return !isClosed();
    }

    /**
     * Returns whether the stream is old enough that its client may have given up on it. Thousands of calls can reach
     * their deadline at once, and their resets are no attack.
     */
    boolean hasWaited() {
        return System.nanoTime() - openedNanos >= MIN_WAIT_NANOS;
    }

    void receive(ByteBuf data, boolean last) {
        bytesBeforeWidening = Math.max(0, bytesBeforeWidening - data.readableBytes());
        if (wideningDeferred && !last) allow(0);
        boolean first = isNew() && body.receivedBytes() < FrameValidator.PREFIX_BYTES;
        if (first && isUnaryGrpc()) body.expectMessage(data);
        if (!body.add(data, last)) {
            failForMemory();
        } else if (last || body.isTooLong()) {
            dispatch();
        } else if (first) {
            handler.dispatchAfterRead(this);
        }
    }

    @Override
    HttpRequest template() {
        return handler.template;
    }

    @Override
    long unreadNanos() {
        return handler.backlog.waitedNanos();
    }

    @Override
    void addUnhandled(int change) {
        handler.addUnhandled(change);
    }

    @Override
    void addWaitingBodies(int change) {
        handler.addWaitingBodies(context, change);
    }

    /**
     * Enlarges the stream's flow-control window by more than {@code bytes}. A surplus of at least the initial window
     * makes Netty send the update now, and keeps the stream open if that window shrinks. A stream that has sent little
     * needs no update yet, and most watch streams never do.
     */
    @Override
    void allow(int bytes) {
        wideningDeferred = bytes == 0 && bytesBeforeWidening > 0;
        if (wideningDeferred) return;
        try {
            handler.decoder()
                    .flowController()
                    .incrementWindowSize(
                            stream, bytes + Math.max(STREAM_WINDOW_BYTES, connection.port.settings.initialWindowBytes));
            connection.flushSoon();
        } catch (Http2Exception e) {
            handler.onError(context, true, e);
        }
    }

    @Override
    ChannelFuture writeHeaders(HttpResponse response, boolean last) {
        if (!last && GrpcResponses.isGrpc(response) && !Iterables.any(response.getHeaders(), Exchange::isSent)) {
            return handler.encoder().writeHeaders(context, stream.id(), GRPC_HEADERS, 0, false, context.newPromise());
        }
        return handler.encoder().writeHeaders(context, stream.id(), headers(response), 0, last, context.newPromise());
    }

    private static Http2Headers headers(HttpResponse response) {
        var headers = new DefaultHttp2Headers(false)
                .status(AsciiString.of(Integer.toString(response.status().intValue())));
        forEachHeader(
                response,
                (name, value) -> headers.add(AsciiString.of(name.toLowerCase(Locale.ROOT)), AsciiString.of(value)));
        return headers;
    }

    @Override
    void respondWithStatus(GrpcStatus status) {
        if (isClosed()) return;
        var headers = REJECTIONS.computeIfAbsent(status, absent -> headers(GrpcResponses.failed(status)));
        sender.finish(handler.encoder().writeHeaders(context, stream.id(), headers, 0, true, context.newPromise()));
    }

    @Override
    ChannelFuture writeData(ByteBuf bytes, long remainingBytes) {
        handler.pings.acknowledge(context);
        return handler.encoder().writeData(context, stream.id(), bytes, 0, false, context.newPromise());
    }

    @Override
    ChannelFuture writeEnd(List<Tuple2<String, String>> trailers) {
        if (trailers.isEmpty()) {
            return handler.encoder()
                    .writeData(context, stream.id(), Unpooled.EMPTY_BUFFER, 0, true, context.newPromise());
        }
        if (trailers.size() == 1 && trailers.getFirst().equals(STATUS_OK)) {
            return handler.encoder().writeHeaders(context, stream.id(), GRPC_OK, 0, true, context.newPromise());
        }
        var headers = new DefaultHttp2Headers(false, 2);
        for (var trailer : trailers) headers.add(trailer._1(), truncated(trailer._2()));
        return handler.encoder().writeHeaders(context, stream.id(), headers, 0, true, context.newPromise());
    }

    @Override
    void onConsumed(int bytes) {
        if (isClosed() || body.isComplete()) return;
        try {
            if (handler.decoder().flowController().consumeBytes(stream, bytes)) connection.flushSoon();
        } catch (Http2Exception e) {
            handler.onError(context, true, e);
        }
    }

    /**
     * Resets a stream whose response is complete while the client still sends a body that nobody reads. Netty closes a
     * stream that both sides have ended. NO_ERROR asks the client to stop sending (RFC 9113 §8.1).
     */
    @Override
    void closeIfDone() {
        if (sender.isComplete() && body.isDiscarding() && !body.isComplete()) reset(NO_ERROR);
    }

    /** Resets the stream with INTERNAL_ERROR, which leaves open whether the request was executed. */
    @Override
    void reset() {
        reset(INTERNAL_ERROR);
    }

    @Override
    void refuse() {
        reset(REFUSED_STREAM);
    }

    void reset(Http2Error error) {
        if (isClosed()) return;
        close();
        handler.resetStream(context, stream.id(), error.code(), context.newPromise());
        connection.flushSoon();
    }
}
