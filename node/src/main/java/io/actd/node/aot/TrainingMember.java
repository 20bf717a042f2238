package io.actd.node.aot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A member process of the training run, listening on loopback. */
final class TrainingMember implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final String READY = "ready to serve client requests";
    private static final long STOP_SECONDS = 120;

    /** The OS assigns ephemeral ports above this one, so they could be taken before a member binds them. */
    private static final int EPHEMERAL_PORTS_START = 32_000;

    private static final AtomicInteger NEXT_PORT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(12_000, EPHEMERAL_PORTS_START - 100));

    private final String name;
    private final String launcher;
    private final Path workDir;
    private final String jvmOption;
    private final TrainingDeadline deadline;
    private final int clientPort;
    private final int peerPort;
    private @Nullable Process process;

    /**
     * @param jvmOption added to the options from the launcher and the environment
     */
    TrainingMember(String name, String launcher, Path workDir, String jvmOption, TrainingDeadline deadline)
            throws IOException {
        this.name = name;
        this.launcher = launcher;
        this.workDir = workDir;
        this.jvmOption = jvmOption;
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

    String peerUrl() {
        return "http://" + HOST + ":" + peerPort;
    }

    /** Returns this member's entry in {@code --initial-cluster}. */
    String initialClusterEntry() {
        return name + "=" + peerUrl();
    }

    TrainingClient connect() {
        return new TrainingClient(HOST + ":" + clientPort, deadline);
    }

    /** Sends an HTTP/1 request: a POST, or a GET if the body is empty. */
    void fetch(String path, String body) throws IOException {
        var connection =
                URI.create("http://" + HOST + ":" + clientPort + path).toURL().openConnection(Proxy.NO_PROXY);
        connection.setReadTimeout(Math.clamp(deadline.nanosLeft() / 1_000_000, 1, Integer.MAX_VALUE));
        connection.setDoOutput(!body.isEmpty());
        if (!body.isEmpty()) connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
        try (var response = connection.getInputStream()) {
            response.readAllBytes();
        }
    }

    /** Starts or restarts the process and waits until it serves clients. */
    void start(String initialCluster, String state) throws IOException, InterruptedException {
        var log = Files.createTempFile(workDir, name + "-", ".log");
        var clientUrl = "http://" + HOST + ":" + clientPort;
        var command = new ProcessBuilder(
                        launcher,
                        "--name=" + name,
                        "--data-dir=" + workDir.resolve(name),
                        "--listen-peer-urls=" + peerUrl(),
                        "--initial-advertise-peer-urls=" + peerUrl(),
                        "--listen-client-urls=" + clientUrl,
                        "--advertise-client-urls=" + clientUrl,
                        "--initial-cluster=" + initialCluster,
                        "--initial-cluster-state=" + state)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        command.environment().merge("ACTD_JAVA_OPTS", jvmOption, (given, own) -> given + " " + own);
        var started = command.start();
        process = started;
        // An interrupted build leaves no member running.
        Runtime.getRuntime().addShutdownHook(new Thread(started::destroyForcibly));
        deadline.await(name + "'s start", () -> {
            if (!started.isAlive()) throw new IllegalStateException(name + " exited: " + read(log));
            return read(log).contains(READY);
        });
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void kill() throws InterruptedException {
        if (process != null) process.destroyForcibly().waitFor();
    }

    /** Stops the process gracefully; the JVM writes the AOT cache only on a normal exit. */
    @Override
    public void close() {
        if (process == null) return;
        process.destroy();
        try {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) process.destroyForcibly();
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
