package io.actd.api.http2;

import io.actd.api.metrics.Limit;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.http.impl.engine.server.ServerTerminator;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpProtocol;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.apache.pekko.http.scaladsl.Http;
import org.apache.pekko.http.scaladsl.model.HttpProtocols$;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.concurrent.duration.FiniteDuration;

/**
 * The server's side of an HTTP/2 connection. It handles the frames that concern the whole connection, and leaves the others to
 * {@link Exchanges}. While the client does not read, neither does this class. Runs in the turns of its {@link Transport}.
 */
final class Http2Connection implements Exchanges.Connection, ServerTerminator {
    // RFC 9113 §6.5.2
    private static final short HEADER_TABLE_SIZE = 1;
    private static final short ENABLE_PUSH = 2;
    private static final short MAX_CONCURRENT_STREAMS = 3;
    private static final short INITIAL_WINDOW_SIZE = 4;
    private static final short MAX_FRAME_SIZE = 5;

    /** The connection's window opens again as soon as bytes arrive, so a stalled call never holds up its neighbours. */
    private static final int WINDOW_BYTES = 16 << 20;
    /** In the life of a connection: clients send a few. */
    private static final int MOST_SETTINGS = 1000;

    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final Duration LAST_WORDS = Duration.ofSeconds(1);
    private static final Duration LONGEST_GATHERING = Duration.ofMillis(200);

    private static final HttpRequest BLANK = HttpRequest.create().withProtocol((HttpProtocol)
            HttpProtocols$.MODULE$.getForKey("HTTP/2.0").get());

    private enum Timer {
        PING,
        PING_TIMEOUT,
        STALLS,
        GATHERING,
        END
    }

    private final Http2Settings settings;
    private final Transport transport;
    private final InetSocketAddress client;
    private final Budget budget;
    private final FrameReader frames = new FrameReader();
    private final HeaderReader headers;
    private final FrameWriter writer = new FrameWriter();
    private final Exchanges exchanges;
    private final Map<Timer, Cancellable> timers = new EnumMap<>(Timer.class);
    private final Promise<Http.HttpTerminated> ended = Futures.promise();

    private int newestStream;
    private int receivedBytes;
    private int settingsFrames;
    private int idleFrames;
    private long idleFramesSince = System.nanoTime();
    private boolean heard;
    /** No new stream is taken, and the connection ends with its last stream. */
    private boolean ending;

    /** @param session null without TLS */
    Http2Connection(
            Http2Settings settings, Transport transport, InetSocketAddress client, @Nullable SSLSession session) {
        this.settings = settings;
        this.transport = transport;
        this.client = client;
        this.budget = new Budget(settings.memory());
        this.headers = new HeaderReader(budget);
        var blank = BLANK.addAttribute(AttributeKeys.remoteAddress, RemoteAddress.create(client));
        if (session != null) blank = blank.addAttribute(AttributeKeys.sslSession, SslSessionInfo.create(session));
        this.exchanges =
                new Exchanges(this, settings, writer, budget, (org.apache.pekko.http.scaladsl.model.HttpRequest) blank);
    }

    /** Comes before everything else. The next {@link #flush} sends the server's settings. */
    void onStart() {
        var own = ByteBuffer.allocate(2 * Frame.SETTING_BYTES);
        own.putShort(MAX_CONCURRENT_STREAMS).putInt(settings.maxStreams());
        own.putShort(INITIAL_WINDOW_SIZE).putInt(RequestBody.WINDOW_BYTES);
        writer.frame(Frame.SETTINGS, 0, 0, ByteString.fromArrayUnsafe(own.array()));
        writer.windowUpdate(0, WINDOW_BYTES - Exchanges.FIRST_WINDOW_BYTES);
        if (settings.pingInterval().isPositive()) schedule(Timer.PING, settings.pingInterval());
    }

