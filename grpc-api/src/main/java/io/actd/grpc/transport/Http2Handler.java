package io.actd.grpc.transport;

import static io.netty.handler.codec.http2.Http2Error.ENHANCE_YOUR_CALM;
import static io.netty.handler.codec.http2.Http2Error.PROTOCOL_ERROR;

import io.actd.requests.Limit;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionDecoder;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionEncoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2PromisedRequestVerifier;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.http.javadsl.model.HttpProtocol;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.HttpProtocols;
import org.jspecify.annotations.Nullable;

/**
 * Turns the streams of an HTTP/2 connection into {@link Http2Exchange}s. Netty parses the frames and implements flow
 * control. This class adds three things:
 *
 * <ul>
 *   <li>A request that cannot be served fails alone, and leaves the other streams of the connection open.
 *   <li>A client that floods the member with frames which carry no request loses its connection.
 *   <li>While many requests wait for memory, new streams get a small window, so that their bodies stay with the client.
 * </ul>
 */
final class Http2Handler extends Http2ConnectionHandler {
    private static final HttpProtocol HTTP_2 =
            (HttpProtocol) HttpProtocols.getForKey("HTTP/2.0").get();

    /**
     * The initial window while many requests wait for memory. It suffices for their lengths, and for small requests.
     */
    static final int NARROW_WINDOW_BYTES = 1 << 10;

    private static final int MANY_WAITING_BODIES = 32;

    /** Requests that the client has reset and the handler still works on, beyond the limit for open streams. */
    private static final int MAX_CANCELLED = 1000;

    /** Limits the ping acknowledgements that queue up while the socket is not writable. */
    private static final int MAX_UNREAD_PING_ACKS = 100;

    /** Over the lifetime of a connection. Each frame may visit all streams. */
    private static final int MAX_SETTINGS_FRAMES = 1000;

    /** How long headers without data wait for it, before the handler gets the request. */
    private static final Duration DATA_DELAY = Duration.ofMillis(10);

    /** A request with the protocol and the attributes of this connection. */
    final HttpRequest template;

    final Http2Pings pings;
    final Http2Backlog backlog;

    private final ClientConnection client;
    private final PortSettings settings;
    /** Runs at least once for each frame that has been read. */
    private final Runnable onFrame;

    private final Http2Connection.PropertyKey key = connection().newKey();

    /**
     * Incomplete requests of the current read. They are dispatched after it, because a complete request needs no
     * stream.
     */
    private final Queue<Http2Exchange> incomplete = new ArrayDeque<>();

    /** The requests on which the handler works, including those that their client has reset. */
    private int unhandled;

    /** The requests whose bodies have no memory yet. */
    private int waitingBodies;

    /** Whether the initial window is {@link #NARROW_WINDOW_BYTES}. */
    private boolean narrow;

    private boolean settingsAcknowledged;

    // The counts by which a flood is recognized.
    private int settingsFrames;
    private int unreadPingAcks;
    private int idleFrames;
    private long idleFramesSinceNanos = System.nanoTime();

    private @Nullable Http2Shutdown shutdown;

    static void addTo(ChannelPipeline pipeline, ClientConnection client) {
        // Only a large header block is counted. It cannot be skipped, because it changes the state of HPACK.
        var undecoded =
                new DecoderMemory(client.streamMemory(), DecoderMemory.FRAME_BYTES, () -> client.abort(Limit.MEMORY));
        Runnable onFrame = () -> {
            undecoded.onDecoded();
            client.onDecoded();
        };
        var connection = new DefaultHttp2Connection(true);
        var distributor = new UniformStreamByteDistributor(connection);
        distributor.minAllocationChunk(Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);
        connection.remote().flowController(new DefaultHttp2RemoteFlowController(connection, distributor));
        connection.local().flowController(new DefaultHttp2LocalFlowController(connection, 0.5f, true));
        var encoder = new DefaultHttp2ConnectionEncoder(connection, new DefaultHttp2FrameWriter());
        var reader = new Http2FrameObserver(new HeadersDecoder(), onFrame);
        var decoder = new DefaultHttp2ConnectionDecoder(
                connection,
                encoder,
                reader,
                Http2PromisedRequestVerifier.ALWAYS_VERIFY,
                true,
                /* autoAckPing= */ false,
                true);
        pipeline.addLast(undecoded, new Http2Handler(client, decoder, encoder, onFrame));
    }

