package io.actd.api.http2;

import io.actd.api.call.Pending;
import io.actd.api.call.WaitingAnswer;
import io.actd.api.metrics.Limit;
import io.actd.api.rpc.Answers;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.http.scaladsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The open streams of one connection. Gives their requests to the handler, and shares the connection among their responses. Runs
 * in the connection's turns; only the handler's answers come on other threads.
 */
final class Exchanges {
    /** Every window begins with this size (RFC 9113 §6.9.2). */
    static final int FIRST_WINDOW_BYTES = 65_535;
    /** No more data is written while this many bytes wait for the socket. */
    static final int GATHERED_BYTES = 64 << 10;

    /** Nothing is read while this many bytes wait for the socket. */
    static final int CONGESTED_BYTES = 2 * GATHERED_BYTES;
    /** Calls that the client has reset and the handler has not answered yet, beyond the limit for open calls. */
    private static final int MOST_ABANDONED = 1000;

    /** What the streams need of their connection. */
    interface Connection {
        /** Any thread. Runs the step in a later turn, unless the connection has ended. */
        void execute(Runnable step);

        /** As {@link Transport#requireStage}. */
        boolean requireStage();

        GraphStageLogic stage();

        /** Sends what can be sent. */
        void flush();

        /** Has {@link #countStalled} called in a while. */
        void watchForStalls();

        /** Has {@link #stopGathering} called in a moment. */
        void limitGathering();

        void met(Limit limit);
    }

    private record Answer(Exchange to, HttpResponse response) {}

    private final Connection connection;
    private final Http2Settings settings;
    private final FrameWriter writer;
    private final Budget budget;
    private final HttpRequest blank;

    private final Map<Integer, Exchange> open = new HashMap<>();
    /** Requests that the handler has not seen yet. */
    private final Queue<Exchange> arrived = new ArrayDeque<>();
    /** Requests that the handler will see once their first message is whole. So a long unary request needs no stream. */
    private final SequencedSet<Exchange> gathering = new LinkedHashSet<>();
    /** Responses with data that wait for the socket or for the connection's window. */
    private final SequencedSet<Exchange> waiting = new LinkedHashSet<>();

    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean answersAnnounced = new AtomicBoolean();
    /** Set when the connection has ended, to cancel the responses that come later. */
    private volatile boolean ended;

    /** Requests that the handler still works on. The client may have reset their streams. */
    private int unanswered;
    /** Memory taken for frames beyond {@link #CONGESTED_BYTES}. */
    private int congestedBytes;

    private long window = FIRST_WINDOW_BYTES;
    private int windowOfNewStreams = FIRST_WINDOW_BYTES;

    /** @param blank as in {@link RequestHead#request} */
    Exchanges(Connection connection, Http2Settings settings, FrameWriter writer, Budget budget, HttpRequest blank) {
        this.connection = connection;
        this.settings = settings;
        this.writer = writer;
        this.budget = budget;
        this.blank = blank;
    }

    // ---- for the connection

    boolean isEmpty() {
        return open.isEmpty();
    }

    /** Null if the stream is closed. */
    @Nullable
    Exchange find(int stream) {
        return open.get(stream);
    }

    void open(int stream, RequestHead head) {
        boolean full = Math.max(open.size(), unanswered - MOST_ABANDONED) >= settings.maxStreams();
        if (full) connection.met(Limit.CALLS);
        if (full || !tryTake(head.bytes())) writer.reset(stream, ErrorCode.REFUSED_STREAM);
        else open.put(stream, new Exchange(stream, this, head, windowOfNewStreams));
    }

    /** As {@link Exchange#receive}. Data of a closed stream is dropped: the client may not know yet that it is closed. */
    void receive(int stream, ByteString bytes, int windowBytes, boolean last) {
        var exchange = open.get(stream);
        if (exchange == null) return;
        boolean first = exchange.receive(bytes, windowBytes, last);
        if (exchange.isClosed()) return;
        if (first && exchange.awaitsRestOfMessage() && hasMemoryToGather()) gathering.add(exchange);
        else if (first || (!gathering.isEmpty() && !exchange.awaitsRestOfMessage() && gathering.remove(exchange)))
            arrived.add(exchange);
    }

    /** A stream refuses a request with a better error than a connection without memory can. */
    private boolean hasMemoryToGather() {
        return settings.memory().heldBytes() < settings.memory().limitBytes() / 32;
    }

    /** Gives the handler the requests that are still incomplete, so that its limits apply to them. */
    void stopGathering() {
        arrived.addAll(gathering);
        gathering.clear();
        dispatch();
    }

    /** Called after all frames of one read from the socket. By then, nearly every unary request is complete. */
    void dispatch() {
        sendWaiting(); // before new responses use up the window
        if (!gathering.isEmpty()) connection.limitGathering();
        while (!arrived.isEmpty()) {
            if (!arrived.element().isRequestComplete() && !connection.requireStage()) {
                connection.execute(() -> {
                    dispatch();
                    connection.flush();
                });
                return;
            }
            var exchange = arrived.remove();
            if (!exchange.isClosed()) dispatch(exchange);
        }
    }

