package io.actd.node.aot;

import io.actd.grpc.client.Channels;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.node.tls.SelfSignedCertificate;
import io.actd.node.tls.TlsSettings;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.TlsException;
import io.grpc.Deadline;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A member of the training run, listening on loopback. */
final class TrainingMember implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final String READY = "ready to serve client requests";
    private static final int GO_WINDOW_BYTES = 64 << 10;
    private static final long STOP_SECONDS = 120;
    private static final long POLL_INTERVAL_MILLIS = 20;

    /** The OS assigns ephemeral ports above this one, so they could be taken before a member binds them. */
    private static final int EPHEMERAL_PORTS_START = 32_000;

    private static final AtomicInteger NEXT_PORT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(12_000, EPHEMERAL_PORTS_START - 100));

    private final String name;

    private final Path workDir;

    private final Deadline deadline;
    private final int clientPort;
    private final int peerPort;
    private @Nullable Process process;

    TrainingMember(String name, Path workDir, Deadline deadline) throws IOException {
        this.name = name;
        this.workDir = workDir;
        this.deadline = deadline;
        this.clientPort = freePort();
        this.peerPort = freePort();
    }

    private static int freePort() throws IOException {
        while (true) {
            int port = NEXT_PORT.getAndIncrement();
            try (var socket = new ServerSocket(port, 0, InetAddress.getByName(HOST))) {
                return socket.getLocalPort();
            } catch (BindException taken) {
                if (port >= EPHEMERAL_PORTS_START) throw taken;
            }
        }
    }

    private String peerUrl() {
        return "http://" + HOST + ":" + peerPort;
    }

    /** Returns this member's entry in {@code --initial-cluster}. */
    String initialClusterEntry() {
        return name + "=" + peerUrl();
    }

    RpcClient connect() {
        return connect("http", null);
    }

    /**
     * Returns a client that resembles etcd's Go client. It sends the same metadata, has no deadline, and estimates the
     * bandwidth with pings.
     */
    RpcClient connectLikeGo() {
        var channel = NettyChannelBuilder.forAddress(new InetSocketAddress(HOST, clientPort))
                .eventLoopGroup(Channels.EVENT_LOOP)
                .channelType(NioSocketChannel.class)
                .directExecutor()
                .usePlaintext()
                .userAgent("grpc-go/training")
                .initialFlowControlWindow(GO_WINDOW_BYTES)
                .build();
        var tls = new TlsOptions(null, null, null, false);
        var client = new RpcClient(
                new RpcClient.Settings(List.of(), tls, Duration.ZERO, Duration.ZERO, "", "", ""), channel);
        client.addHeader("client-api-version", "3.7.0");
        return client;
    }

    /** Returns a client for the TLS port, which exists only after {@link #startProcess}. */
    RpcClient connectWithTls() throws TlsException {
        return connect("https", keyFiles().certificate());
    }

    private RpcClient connect(String scheme, @Nullable Path caFile) {
        var endpoint = URI.create(scheme + "://" + HOST + ":" + clientPort);
        var timeout = Duration.ofNanos(Math.max(1, deadline.timeRemaining(TimeUnit.NANOSECONDS)));
        var tls = new TlsOptions(caFile, null, null, false);
        return new RpcClient(new RpcClient.Settings(List.of(endpoint), tls, timeout, timeout, "", "", ""));
    }

    private TlsSettings.KeyFiles keyFiles() throws TlsException {
        return SelfSignedCertificate.loadOrCreate(workDir.resolve("tls"), List.of(HOST), 1);
    }

    /** Sends an HTTP/1 request: a POST, or a GET if the body is empty. */
    void fetch(String path, String body) throws IOException {
        var connection =
                URI.create("http://" + HOST + ":" + clientPort + path).toURL().openConnection(Proxy.NO_PROXY);
        connection.setReadTimeout(Math.clamp(deadline.timeRemaining(TimeUnit.MILLISECONDS), 1, Integer.MAX_VALUE));
        connection.setDoOutput(!body.isEmpty());
        if (!body.isEmpty()) connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
        try (var response = connection.getInputStream()) {
            response.readAllBytes();
        }
    }

    private Map<String, String> flags(String initialCluster) {
        var clientUrl = "http://" + HOST + ":" + clientPort;
        return Map.ofEntries(
                Map.entry("name", name),
                Map.entry("data-dir", workDir.resolve(name).toString()),
                Map.entry("listen-peer-urls", peerUrl()),
                Map.entry("initial-advertise-peer-urls", peerUrl()),
                Map.entry("listen-client-urls", clientUrl),
                Map.entry("advertise-client-urls", clientUrl),
                Map.entry("initial-cluster", initialCluster),
                // Members that are still loading classes respond slowly.
                Map.entry("election-timeout", "5000"),
                Map.entry("strict-reconfig-check", "false"));
    }

    /** Starts the member in this JVM, where it runs until it is removed. Completes when it serves clients. */
    Future<Node> startEmbedded(String initialCluster) {
        var start = new FutureTask<>(
                () -> Node.start(NodeConfig.parse(flags(initialCluster)), new Failpoints(), (exit, reason) -> {}));
        Thread.ofPlatform().daemon().start(start);
        return start;
    }

    /**
     * Starts the member as a process, and waits until it serves clients.
     *
     * @param jvmOption added to the options from the launcher and the environment
     */
    void startProcess(String launcher, String jvmOption, String initialCluster)
            throws IOException, InterruptedException, TlsException {
        var log = workDir.resolve(name + ".log");
        var keys = keyFiles();
        var flags = new HashMap<>(flags(initialCluster));
        flags.merge("listen-client-urls", ",https://" + HOST + ":" + clientPort, String::concat);
        var arguments =
                new ArrayList<>(List.of(launcher, "--cert-file=" + keys.certificate(), "--key-file=" + keys.key()));
        flags.forEach((flag, value) -> arguments.add("--" + flag + "=" + value));
        var command = new ProcessBuilder(arguments).redirectErrorStream(true).redirectOutput(log.toFile());
        command.environment().merge("ACTD_JAVA_OPTS", jvmOption, (given, own) -> given + " " + own);
        var started = command.start();
        process = started;
        // An interrupted build leaves no member running.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> kill(started)));
        while (!Files.readString(log).contains(READY)) {
            if (!started.isAlive()) throw new IllegalStateException(name + " exited: " + Files.readString(log));
            if (deadline.isExpired()) throw new IllegalStateException(name + "'s start took too long");
            Thread.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    /** Kills a process and its descendants, because the JVM writes the cache in a child process. */
    private static void kill(Process process) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }

    /** Stops the process gracefully; the JVM writes the AOT cache only on a normal exit. */
    @Override
    public void close() {
        if (process == null) return;
        process.destroy();
        try {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) kill(process);
        } catch (InterruptedException e) {
            kill(process);
            Thread.currentThread().interrupt();
        }
    }
}