    private Http2Handler(
            ClientConnection client, Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Runnable onFrame) {
        super(
                decoder,
                encoder,
                new Http2Settings()
                        .maxConcurrentStreams(client.port.settings.maxStreams)
                        .initialWindowSize(client.port.settings.initialWindowBytes));
        this.client = client;
        this.onFrame = onFrame;
        this.pings = new Http2Pings(this, client);
        this.backlog = new Http2Backlog(this, client);
        this.settings = client.port.settings;
        this.template = client.template().withProtocol(HTTP_2);
        gracefulShutdownTimeoutMillis(-1); // ClientPort.stop has the timeout
        decoder.frameListener(new Listener());
        connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                if (stream.removeProperty(key) instanceof Http2Exchange exchange) exchange.close();
            }
        });
    }

    /** Stands for a header block that is malformed or too large. */
    static final class InvalidHeaders extends DefaultHttp2Headers {
        final boolean tooLarge;

        InvalidHeaders(boolean tooLarge) {
            this.tooLarge = tooLarge;
        }
    }

    /**
     * Defers errors until the stream exists. Otherwise the DATA frame that follows the headers would belong to an
     * unknown stream, which closes the connection.
     */
    private static final class HeadersDecoder extends DefaultHttp2HeadersDecoder {
        HeadersDecoder() {
            super(true, true, RequestHead.MAX_BYTES);
        }

        @Override
        public Http2Headers decodeHeaders(int streamId, ByteBuf block) throws Http2Exception {
            try {
                return super.decodeHeaders(streamId, block);
            } catch (Http2Exception.StreamException e) {
                return new InvalidHeaders(e instanceof Http2Exception.HeaderListSizeException);
            }
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
        super.handlerAdded(context);
        var windows = decoder().flowController();
        // Refilled as bytes arrive, so a stalled request never blocks the others.
        windows.incrementWindowSize(
                connection().connectionStream(), settings.connectionWindowBytes - Http2CodecUtil.DEFAULT_WINDOW_SIZE);
        client.flushSoon();
        pings.start(context);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
        pings.onReceived();
        super.channelRead(context, message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        while (!incomplete.isEmpty()) {
            var exchange = incomplete.remove();
            if (exchange.body.unreadBytes() > 0 || exchange.isUnary()) exchange.dispatch();
            else if (exchange.isNew()) client.schedule(exchange::dispatch, DATA_DELAY);
        }
        backlog.onReadComplete(context);
        super.channelReadComplete(context);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
        pings.stop();
        super.channelInactive(context);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
        if (event == ClientPort.Event.SHUTDOWN && shutdown == null) {
            shutdown = Http2Shutdown.start(this, context, client);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
        if (Http2CodecUtil.getEmbeddedHttp2Exception(cause) == null) client.fail(cause);
        else super.exceptionCaught(context, cause);
    }

    @Override
    protected void onConnectionError(
            ChannelHandlerContext context, boolean outbound, Throwable cause, @Nullable Http2Exception error) {
        if (error == null) client.fail(cause);
        else super.onConnectionError(context, outbound, cause, error);
    }

    @Override
    protected void onStreamError(
            ChannelHandlerContext context, boolean outbound, Throwable cause, Http2Exception.StreamException error) {
        // A write fails like this when its stream was reset, which needs no further reset.
        if (outbound && error.error() == Http2Error.STREAM_CLOSED) return;
        super.onStreamError(context, outbound, cause, error);
        if (!outbound) onFrame.run();
        // A reset that the client provokes counts like one that it sends (CVE-2025-8671).
        // DATA that was on its way to a closed stream does not count.
        if (!outbound && error.error() != Http2Error.STREAM_CLOSED && isFlood()) onError(context, false, flood());
    }

    boolean hasTooManyStreams() {
        return Math.max(connection().numActiveStreams() - 1, unhandled - MAX_CANCELLED) >= settings.maxStreams;
    }

    void dispatchAfterRead(Http2Exchange exchange) {
        incomplete.add(exchange);
    }

    void addUnhandled(int change) {
        unhandled += change;
    }

    void addWaitingBodies(ChannelHandlerContext context, int change) {
        waitingBodies += change;
        updateInitialWindow(context);
    }

    /**
     * Narrows the initial window of streams while many bodies wait or memory is scarce, and restores it afterwards.
     * Sends one change at a time, because Netty remembers each until the client acknowledges it.
     */
    private void updateInitialWindow(ChannelHandlerContext context) {
        boolean wanted =
                waitingBodies > 0 && (narrow || waitingBodies >= MANY_WAITING_BODIES || client.port.isMemoryScarce());
        if (wanted == narrow || !settingsAcknowledged || !context.channel().isActive()) return;
        narrow = wanted;
        settingsAcknowledged = false;
        var changed = new Http2Settings().initialWindowSize(narrow ? NARROW_WINDOW_BYTES : settings.initialWindowBytes);
        encoder().writeSettings(context, changed, context.newPromise());
        client.flushSoon();
    }

    /** Counts a frame that carries no request. */
    private boolean isFlood() {
        onFrame.run();
        long now = System.nanoTime();
        if (now - idleFramesSinceNanos > TimeUnit.SECONDS.toNanos(1)) {
            idleFramesSinceNanos = now;
            idleFrames = 0;
        }
        return ++idleFrames > settings.idleFramesPerSecond;
    }

    private Http2Exception flood() {
        client.reportExceeded(Limit.FRAMES);
        return Http2Exception.connectionError(ENHANCE_YOUR_CALM, "too many frames without a request");
    }

    private final class Listener extends Http2FrameAdapter {
        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int id,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean last) {
            var stream = connection().stream(id);
            if (stream.getProperty(key) instanceof Http2Exchange open) {
                // Trailers, which no handler reads.
                if (!last || headers instanceof InvalidHeaders || headers.method() != null) open.reset(PROTOCOL_ERROR);
                else open.receive(Unpooled.EMPTY_BUFFER, true);
                return;
            }
            var exchange = new Http2Exchange(client, Http2Handler.this, context, stream);
            stream.setProperty(key, exchange);
            if (!exchange.open(headers)) return;
            if (last) exchange.receive(Unpooled.EMPTY_BUFFER, true);
            else incomplete.add(exchange);
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
                throws Http2Exception {
            if (!data.isReadable() && !last) {
                onIdleFrame();
            } else if (connection().stream(id).getProperty(key) instanceof Http2Exchange exchange) {
                exchange.receive(data, last);
            }
            return padding;
        }

        @Override
        public void onSettingsRead(ChannelHandlerContext context, Http2Settings received) throws Http2Exception {
            onFrame.run();
            if (++settingsFrames > MAX_SETTINGS_FRAMES) throw flood();
        }

        /**
         * Records that the client has the settings, and lifts Netty's own limit on streams. Netty would reject a stream
         * without creating it, with the effect that {@link HeadersDecoder} describes.
         */
        @Override
        public void onSettingsAckRead(ChannelHandlerContext context) throws Http2Exception {
            connection().remote().maxActiveStreams(Integer.MAX_VALUE);
            settingsAcknowledged = true;
            updateInitialWindow(context);
            onIdleFrame();
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext context, int id, long code) throws Http2Exception {
            if (connection().stream(id).getProperty(key) instanceof Http2Exchange open && open.hasWaited()) return;
            onIdleFrame();
        }

        @Override
        public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
            unreadPingAcks = context.channel().isWritable() ? 0 : unreadPingAcks + 1;
            if (unreadPingAcks > MAX_UNREAD_PING_ACKS) throw flood();
            onIdleFrame();
            pings.onPing(context, data);
        }

        @Override
        public void onPingAckRead(ChannelHandlerContext context, long data) throws Http2Exception {
            if (shutdown != null) shutdown.onPingAck(data);
            backlog.onPingAck(data);
            onIdleFrame();
        }

        @Override
        public void onPriorityRead(
                ChannelHandlerContext context, int id, int dependency, short weight, boolean exclusive)
                throws Http2Exception {
            onIdleFrame();
        }

        @Override
        public void onUnknownFrame(ChannelHandlerContext context, byte type, int id, Http2Flags flags, ByteBuf data) {
            if (isFlood()) onError(context, false, flood());
        }

        private void onIdleFrame() throws Http2Exception {
            if (isFlood()) throw flood();
        }
    }
}