    private void dispatch(Exchange exchange) {
        try {
            var response = settings.handler().apply(exchange.request(blank)).toCompletableFuture();
            if (response.isDone() && canSend((HttpResponse) response.join()))
                exchange.respond((HttpResponse) response.join());
            else awaitAnswer(exchange, response);
        } catch (RefusedHead refused) {
            connection.met(Limit.METADATA);
            exchange.respond((HttpResponse) Answers.failed(refused.status).withStatus(refused.httpStatus));
        }
    }

    /** If not, a later turn can. */
    private boolean canSend(HttpResponse response) {
        return response.entity().isStrict() || connection.requireStage();
    }

    private void awaitAnswer(Exchange exchange, CompletionStage<?> response) {
        unanswered++;
        if (response instanceof Pending<?> pending) exchange.await(pending);
        response.thenAccept(later -> answered(new Answer(exchange, (HttpResponse) later)));
    }

    /** Any thread. The connection gets one step for all answers that come before its next turn. */
    private void answered(Answer answer) {
        answers.add(answer);
        if (ended) cancelAnswers();
        else announceAnswers();
    }

    private void announceAnswers() {
        if (!answersAnnounced.getAndSet(true)) connection.execute(this::takeAnswers);
    }

    private void takeAnswers() {
        answersAnnounced.set(false);
        for (var answer = answers.peek(); answer != null && !ended; answer = answers.peek()) {
            if (!canSend(answer.response)) {
                announceAnswers();
                break;
            }
            answers.remove();
            unanswered--;
            answer.to.respond(answer.response);
        }
        connection.flush();
    }

    void widenConnection(int bytes) {
        window += bytes;
        if (window > Integer.MAX_VALUE)
            throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, "the window is too large");
    }

    void setWindowOfStreams(int bytes) {
        int change = bytes - windowOfNewStreams;
        windowOfNewStreams = bytes;
        for (var exchange : List.copyOf(open.values())) exchange.widen(change);
    }

    /** Lets waiting responses write while there is room. */
    void sendWaiting() {
        while (!waiting.isEmpty() && hasRoom()) waiting.removeFirst().send();
    }

    /** Removes and returns all frames for the client. */
    ByteString takeFrames() {
        free(congestedBytes);
        congestedBytes = 0;
        return writer.take();
    }

    void countStalled() {
        List.copyOf(open.values()).forEach(Exchange::countIfStalled);
    }

    private boolean hasRoom() {
        return window > 0 && writer.length() < GATHERED_BYTES;
    }

    void closeAll() {
        ended = true;
        List.copyOf(open.values()).forEach(Exchange::close);
        cancelAnswers();
    }

    private void cancelAnswers() {
        for (var answer = answers.poll(); answer != null; answer = answers.poll()) cancel(answer.response);
    }

    // ---- for the streams

    /** Tells the source of a body that nobody will read it. */
    void cancel(HttpResponse response) {
        response.getAttribute(WaitingAnswer.RELEASE).ifPresent(Runnable::run);
        var materializer = settings.materializer();
        if (response.entity().isStrict() || materializer.isShutdown()) return;
        response.entity().getDataBytes().runWith(Sink.cancelled(), materializer);
    }

    /** How many of the wanted bytes may be written now, in one frame. The caller must write them. */
    int claim(int wanted) {
        int bytes = hasRoom() ? (int) Math.min(Math.min(wanted, Frame.MAX_BYTES), window) : 0;
        window -= bytes;
        return bytes;
    }

    /** Header fields wait for no window, so they take memory if the client does not read. */
    boolean hasMemoryForHeaders() {
        int uncounted = writer.length() - CONGESTED_BYTES - congestedBytes;
        if (uncounted <= 0) return true;
        if (!tryTake(uncounted)) return false;
        congestedBytes += uncounted;
        return true;
    }

    void watchForStalls() {
        connection.watchForStalls();
    }

    void awaitTurn(Exchange exchange) {
        waiting.add(exchange);
    }

    void remove(Exchange exchange) {
        open.remove(exchange.id());
        if (!waiting.isEmpty()) waiting.remove(exchange);
        if (!gathering.isEmpty()) gathering.remove(exchange);
    }

    boolean tryTake(long bytes) {
        if (budget.tryTake(bytes)) return true;
        connection.met(Limit.MEMORY);
        return false;
    }

    void free(long bytes) {
        budget.free(bytes);
    }

    FrameWriter writer() {
        return writer;
    }

    GraphStageLogic stage() {
        return connection.stage();
    }

    /** Runs streams in the actor of the connection's stage. */
    Materializer materializer() {
        return stage().subFusingMaterializer();
    }

    /** Waits for the connection's next turn, so that the parts of many streamed responses need one write. */
    void flush() {
        if (writer.length() >= GATHERED_BYTES) connection.flush();
        else if (!answersAnnounced.getAndSet(true))
            materializer().executionContext().execute(() -> connection.execute(this::takeAnswers));
    }
}
