package io.actd.grpc.transport;

import com.google.common.util.concurrent.RateLimiter;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.transport.EventLoops;
import io.actd.grpc.auth.CertificateUser;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.rpc.GrpcHandler;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.Limit;
import io.actd.requests.LimitReporter;
import io.actd.requests.memory.ClientMemory;
import io.actd.requests.scheduler.FairPool;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;
import org.jspecify.annotations.Nullable;

/** A listening socket with its connections and threads. It closes with the actor system at the latest. Thread-safe. */
public final class ClientPort {
    /** Event loops and TLS handshakes each get half of the CPUs, so neither can take them all from Raft. */
    private static final int THREADS = Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 8);

    private static final DispatcherSelector TLS_DISPATCHER = DispatcherSelector.fromConfig("actd.tls-dispatcher");

    /** Small, because {@link ClientConnection} can end a connection's turn only between two reads. */
    private static final int READ_BYTES = 16 << 10;

    private static final int READS_PER_TURN = 64;

    /** Setting up a connection takes as long as many requests. */
    private static final int ACCEPTS_PER_TURN = 4;

    /** How long a connection without requests stays open during a shutdown, for bytes that are on their way. */
    static final Duration LINGER = Duration.ofMillis(100);

    /** A user event: the connection accepts no new request, and closes after its last response. */
    enum Event {
        SHUTDOWN
    }

    /**
     * What serves the requests of a port. The handlers run on an event loop, and must not block, throw or fail.
     *
     * @param http gets every request that {@code grpc} does not get
     * @param grpc null if the port serves no gRPC
     */
    public record Handlers(
            Function<HttpRequest, CompletionStage<HttpResponse>> http,
            @Nullable GrpcHandler grpc,
            RequestClassifier classifier) {
        /** Returns the handlers of a port without the API. */
        public static Handlers ofHttp(Function<HttpRequest, CompletionStage<HttpResponse>> http) {
            return new Handlers(http, null, RequestClassifier.BY_ADDRESS);
        }
    }

    final ListenEndpoint endpoint;
    final Function<HttpRequest, CompletionStage<HttpResponse>> httpHandler;
    final @Nullable GrpcHandler grpcHandler;
    final PortSettings settings;
    final CertificateUser certificateUser;
    final ClientMemory memory;
    final MemoryBudgets.Pool connectionMemory;
    final LimitReporter limits;
    final Materializer materializer;

    final RequestClassifier classifier;

    /** Runs the handler for large requests, which take long to decode. */
    final Executor decoder;

    /** A connection has at most one task in its queue. */
    final FairPool handshakes;

    /** At most ten failed TLS handshakes are logged per second. */
    final RateLimiter handshakeWarnings = RateLimiter.create(10);

    private final ConnectionLimit connectionLimit;
    private final Map<EventExecutor, LoopQueues> queues = new HashMap<>();

    private final EventLoopGroup loops = EventLoops.create(THREADS, "actd-client-io");
    private final ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    private final CompletableFuture<Done> closed = new CompletableFuture<>();
    private final CompletableFuture<Done> clientsNotified = new CompletableFuture<>();
    private final AtomicBoolean draining = new AtomicBoolean();
    private final Channel listener;
    private final SocketAddress address;

    /**
     * Binds the address and begins to serve.
     *
     * @throws IOException if the address cannot be bound
     */
    public ClientPort(
            ListenEndpoint endpoint,
            Handlers handlers,
            ActorSystem<?> system,
            ApiConfig config,
            ClientMemory memory,
            LimitReporter limits)
            throws IOException {
        this.endpoint = endpoint;
        this.httpHandler = handlers.http;
        this.grpcHandler = handlers.grpc;
        this.connectionMemory = memory.total(MemoryBudgets.Budget.CONNECTIONS);
        var systemConfig = system.settings().config();
        this.settings = new PortSettings(systemConfig, config.connections(), connectionMemory.limitBytes());
        this.certificateUser = config.certificateLogin().user();
        this.classifier = handlers.classifier;
        this.decoder = system.dispatchers().lookup(MemberApi.CLIENT_DISPATCHER);
        this.handshakes = new FairPool(THREADS, system.dispatchers().lookup(TLS_DISPATCHER), Clock.system());
        this.connectionLimit = new ConnectionLimit(
                settings.maxConnections, config.connections().maxPerAddress());
        var requestMemory = memory.total(MemoryBudgets.Budget.REQUESTS);
        for (var loop : loops) {
            queues.put(loop, new LoopQueues(loop, requestMemory, this::isMemoryScarce, systemConfig, System::nanoTime));
        }
        this.memory = memory;
        this.limits = limits;
        this.materializer = SystemMaterializer.get(system).materializer();
        loops.terminationFuture().addListener(terminated -> closed.complete(Done.getInstance()));
        try {
            this.listener = bind();
        } catch (IOException e) {
            close().join();
            throw e;
        }
        this.address = listener.localAddress();
        system.classicSystem().registerOnTermination((Runnable) () -> close().join());
    }

    /**
     * Asks the client of a connection to make its further calls on a new one. The connection closes after its last
     * response. Has no effect on a connection that no client port has accepted.
     */
    public static void askToReconnect(Channel connection) {
        connection.pipeline().fireUserEventTriggered(Event.SHUTDOWN);
    }

    private Channel bind() throws IOException {
        var bootstrap = new ServerBootstrap()
                .group(loops)
                .option(ChannelOption.SO_BACKLOG, settings.backlog)
                // The default allocator keeps allocating and zeroing memory for the chunks of large responses.
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator(512, 2048, READ_BYTES).maxMessagesPerRead(READS_PER_TURN))
                .option(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new ServerChannelRecvByteBufAllocator().maxMessagesPerRead(ACCEPTS_PER_TURN))
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        serve(channel);
                    }
                });
        if (endpoint.address() instanceof UnixDomainSocketAddress unix) {
            deleteIfStale(unix);
            bootstrap.channel(NioServerDomainSocketChannel.class);
        } else {
            bootstrap.channel(NioServerSocketChannel.class);
        }
        var bound = bootstrap.bind(endpoint.address()).awaitUninterruptibly();
        if (bound.isSuccess()) return bound.channel();
        throw bound.cause() instanceof IOException e ? e : new IOException(bound.cause());
    }

    /** Deletes the socket file that a crashed process has left behind. Regular files and sockets in use are kept. */
    private static void deleteIfStale(UnixDomainSocketAddress address) throws IOException {
        var path = address.getPath();
        if (!Files.exists(path)
                || !Files.readAttributes(path, BasicFileAttributes.class).isOther()) {
            return;
        }
        try {
            SocketChannel.open(address).close();
        } catch (ConnectException stale) {
            Files.delete(path);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void serve(Channel channel) {
        var excess = connectionLimit.add(ClientConnection.addressOf(channel), channel);
        if (excess != null) {
            limits.onExceeded(
                    Limit.CONNECTIONS, ClientConnection.addressOf(excess).id());
            ClientConnection.abort(excess);
            if (excess == channel) return;
        }
        connections.add(channel);
        if (draining.get()) { // accepted just before the listener closed
            channel.close();
            return;
        }
        var connection = new ClientConnection(this, channel);
        channel.pipeline()
                .addLast(
                        new IdleStateHandler(0, 0, settings.idleTimeout.toMillis(), TimeUnit.MILLISECONDS),
                        connection,
                        new ProtocolDetector(connection));
    }

    LoopQueues queues(EventExecutor loop) {
        return Objects.requireNonNull(queues.get(loop));
    }

    /** Returns whether connections with waiting requests should slow down their clients. */
    boolean isMemoryScarce() {
        return connectionMemory.usedBytes() > connectionMemory.limitBytes() / 2;
    }

    /** Returns the number of open connections. */
    public int connectionCount() {
        return connections.size();
    }

    /**
     * Returns the TCP port; if port 0 was requested, the one that the system chose.
     *
     * @throws ClassCastException if this is a Unix socket
     */
    public int port() {
        return ((InetSocketAddress) address).getPort();
    }

    /**
     * Stops accepting, and tells the clients to send no further requests. The port closes when the open requests have
     * finished. Idempotent.
     *
     * @return completes when that notice precedes all responses that are written later
     */
    public CompletionStage<Done> drain() {
        if (draining.compareAndSet(false, true) && !loops.isShuttingDown()) {
            listener.close().addListener(unbound -> {
                connections.newCloseFuture().addListener(drained -> close());
                connections.forEach(channel -> channel.pipeline().fireUserEventTriggered(Event.SHUTDOWN));
                clientsNotified.complete(Done.getInstance());
            });
        }
        return clientsNotified.applyToEither(closed, done -> done);
    }

    /**
     * Drains the port, and closes the connections that are still open after {@code grace}. The stage completes when the
     * port's threads have ended, and never fails.
     */
    public CompletionStage<Done> stop(Duration grace) {
        drain().thenRun(() -> {
            if (!loops.isShuttingDown()) loops.schedule(this::close, grace.toNanos(), TimeUnit.NANOSECONDS);
        });
        return closed;
    }

    /** Shuts down the event loops, which close their channels. The future completes when they have ended. */
    private CompletableFuture<Done> close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        return closed;
    }
}
