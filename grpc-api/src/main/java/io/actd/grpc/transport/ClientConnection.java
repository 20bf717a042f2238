package io.actd.grpc.transport;

import io.actd.actors.dispatch.EventLoop;
import io.actd.grpc.call.Exchanges;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.TlsErrors;
import io.actd.requests.Caller;
import io.actd.requests.ClientType;
import io.actd.requests.Limit;
import io.actd.requests.memory.ClientMemory;
import io.actd.requests.scheduler.Client;
import io.actd.statemachine.operation.Operation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all protocols share about one connection: its memory, when it reads, and when it flushes. Sits below TLS. */
final class ClientConnection extends ChannelDuplexHandler {
    private static final Logger log = LoggerFactory.getLogger(ClientConnection.class);

    /**
     * Nothing is read while more than this waits for the socket. Flow control does not cover headers, pings and resets.
     */
    private static final long MAX_UNSENT_BYTES = 256 << 10;

    /**
     * After this many frames, the event loop serves its other connections. Otherwise one turn could read thousands of
     * requests, and delay the keep-alives of other clients until their leases expire.
     */
    private static final int FRAMES_PER_TURN = 64;

    /** A turn also ends after this time, because large frames or a lack of CPU time make it long. */
    private static final long TURN_NANOS = Duration.ofMillis(2).toNanos();

    /** Nothing is read while this many requests wait for their turn on the event loop. */
    private static final int MAX_AWAITING_TURN = 256;

    /**
     * Reading resumes if no request has got memory for this long, because that may depend on a frame which is still
     * unread.
     */
    private static final Duration MAX_STALL = Duration.ofSeconds(2);

    /**
     * With a keep-alive stream, reading resumes after this long in any case, because its next message is behind the
     * unread requests. Those that then find no memory are rejected.
     */
    private static final Duration MAX_KEEP_ALIVE_STALL = Duration.ofMillis(500);

    /**
     * How long a rejection marks a connection as overloaded. Further ones do not extend that, because the mark itself
     * causes them.
     */
    private static final Duration OVERLOAD_DURATION = Duration.ofSeconds(3);

    /**
     * A Go client whose calls are refused connects again this often, because a load balancer may have another member.
     */
    private static final Duration MAX_REFUSED_AGE = Duration.ofSeconds(10);

    private static final int MAX_CACHED_TOKEN_CHARS = 2048;

    /** The client that sends requests with this token, and its view of the memory. */
    record Sender(@Nullable String token, boolean privileged, Client client, ClientMemory memory) {}

    final LoopQueues queues;
    final ClientPort port;
    final Channel channel;
    /** The client as its IP address identifies it. */
    final Client host;

    /** For bytes that belong to no request. They are charged to the address. */
    final MemoryBudgets.Share memory;

    private final SocketAddress client;

    /** Null on a Unix socket. */
    private final @Nullable InetSocketAddress address;

    final EventLoop eventLoop;

    /** The memory of the admitted requests whose bodies are still arriving. */
    long uploadBytes;

    /** The number of open streams that renew leases. */
    int keepAliveStreams;

    private final ClientMemory addressMemory;

    /** That of the last request. Most connections have only one. */
    private @Nullable Sender sender;

    private int awaitingTurn;
    private int awaitingMemory;
    private long dequeued;
    private boolean pausedForMemory;
    private boolean stalled;
    private boolean stallCheckScheduled;

    private HttpRequest template;
    private @Nullable SSLSession tls;
    private long overloadedUntilNanos = System.nanoTime();
    private long rejectedTimeoutNanos;
    private boolean inTurn;
    private long turnStartNanos;
    private int framesInTurn;
    private boolean lastReadWasFull;
    private boolean paused;
    private boolean flushScheduled;
    private final long openedNanos = System.nanoTime();
    private boolean moving;