    /** Takes the client's next bytes. */
    void onBytes(ByteString bytes) {
        heard = true;
        if (!isOver()) {
            try {
                frames.add(bytes);
                for (var frame = frames.next(); frame != null; frame = frames.next()) onFrame(frame);
                exchanges.dispatch();
            } catch (ConnectionError error) {
                if (error.code == ErrorCode.ENHANCE_YOUR_CALM) met(Limit.FRAMES);
                goAway(error.code, String.valueOf(error.getMessage()), LAST_WORDS);
                exchanges.closeAll();
            }
        }
        flush();
    }

    /** The transport has ended. A second call does nothing. */
    void onEnd() {
        if (!ended.trySuccess(Http.HttpConnectionTerminated$.MODULE$)) return;
        ending = true;
        timers.values().forEach(Cancellable::cancel);
        exchanges.closeAll();
        budget.freeAll();
    }

    private void onFrame(Frame frame) {
        headers.checkOrder(frame);
        switch (frame.type()) {
            case Frame.HEADERS, Frame.CONTINUATION -> onHeaders(frame);
            case Frame.DATA -> onData(frame);
            case Frame.WINDOW_UPDATE -> onWindowUpdate(frame);
            case Frame.RST_STREAM -> onReset(frame);
            case Frame.SETTINGS -> onSettings(frame);
            case Frame.PING -> onPing(frame);
            // Priorities and unknown frames mean nothing here. After GOAWAY, the client closes the connection.
            default -> countIdleFrame();
        }
    }

    private void onHeaders(Frame frame) {
        var block = headers.add(frame);
        if (block == null || block.stream() <= newestStream) countIdleFrame();
        if (block == null) return;
        // A second block of a stream has trailers. They end the request, and this server reads none of them.
        boolean last = block.endsStream() || block.stream() <= newestStream;
        if (block.stream() > newestStream) {
            newestStream = block.stream();
            if (ending) writer.reset(newestStream, ErrorCode.REFUSED_STREAM);
            else exchanges.open(newestStream, block.head());
        }
        if (last) exchanges.receive(block.stream(), ByteString.emptyByteString(), 0, true);
    }

    private int begunStream(Frame frame) {
        ConnectionError.require(frame.stream() <= newestStream, "a frame came before its stream began");
        return frame.stream();
    }

    private void onData(Frame frame) {
        var content = frame.content();
        boolean last = frame.has(Frame.END_STREAM);
        if (content.isEmpty() && !last) countIdleFrame();
        exchanges.receive(begunStream(frame), content, frame.payload().length(), last);
        receivedBytes += frame.payload().length();
        if (receivedBytes > WINDOW_BYTES / 4) {
            writer.windowUpdate(0, receivedBytes);
            receivedBytes = 0;
        }
    }

    private void onWindowUpdate(Frame frame) {
        int bytes = Frame.number(frame.payload(), 0, 4) & Integer.MAX_VALUE;
        var exchange = exchanges.find(begunStream(frame));
        if (frame.stream() == 0) {
            ConnectionError.require(bytes > 0, "a window grows by nothing");
            exchanges.widenConnection(bytes);
        } else if (exchange != null) {
            if (bytes > 0) exchange.widen(bytes);
            else exchange.reset(ErrorCode.PROTOCOL_ERROR);
        }
    }

    private void onReset(Frame frame) {
        countIdleFrame();
        var exchange = exchanges.find(begunStream(frame));
        if (exchange != null) exchange.close();
    }

