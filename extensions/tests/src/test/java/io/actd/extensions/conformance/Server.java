package io.actd.extensions.conformance;

import io.actd.extensions.SmallHeapMember;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.statemachine.operation.State;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A real member, and the stubs with which the test prepares and inspects it as root. */
final class Server implements AutoCloseable {
    static final String PASSWORD = "password";

    enum User {
        ANONYMOUS,
        /** May read and write only keys that no case uses. */
        STRANGER,
        /** Has the root role. The audit log tells its calls from those of the stubs. */
        ADMIN,
        ROOT;

        String login() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final int port = Ports.free();
    private final String peerUrl = "http://127.0.0.1:" + Ports.free();
    private final Path directory;
    private final Map<User, String> tokens = new EnumMap<>(User.class);
    private AutoCloseable member;
    private Node node;
    private ManagedChannel channel;
    private Contents contents;
    private long contentsIndex;

    /** Chooses the ports, but starts nothing. */
    Server(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
    }

    /** Starts or restarts the member in this JVM. */
    Server start(Map<String, String> moreFlags) throws Exception {
        close();
        node = Node.start(NodeConfig.parse(flags(moreFlags)), new Failpoints(), (exit, reason) -> {});
        member = node::stop;
        connect();
        return this;
    }

    /** Starts the member in a JVM that exits if its 128 MiB of heap run out. */
    ExternalMember startWithSmallHeap() {
        var process = SmallHeapMember.launch("-Xmx128m", flags(Map.of()), directory.resolve("log"));
        member = process;
        process.awaitReady();
        connect();
        return process;
    }

    private Map<String, String> flags(Map<String, String> more) {
        var flags = MemberFlags.of("default", dataDir(), clientUrl(), peerUrl);
        flags.put("listen-client-urls", clientUrl() + ",unix://" + socket());
        flags.put("audit-log", auditLog().toString());
        flags.put("heartbeat-interval", "1000");
        flags.put("bcrypt-cost", "4");
        flags.put("election-timeout", "10000"); // also lengthens the request timeout, for a busy machine
        flags.put("auth-token-ttl", "86400");
        flags.put("max-learners", "100");
        flags.put("strict-reconfig-check", "false");
        flags.putAll(more);
        return flags;
    }

    private void connect() {
        channel = newChannel();
        contents = null;
        tokens.clear();
    }

    ManagedChannel newChannel() {
        return NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .directExecutor()
                .disableRetry()
                .flowControlWindow(64 << 10)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    boolean isAuthEnabled() {
        return AuthGrpc.newBlockingStub(channel)
                .authStatus(AuthStatusRequest.getDefaultInstance())
                .getEnabled();
    }

    /** Gets new tokens, which is necessary after a start and after enabling authentication. */
    Server logIn() {
        if (!isAuthEnabled()) return this;
        for (var user : EnumSet.complementOf(EnumSet.of(User.ANONYMOUS))) {
            var login = AuthenticateRequest.newBuilder().setName(user.login()).setPassword(PASSWORD);
            tokens.put(
                    user,
                    AuthGrpc.newBlockingStub(channel)
                            .authenticate(login.build())
                            .getToken());
        }
        return this;
    }

    String token(User user) {
        return tokens.get(user);
    }

    /** Not in the member's directory, because the path of a socket must be short. */
    Path socket() {
        return Path.of("/tmp", "actd-conformance-" + port + ".sock");
    }

    String clientUrl() {
        return "http://127.0.0.1:" + port;
    }

    String peerUrl() {
        return peerUrl;
    }

    Path dataDir() {
        return directory.resolve("data");
    }

    Path auditLog() {
        return directory.resolve("audit.log");
    }

    Channel channel() {
        return channel;
    }

    private Channel asRoot() {
        var headers = new Metadata();
        if (token(User.ROOT) != null) {
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token(User.ROOT));
        }
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(asRoot());
    }

    LeaseGrpc.LeaseBlockingStub leases() {
        return LeaseGrpc.newBlockingStub(asRoot());
    }

    AuthGrpc.AuthBlockingStub auth() {
        return AuthGrpc.newBlockingStub(asRoot());
    }

    ClusterGrpc.ClusterBlockingStub cluster() {
        return ClusterGrpc.newBlockingStub(asRoot());
    }

    MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
        return MaintenanceGrpc.newBlockingStub(asRoot());
    }

    ExtensionGrpc.ExtensionBlockingStub extension() {
        return ExtensionGrpc.newBlockingStub(asRoot());
    }

    /** Returns the applied state of a member that runs in this JVM. */
    State state() {
        return node.member().state().current();
    }

    StatusResponse status() {
        return maintenance().status(StatusRequest.getDefaultInstance());
    }

    Path saveSnapshot() throws IOException {
        var file = directory.resolve("snapshot.db");
        try (var out = Files.newOutputStream(file)) {
            for (var parts = maintenance().snapshot(SnapshotRequest.getDefaultInstance()); parts.hasNext(); ) {
                parts.next().getBlob().writeTo(out);
            }
        }
        return file;
    }

    /** Returns the replicated state. It is read again only if the member has applied an entry or has a new revision. */
    Contents contents() throws IOException {
        var status = status();
        if (contents == null
                || status.getRaftAppliedIndex() != contentsIndex
                || status.getHeader().getRevision() != contents.revision()) {
            contents = Contents.of(saveSnapshot(), status, maintenance().hashKV(HashKVRequest.getDefaultInstance()));
        }
        contentsIndex = status.getRaftAppliedIndex();
        return contents;
    }

    /** Returns the samples of a metric that has one label, by its value; none if the member rejects the request. */
    Map<String, Long> metric(String name) {
        try (var exchange = new HttpExchange(socket(), "GET /metrics", Map.of(), new byte[0])) {
            return Pattern.compile(name + "\\w*\\{\\w+=\"(\\w+)\"} (\\S+)")
                    .matcher(exchange.read(false).text())
                    .results()
                    .collect(Collectors.toMap(
                            sample -> sample.group(1), sample -> (long) Double.parseDouble(sample.group(2))));
        } catch (Exception e) {
            return Map.of();
        }
    }

    @Override
    public void close() throws Exception {
        if (channel != null) channel.shutdownNow();
        if (member != null) member.close();
        Files.deleteIfExists(socket());
    }
}
