package io.actd.bench;

import io.actd.protocol.api.KVGrpc;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A server under test: one process or a cluster, with new data directories, on the loopback interface. */
final class ServerUnderTest implements AutoCloseable {
    private static final long START_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(300);
    private static final long POLL_MILLIS = 5;

    final String name;
    final boolean tls;
    private final Security security;
    private final List<Integer> clientPorts;
    private final Path dataDir;
    private final List<ExternalMember> processes = new ArrayList<>();
    private double startMillis;
    private int leader;
    private boolean hasUsers;
    private String token = "";

    private ServerUnderTest(String name, Security security, List<Integer> clientPorts, Path dataDir) {
        this.name = name;
        this.tls = security != Security.NONE;
        this.security = security;
        this.clientPorts = clientPorts;
        this.dataDir = dataDir;
    }

    /**
     * Starts this many members with {@code command} and etcd's flags, and waits until all serve.
     *
     * @param flags additional flags
     */
    static ServerUnderTest start(
            String name,
            String command,
            int members,
            int firstPort,
            Security security,
            List<String> flags,
            Path workDir)
            throws IOException, InterruptedException {
        var clientPorts =
                IntStream.range(0, members).mapToObj(i -> firstPort + 2 * i).toList();
        var target = new ServerUnderTest(name, security, clientPorts, Files.createTempDirectory(workDir, name));
        var cluster = clientPorts.stream()
                .map(port -> name + port + "=" + target.peerUrl(port))
                .collect(Collectors.joining(","));
        var launches = new ArrayList<Runnable>();
        for (int port : clientPorts) {
            var member = MemberFlags.of(
                    name + port,
                    target.dataDir.resolve("data" + port),
                    target.url(port),
                    target.peerUrl(port),
                    cluster);
            var line = new ArrayList<>(List.of(command, "--quota-backend-bytes=8000000000", "--log-level=error"));
            line.addAll(MemberFlags.arguments(member));
            if (security == Security.TLS) line.addAll(Certificates.selfSigned(workDir));
            if (security == Security.MUTUAL_TLS) line.addAll(Certificates.mutual(workDir));
            line.addAll(flags);
            launches.add(() ->
                    target.processes.add(new ExternalMember(line, Map.of(), workDir.resolve(name + port + ".log"))));
        }
        try {
            target.launch(() -> launches.forEach(Runnable::run));
        } catch (IOException | InterruptedException | RuntimeException e) {
            target.close();
            throw e;
        }
        return target;
    }

    private void launch(Runnable startProcesses) throws IOException, InterruptedException {
        // Fails, but loads the client's classes before the measurement begins.
        callOnce(clientPorts.getFirst(), KVGrpc.getPutMethod(), Workloads.HOT_PUT);
        long startNanos = System.nanoTime();
        startProcesses.run();
        awaitPort(0);
        while (!tls
                && callOnce(clientPorts.getFirst(), KVGrpc.getPutMethod(), Workloads.HOT_PUT)
                        .isEmpty()) {
            if (System.nanoTime() - startNanos > START_TIMEOUT_NANOS)
                throw new IOException(name + " did not accept a Put in time");
            pause(POLL_MILLIS);
        }
        startMillis = (System.nanoTime() - startNanos) / 1e6;
        for (int i = 1; i < processes.size(); i++) awaitPort(i);
        if (security != Security.MUTUAL_TLS) findLeader();
    }

    /** Stops all members, and starts them with their data. */
    void restart() throws IOException, InterruptedException {
        processes.forEach(ExternalMember::terminate);
        launch(() -> processes.forEach(ExternalMember::relaunch));
    }

    /** Stops one member with SIGTERM, starts it again, and waits until it accepts a Put. */
    void restart(int member) throws IOException {
        processes.get(member).terminate();
        processes.get(member).relaunch();
        awaitPort(member);
        if (callOnce(clientPorts.get(member), KVGrpc.getPutMethod(), Workloads.HOT_PUT)
                .isEmpty()) throw new IOException(name + " does not serve after a restart");
    }

    /** The time from the last start of the processes until a Put succeeded; with TLS, until a port was open. */
    double startMillis() {
        return startMillis;
    }

    /** A directory that is deleted with the members' data. */
    Path newDirectory() throws IOException {
        return Files.createTempDirectory(dataDir, "load");
    }

    private String peerUrl(int clientPort) {
        return (security == Security.MUTUAL_TLS ? "https" : "http") + "://127.0.0.1:" + (clientPort + 1);
    }