    ClientConnection(ClientPort port, Channel channel) {
        this.port = port;
        this.channel = channel;
        this.address = channel.remoteAddress() instanceof InetSocketAddress remote ? remote : null;
        this.host = Client.at(address);
        this.client = address != null ? address : port.endpoint.address();
        this.eventLoop = new EventLoop(channel.eventLoop(), channel.eventLoop()::inEventLoop);
        this.queues = port.queues(channel.eventLoop());
        var all = port.memory.forConnection().forClient(host, false);
        this.addressMemory = all;
        this.memory = all.of(MemoryBudgets.Budget.CONNECTIONS);
        this.template = HttpRequest.create().addAttribute(Exchanges.ORIGIN, new Caller.Origin(address, all, null));
    }

    /** Like {@link #memory}, for a buffer whose loss would end an open stream. */
    MemoryBudgets.Share streamMemory() {
        return addressMemory.forStream(MemoryBudgets.Budget.CONNECTIONS);
    }

    /** Returns the origin of one request. */
    Caller.Origin origin(Sender of, Caller.Lifetime lifetime) {
        return new Caller.Origin(address, of.memory, lifetime, eventLoop);
    }

    /** Returns a request with the attributes of this connection. Unlike headers, a client cannot forge them. */
    HttpRequest template() {
        return template;
    }

    /** Returns the TLS session; null without TLS. */
    @Nullable
    SSLSession tls() {
        return tls;
    }

    static Client addressOf(Channel channel) {
        return Client.at(channel.remoteAddress() instanceof InetSocketAddress remote ? remote : null);
    }

    Sender sender(@Nullable String token, Operation.Priority priority) {
        var last = sender;
        boolean privileged = priority.isPrivileged();
        if (last != null && last.privileged == privileged && Objects.equals(last.token, token)) return last;
        var who = port.classifier.client(Exchanges.origin(template), tls, token);
        var found = new Sender(token, privileged, who, addressMemory.forClient(who, privileged));
        // An unknown token may be of any length, and may become valid.
        if (token == null || (who.kind() == Client.Kind.USER && token.length() <= MAX_CACHED_TOKEN_CHARS)) {
            sender = found;
        }
        return found;
    }

    /** Asks a gRPC client whose call is refused to leave this connection, if that helps it to reach another member. */
    void moveClient(ClientType type) {
        boolean old = System.nanoTime() - openedNanos > MAX_REFUSED_AGE.toNanos();
        if (moving || !(type == ClientType.GRPC_JAVA || (type == ClientType.ETCD_GO && old))) return;
        moving = true;
        if (type == ClientType.GRPC_JAVA) port.endpoint.gate().rejectReconnection(host);
        ClientPort.askToReconnect(channel);
    }

    void addAwaitingTurn(int change) {
        awaitingTurn += change;
        updateReading();
    }

    /**
     * Changes the number of complete requests that wait for memory, and stops reading if further ones could soon not be
     * queued. Unsent responses need the client's WINDOW_UPDATE frames, so a connection that has any reads on.
     */
    void addAwaitingMemory(int change, Sender of) {
        awaitingMemory += change;
        if (change < 0) dequeued++;
        if (awaitingMemory == 0) stalled = false;
        pausedForMemory = awaitingMemory > 0
                && !stalled
                && port.isMemoryScarce()
                && !of.memory.of(MemoryBudgets.Budget.CONNECTIONS).isNearlyUnused()
                && of.memory.of(MemoryBudgets.Budget.REPLIES).usedBytes() == 0;
        updateReading();
        if (!pausedForMemory || stallCheckScheduled || !channel.isOpen()) return;
        stallCheckScheduled = true;
        long before = dequeued;
        schedule(
                () -> {
                    stallCheckScheduled = false;
                    stalled = dequeued == before || keepAliveStreams > 0;
                    addAwaitingMemory(0, of);
                },
                keepAliveStreams > 0 ? MAX_KEEP_ALIVE_STALL : MAX_STALL);
    }

    void onHandshake(SSLSession session) {
        port.certificateUser.assignTo(session);
        tls = session;
        template = template.addAttribute(AttributeKeys.sslSession, SslSessionInfo.create(session));
    }

    void onHandshakeFailure(Throwable cause) {
        if (!port.handshakeWarnings.tryAcquire()) return;
        log.atWarn()
                .addKeyValue("remote-addr", client)
                .addKeyValue("error", TlsErrors.reason(cause))
                .log("rejected connection on client endpoint");
    }