    private void onSettings(Frame frame) {
        if (++settingsFrames > MOST_SETTINGS)
            throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, "too many SETTINGS frames");
        if (frame.has(Frame.ACK)) return;
        int window = -1;
        for (int at = 0; at < frame.payload().length(); at += Frame.SETTING_BYTES) {
            int value = Frame.number(frame.payload(), at + 2, 4);
            switch (Frame.number(frame.payload(), at, 2)) {
                case HEADER_TABLE_SIZE -> writer.limitTable(Integer.toUnsignedLong(value));
                case ENABLE_PUSH -> ConnectionError.require(value == 0 || value == 1, "ENABLE_PUSH is neither 0 nor 1");
                case MAX_FRAME_SIZE ->
                    ConnectionError.require(
                            value >= Frame.MAX_BYTES && value < 1 << 24, "MAX_FRAME_SIZE is out of range");
                case INITIAL_WINDOW_SIZE -> {
                    if (value < 0) throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, "the window is too large");
                    window = value;
                }
                default -> {}
            }
        }
        if (window >= 0) exchanges.setWindowOfStreams(window);
        writer.frame(Frame.SETTINGS, Frame.ACK, 0, ByteString.emptyByteString());
    }

    private void onPing(Frame frame) {
        countIdleFrame();
        if (!frame.has(Frame.ACK)) writer.frame(Frame.PING, Frame.ACK, 0, frame.payload());
    }

    private void countIdleFrame() {
        long now = System.nanoTime();
        if (now - idleFramesSince > SECOND_NANOS) {
            idleFramesSince = now;
            idleFrames = 0;
        }
        if (++idleFrames > settings.idleFramesPerSecond())
            throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, "too many frames without a request");
    }

    @Override
    public void flush() {
        if (ended.isCompleted()) return;
        exchanges.sendWaiting();
        while (transport.isWritable() && writer.length() > 0) {
            transport.write(exchanges.takeFrames());
            exchanges.sendWaiting(); // new responses must not overtake the waiting ones
        }
        if (isOver() && writer.length() == 0) transport.close();
        else if (writer.length() < Exchanges.CONGESTED_BYTES) transport.read();
    }

    private boolean isOver() {
        return ending && exchanges.isEmpty();
    }

    private void goAway(ErrorCode code, String text, Duration grace) {
        if (ending) return;
        ending = true;
        writer.goAway(newestStream, code, text);
        schedule(Timer.END, grace);
    }

    private void schedule(Timer timer, Duration delay) {
        var system = settings.materializer().system();
        timers.put(
                timer,
                system.scheduler().scheduleOnce(delay, () -> execute(() -> onTimer(timer)), system.dispatcher()));
    }

    private void onTimer(Timer timer) {
        timers.remove(timer);
        switch (timer) {
            case PING, PING_TIMEOUT -> checkAlive(timer == Timer.PING_TIMEOUT);
            case STALLS -> {
                exchanges.countStalled();
                flush();
            }
            case GATHERING -> {
                exchanges.stopGathering();
                flush();
            }
            // A socket that is closed in good order would wait for a client that does not read.
            case END -> {
                if (transport.isWritable()) transport.close();
                else transport.reset(new IOException("the client does not read"));
            }
        }
    }

    @Override
    public void watchForStalls() {
        if (!timers.containsKey(Timer.STALLS))
            schedule(Timer.STALLS, settings.patience().dividedBy(2));
    }

    @Override
    public void limitGathering() {
        if (!timers.containsKey(Timer.GATHERING)) schedule(Timer.GATHERING, LONGEST_GATHERING);
    }

    private void checkAlive(boolean pinged) {
        if (heard || exchanges.isEmpty()) {
            schedule(Timer.PING, settings.pingInterval());
        } else if (!pinged) {
            writer.frame(Frame.PING, 0, 0, ByteString.fromArrayUnsafe(new byte[8]));
            schedule(
                    Timer.PING_TIMEOUT,
                    settings.pingTimeout().isZero() ? settings.pingInterval() : settings.pingTimeout());
            flush();
        } else {
            met(Limit.IDLE);
            transport.reset(new IOException("the client does not answer a ping"));
        }
        heard = false;
    }

    /** Any thread. Lets open calls finish within the grace period, and then ends the connection. */
    @Override
    public Future<Http.HttpTerminated> terminate(FiniteDuration grace, ExecutionContext unused) {
        execute(() -> {
            goAway(ErrorCode.NO_ERROR, "", Duration.ofNanos(Math.max(0, grace.toNanos())));
            flush();
        });
        return ended.future();
    }

    @Override
    public void execute(Runnable step) {
        transport.execute(() -> {
            if (!ended.isCompleted()) step.run();
        });
    }

    @Override
    public boolean requireStage() {
        return transport.requireStage();
    }

    @Override
    public GraphStageLogic stage() {
        return transport.stage();
    }

    @Override
    public void met(Limit limit) {
        settings.limits().met(limit, client);
    }
}