    String url(int clientPort) {
        return (tls ? "https" : "http") + "://127.0.0.1:" + clientPort;
    }

    /** Connects to the leader. */
    BenchClient client(int connections) {
        return client(leaderPort(), connections);
    }

    BenchClient client(int port, int connections) {
        return new BenchClient(port, connections, tls, token);
    }

    /** Opens a connection for a single call, as a script with etcdctl does. Empty if the call fails. */
    <Q, R> Optional<R> callOnce(int port, MethodDescriptor<Q, R> method, Q request) {
        var result = new CompletableFuture<Optional<R>>();
        try (var client = client(port, 1)) {
            client.send(0, method, request, (response, status) -> result.complete(Optional.ofNullable(response)));
            return result.completeOnTimeout(Optional.empty(), 30, TimeUnit.SECONDS)
                    .join();
        }
    }

    /** The token of the user that makes all calls; empty without authentication. */
    String token() {
        return token;
    }

    /** Turns authentication on. From now on {@link BenchUser#NAME} makes all calls. */
    void enableAuth() throws InterruptedException {
        BenchUser.enable(this);
        hasUsers = true;
        findLeader();
    }

    private void awaitPort(int member) throws IOException {
        long startNanos = System.nanoTime();
        while (true) {
            try (var socket = new Socket()) {
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), clientPorts.get(member)), 200);
                return;
            } catch (IOException notYet) {
                if (!processes.get(member).isAlive() || System.nanoTime() - startNanos > START_TIMEOUT_NANOS) {
                    throw new IOException(name + " did not start serving on port " + clientPorts.get(member), notYet);
                }
                pause(POLL_MILLIS);
            }
        }
    }

    /** Finds the current leader, which may have changed. */
    void findLeader() throws InterruptedException {
        if (hasUsers) token = BenchUser.login(this); // the previous token may have expired
        for (int i = 0; i < clientPorts.size(); i++) {
            if (Workloads.isLeader(this, clientPorts.get(i))) {
                leader = i;
                return;
            }
        }
        throw new IllegalStateException(name + " has no leader");
    }

    /** The client port of the leader. */
    int leaderPort() {
        return clientPorts.get(leader);
    }

    /** The client ports of these members. */
    List<Integer> ports(Members members) {
        return switch (members) {
            case LEADER -> List.of(leaderPort());
            case FOLLOWER -> List.of(clientPorts.get((leader + 1) % clientPorts.size()));
            case ALL -> clientPorts;
        };
    }

    /** Starts new members of actd or of etcd. */
    interface Starter {
        ServerUnderTest start(int members) throws IOException, InterruptedException;
    }

    /** Which connections use TLS. */
    enum Security {
        NONE,
        /** Those of clients, which have no certificate. */
        TLS,
        /** Those of clients and peers, with certificates on both sides. {@link BenchClient} cannot connect. */
        MUTUAL_TLS
    }

    /** The members that a workload uses. */
    enum Members {
        LEADER,
        FOLLOWER,
        ALL
    }

    static void pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The CPU time of all members, in seconds. */
    double cpuSeconds() {
        double all = 0;
        for (var process : processes) {
            // The command name may contain spaces. After the last parenthesis come only the state and numbers.
            var stat = read(process, "stat");
            var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            all += (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / 100.0;
        }
        return all;
    }

    /** Waits until the members together use at most a fifth of a core, or for five seconds. */
    void awaitIdle() {
        for (int attempt = 0; attempt < 50; attempt++) {
            double before = cpuSeconds();
            pause(100);
            if (cpuSeconds() - before < 0.025) return; // the clock ticks every 0.01 s
        }
    }

    /** The resident memory of the largest member in MiB. */
    long residentMib() {
        return residentMibOfEach().stream().max(Long::compare).orElse(0L);
    }

    /** The resident memory of each member in MiB. */
    List<Long> residentMibOfEach() {
        return processes.stream().map(ServerUnderTest::residentMib).toList();
    }

    private static long residentMib(ExternalMember process) {
        return read(process, "status")
                .lines()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
                .sum();
    }

    private static String read(ExternalMember process, String file) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(process.pid()), file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        processes.forEach(ExternalMember::close);
        List<Path> files;
        try (var walk = Files.walk(dataDir)) {
            files = walk.sorted(Comparator.reverseOrder()).toList();
        }
        for (var file : files) Files.delete(file);
    }
}
