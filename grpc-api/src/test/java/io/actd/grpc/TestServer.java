package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.Member;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.dispatch.EventLoopSetup;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.rpc.FrameValidator;
import io.actd.grpc.transport.ClientPort;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.grpc.transport.StatusGate;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.requests.RequestProcessor;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.jar.JarFile;
import org.apache.pekko.Done;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.typed.ActorSystem;

/** A real single-member cluster behind a real port, with a grpc-java client. */
public final class TestServer implements AutoCloseable {
    /** The settings of a production process. */
    private static final String PEKKO =
            "pekko { io.tcp.register-timeout = 1 minute, stream.materializer.io.tcp.coalesce-writes = 0 }";

    /**
     * An actor system parses the manifests of all jars to compare Pekko's versions, which is half of the work of its
     * start.
     */
    private static final ClassLoader WITHOUT_MANIFESTS = new ClassLoader(TestServer.class.getClassLoader()) {
        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return name.equals(JarFile.MANIFEST_NAME) ? Collections.emptyEnumeration() : super.getResources(name);
        }
    };

    public static final long MEMBER_ID = 0x2e1259d415f2a040L;

    private final ActorSystem<Member.Command> system;
    private final MemberApi member;
    private final RequestProcessor processor;
    private final ApiServer api;
    private final ClientPort server;
    private final ManagedChannel channel;
    private final AtomicBoolean serving;

    private TestServer(
            ActorSystem<Member.Command> system,
            MemberApi member,
            RequestProcessor processor,
            ApiServer api,
            ClientPort server,
            AtomicBoolean serving) {
        this.processor = processor;
        this.api = api;
        this.serving = serving;
        this.system = system;
        this.member = member;
        this.server = server;
        this.channel = newChannel();
    }

    /** What a server is made of. A test assigns the fields that it needs. */
    public static final class Options {
        public final TestApiConfig api = new TestApiConfig();
        public ApiMetrics metrics = ApiMetrics.NONE;
        public long quotaBytes = 2L << 30;

        /** Wraps the member before the API layer receives it. */
        public UnaryOperator<MemberApi> view = member -> member;

        /** Null for plaintext. */
        public Supplier<SslContext> tls;

        /** Overrides for the actor system's configuration. */
        public String settings = "";

        public Environment environment = environment(Clock.system(), MemoryBudgets.ofHeap(1 << 30));
        public MemberExtensions extensions = MemberExtensions.NONE;
    }

    public static TestServer start(Path dir, Options options) throws Exception {
        return start(dir, options.api.build("3.6.0"), options);
    }

    public static TestServer start(Path dir) throws Exception {
        return start(dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 2L << 30, api -> api);
    }

    /** @param view wraps the member before the API layer receives it */
    public static TestServer start(
            Path dir, ApiConfig config, ApiMetrics metrics, long quotaBytes, UnaryOperator<MemberApi> view)
            throws Exception {
        return start(dir, config, metrics, quotaBytes, view, null, "");
    }

    /**
     * @param tls null for plaintext
     * @param settings overrides for the actor system's configuration
     */
    public static TestServer start(
            Path dir,
            ApiConfig config,
            ApiMetrics metrics,
            long quotaBytes,
            UnaryOperator<MemberApi> view,
            Supplier<SslContext> tls,
            String settings)
            throws Exception {
        return start(dir, config, metrics, quotaBytes, view, tls, settings, MemoryBudgets.ofHeap(1 << 30));
    }

    /** With these memory limits. */
    public static TestServer start(Path dir, MemoryBudgets memory) throws Exception {
        var config = TestApiConfig.defaults("3.6.0");
        return start(dir, config, ApiMetrics.NONE, 2L << 30, api -> api, null, "", memory);
    }

    static TestServer start(
            Path dir,
            ApiConfig config,
            ApiMetrics metrics,
            long quotaBytes,
            UnaryOperator<MemberApi> view,
            Supplier<SslContext> tls,
            String settings,
            MemoryBudgets memory)
            throws Exception {
        return start(dir, config, metrics, quotaBytes, view, tls, settings, environment(Clock.system(), memory));
    }

    /** With this clock. */
    public static TestServer start(Path dir, ApiConfig config, Supplier<SslContext> tls, Clock clock) throws Exception {
        return start(
                dir,
                config,
                ApiMetrics.NONE,
                2L << 30,
                api -> api,
                tls,
                "",
                environment(clock, MemoryBudgets.ofHeap(1 << 30)));
    }

    /** With these metrics and this clock. */
    public static TestServer start(Path dir, ApiConfig config, Clock clock, ApiMetrics metrics) throws Exception {
        return start(
                dir,
                config,
                metrics,
                2L << 30,
                api -> api,
                null,
                "",
                environment(clock, MemoryBudgets.ofHeap(1 << 30)));
    }

    /** With this clock and this view of the member. */
    static TestServer start(Path dir, Clock clock, UnaryOperator<MemberApi> view) throws Exception {
        var environment = environment(clock, MemoryBudgets.ofHeap(1 << 30));
        return start(dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 0, view, null, "", environment);
    }

    public static Environment environment(Clock clock, MemoryBudgets memory) {
        return new Environment(clock, new SystemDisk(), new Random(7), new Failpoints(), memory);
    }

    private static TestServer start(
            Path dir,
            ApiConfig config,
            ApiMetrics metrics,
            long quotaBytes,
            UnaryOperator<MemberApi> view,
            Supplier<SslContext> tls,
            String settings,
            Environment environment)
            throws Exception {
        var options = new Options();
        options.metrics = metrics;
        options.quotaBytes = quotaBytes;
        options.view = view;
        options.tls = tls;
        options.settings = settings;
        options.environment = environment;
        return start(dir, config, options);
    }

    private static TestServer start(Path dir, ApiConfig config, Options options) throws Exception {
        var opened = new CompletableFuture<MemberApi>();
        var ready = new CompletableFuture<MemberApi>();
        Consumer<Member.Report> reports = report -> {
            if (report instanceof Member.Opened member) opened.complete(member.api());
            if (report instanceof Member.StatusChanged(var status) && status.phase() == ServiceStatus.Phase.SERVING) {
                ready.complete(opened.join());
            }
            if (report instanceof Member.Exited(var cause) && cause != null) ready.completeExceptionally(cause);
        };

        var system = ActorSystem.create(
                Member.create(
                        memberConfig(dir, options.quotaBytes),
                        new MemberDependencies(
                                options.environment,
                                StorageSettings.DEFAULT,
                                (guardian, identity, listener) -> new NoPeers(),
                                MemberMetrics.NONE,
                                options.extensions),
                        null,
                        reports),
                "actd",
                BootstrapSetup.create(ConfigFactory.parseString(options.settings + "\n" + PEKKO)
                                .withFallback(ConfigFactory.load(WITHOUT_MANIFESTS)))
                        .withClassloader(WITHOUT_MANIFESTS)
                        .and(new EventLoopSetup()));
        var member = options.view.apply(ready.get(60, TimeUnit.SECONDS));
        var serving = new AtomicBoolean(true);
        var processor = ApiServer.processor(system, member, config, options.metrics);
        var api = new ApiServer(processor, config, options.metrics, serving::get);
        var server = api.bind(
                new ListenEndpoint(
                        new InetSocketAddress("127.0.0.1", 0),
                        options.tls == null,
                        options.tls,
                        StatusGate.unrestricted()),
                TrafficType.ALL);
        return new TestServer(system, member, processor, api, server, serving);
    }

    public static MemberConfig memberConfig(Path dir, long quotaBytes) {
        var self = io.actd.protocol.api.Member.newBuilder()
                .setID(MEMBER_ID)
                .setName("m1")
                .addPeerURLs("http://127.0.0.1:23800")
                .addClientURLs("http://127.0.0.1:23790")
                .build();
        return new MemberConfig(
                self,
                /* clusterId= */ 0x48276a8f75b6a87L,
                MemberConfig.Start.BOOTSTRAP,
                /* initialMembers= */ List.of(self.toBuilder().clearClientURLs().build()),
                dir,
                dir.resolve("member").resolve("wal"),
                /* maxWals= */ 5,
                /* maxWalsForAbsentPeers= */ 0,
                /* heartbeat= */ Duration.ofMillis(100),
                /* electionTimeout= */ Duration.ofSeconds(1),
                /* preVote= */ true,
                /* avoidsSlowMembers= */ true,
                /* initialTickAdvance= */ true,
                /* snapshotCount= */ 1000,
                /* catchupEntries= */ 500,
                quotaBytes,
                /* diskReserveBytes= */ 0,
                /* maxRequestBytes= */ 1536 << 10,
                /* watchProgressInterval= */ Duration.ofMinutes(10),
                /* leaseCheckpointInterval= */ Duration.ofMinutes(5),
                /* flushInterval= */ Duration.ofMillis(100),
                /* compactionBatchLimit= */ 10_000,
                /* compactionPause= */ Duration.ofMillis(10),
                MemberConfig.AutoCompaction.Off.INSTANCE,
                MemberConfig.Reconfiguration.DEFAULTS,
                ServerVersion.CURRENT.toString(),
                CorruptionCheckSettings.NONE);
    }

    /** Waits until the new cluster has decided its version, and so has enabled its features. */
    public void awaitFeatures() throws InterruptedException {
        await("the features", () -> member.state().members().allows(Feature.EXTENSIONS));
    }

    public ActorSystem<?> system() {
        return system;
    }

    public MemberApi member() {
        return member;
    }

    /** The message with gRPC's prefix. */
    public static org.apache.pekko.util.ByteString frame(MessageLite message) {
        return org.apache.pekko.util.ByteString.fromArrayUnsafe(
                FrameValidator.withPrefix(message.getSerializedSize(), message.toByteArray()));
    }

    public RequestProcessor processor() {
        return processor;
    }

    public ApiServer api() {
        return api;
    }

    /** Stops serving clients as a member does. */
    public CompletionStage<Done> stopServing(Duration grace) {
        server.drain().toCompletableFuture().join();
        api.stop();
        return server.stop(grace);
    }

    /** Sets whether all client ports of the member accept connections. */
    public void setServing(boolean now) {
        serving.set(now);
    }

    public int port() {
        return server.port();
    }

    public ManagedChannel channel() {
        return channel;
    }

    /** Opens another connection. */
    public ManagedChannel newChannel() {
        return NettyChannelBuilder.forAddress("127.0.0.1", port())
                .usePlaintext()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    /** Calls a unary method and waits. */
    public <Q extends Message, R extends Message> R call(String method, Q request, R responseType) {
        return ClientCalls.blockingUnaryCall(
                channel, unary(method, request, responseType), CallOptions.DEFAULT, request);
    }

    /** Calls with one metadata entry. */
    public <Q extends Message, R extends Message> R callWith(
            String key, String value, String method, Q request, R responseType) {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
        var intercepted =
                io.grpc.ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
        return ClientCalls.blockingUnaryCall(
                intercepted, unary(method, request, responseType), CallOptions.DEFAULT, request);
    }

    /** Returns the status that the call fails with, as {@code CODE text}. */
    public static String errorOf(Runnable call) {
        try {
            call.run();
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + " " + e.getStatus().getDescription();
        }
        return fail("the call succeeded unexpectedly");
    }

    public static <Q extends Message, R extends Message> MethodDescriptor<Q, R> unary(
            String method, Q requestType, R responseType) {
        return method(MethodDescriptor.MethodType.UNARY, method, requestType, responseType);
    }

    @SuppressWarnings("unchecked")
    public static <Q extends Message, R extends Message> MethodDescriptor<Q, R> method(
            MethodDescriptor.MethodType type, String method, Q requestType, R responseType) {
        return MethodDescriptor.<Q, R>newBuilder()
                .setType(type)
                .setFullMethodName(method)
                .setRequestMarshaller(ProtoUtils.marshaller((Q) requestType.getDefaultInstanceForType()))
                .setResponseMarshaller(ProtoUtils.marshaller((R) responseType.getDefaultInstanceForType()))
                .build();
    }

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    /** Waits until the condition holds. */
    public static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) fail("timed out waiting until: " + what);
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    @Override
    public void close() throws Exception {
        channel.shutdownNow();
        stopServing(Duration.ofSeconds(1)).toCompletableFuture().get(60, TimeUnit.SECONDS);
        system.tell(new Member.Stop());
        system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private static final class NoPeers implements PeerTransport {
        @Override
        public void send(PeerMessage message) {}

        @Override
        public void members(Collection<PeerAddress> members) {}

        @Override
        public void introduce(PeerAddress member) {}
    }
}