    /** Counts a frame or a message towards the connection's turn on the event loop. */
    void onDecoded() {
        framesInTurn++;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        lastReadWasFull = !((ByteBuf) message).isWritable();
        if (!inTurn) turnStartNanos = System.nanoTime();
        inTurn = true;
        context.fireChannelRead(message);
        if (framesInTurn < FRAMES_PER_TURN && System.nanoTime() - turnStartNanos < TURN_NANOS) updateReading();
        else channel.config().setAutoRead(false); // until the turn is complete
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        inTurn = false;
        framesInTurn = 0;
        updateReading();
        context.fireChannelReadComplete();
    }

    /** Passes on a request for input only while auto-read is on. Decoders make such requests even while it is off. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (channel.config().isAutoRead()) context.read();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        updateReading();
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof IdleStateEvent) abort(Limit.IDLE);
        else context.fireUserEventTriggered(event);
    }

    /**
     * Acquires memory for an optimization, which gets at most a quarter of the limit for all connections. Thread-safe.
     */
    boolean tryAcquireSpare(MemoryBudgets.Share share, int bytes) {
        var all = port.connectionMemory;
        return all.usedBytes() + bytes <= all.limitBytes() / 4 && share.tryAcquire(bytes);
    }

    /** Pauses or resumes reading from the socket, as backpressure for protocols without flow control. */
    void pauseReading(boolean pause) {
        paused = pause;
        updateReading();
    }

    /** Records that a request with this timeout was rejected because it had to wait too long. */
    void onOverload(long timeoutNanos) {
        if (isOverloaded(timeoutNanos)) return;
        overloadedUntilNanos = System.nanoTime() + OVERLOAD_DURATION.toNanos();
        rejectedTimeoutNanos = timeoutNanos;
    }

    /** Returns whether a request was rejected recently although it had about this much time. */
    boolean isOverloaded(long timeoutNanos) {
        return timeoutNanos / 2 <= rejectedTimeoutNanos && overloadedUntilNanos - System.nanoTime() > 0;
    }

    /** Returns whether the member leaves the client's bytes in the socket for now. */
    boolean isPaused() {
        return !channel.config().isAutoRead();
    }

    /** Returns whether reading is paused because the member is busy with the client's earlier requests. */
    boolean isThrottled() {
        return pausedForMemory || awaitingTurn >= MAX_AWAITING_TURN;
    }

    /** Returns whether bytes may be waiting in the socket, because the last read was full or reading is paused. */
    boolean mayHaveUnreadBytes() {
        return lastReadWasFull || isPaused();
    }

    private void updateReading() {
        channel.config().setAutoRead(!paused && !isThrottled() && channel.bytesBeforeWritable() < MAX_UNSENT_BYTES);
    }

    /** Flushes after the tasks that are already queued, so a batch of responses needs one system call. */
    void flushSoon() {
        if (flushScheduled) return;
        flushScheduled = true;
        execute(() -> {
            flushScheduled = false;
            channel.flush();
        });
    }

    /** Runs the task on the event loop; any thread may call this. False if the port has closed. */
    boolean execute(Runnable task) {
        return eventLoop.offer(task);
    }

    Future<?> schedule(Runnable task, Duration delay) {
        return channel.eventLoop().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    void reportExceeded(Limit limit) {
        port.limits.onExceeded(limit, client);
    }

    void abort(Limit limit) {
        reportExceeded(limit);
        abort();
    }

    /** Closes the socket without waiting for unsent bytes. */
    void abort() {
        abort(channel);
    }

    static void abort(Channel channel) {
        var first = channel.pipeline().firstContext();
        if (first != null) first.close();
    }

    /** Closes the connection. Failures that a client can cause are not logged. */
    void fail(Throwable cause) {
        if (!(cause instanceof IOException || cause instanceof DecoderException)) {
            log.atWarn().addKeyValue("remote-addr", client).setCause(cause).log("closing a client connection");
        }
        abort();
    }
}
