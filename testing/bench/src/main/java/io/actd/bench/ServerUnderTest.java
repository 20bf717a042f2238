package io.actd.bench;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A server under test: one process or a cluster, with new data directories, on the loopback interface. */
final class ServerUnderTest implements AutoCloseable {
    /** The number of voters with managed membership. */
    static final int VOTERS = 3;

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    final String name;

    /** Whether clients and peers use mutual TLS, which {@link #channel} does not support. */
    final boolean tls;

    private final List<Integer> clientPorts;
    private final Path workDir;
    private final Path dataDir;
    private final List<ExternalMember> processes = new ArrayList<>();
    private long startMillis;

    ServerUnderTest(String name, int members, int firstPort, boolean tls, Path workDir) throws IOException {
        this.name = name;
        this.tls = tls;
        this.clientPorts = IntStream.range(0, members)
                .mapToObj(i -> firstPort + 2 * i)
                .collect(Collectors.toCollection(ArrayList::new));
        this.workDir = workDir;
        this.dataDir = Files.createTempDirectory(workDir, name);
    }

    /** Starts the members with additional flags, waits until all serve, and reports the time that this took. */
    ServerUnderTest start(String command, List<String> flags) throws IOException, InterruptedException {
        return start(member -> List.of(command), flags);
    }

    /** Like {@link #start(String, List)}, with a command line for each member's index. */
    ServerUnderTest start(IntFunction<List<String>> command, List<String> flags)
            throws IOException, InterruptedException {
        var cluster = clientPorts.stream()
                .map(port -> name + port + "=" + url(port + 1))
                .collect(Collectors.joining(","));
        var common = new ArrayList<>(List.of("--quota-backend-bytes=8000000000", "--log-level=error"));
        if (tls) common.addAll(Certificates.mutual(workDir));
        else acceptsPut(clientPorts.getFirst()); // fails, but loads the client's classes before the measurement
        long startNanos = System.nanoTime();
        for (int port : clientPorts) {
            var member = MemberFlags.of(name + port, dataDir.resolve("data" + port), url(port), url(port + 1), cluster);
            if (MemberFlags.isManaged(flags)) member.remove("initial-cluster");
            var line = new ArrayList<>(command.apply(clientPorts.indexOf(port)));
            line.addAll(common);
            line.addAll(MemberFlags.arguments(member));
            line.addAll(flags);
            processes.add(new ExternalMember(line, Map.of(), workDir.resolve(name + port + ".log")));
        }
        for (int member = 0; member < processes.size(); member++) awaitServing(member);
        startMillis = (System.nanoTime() - startNanos) / 1_000_000;
        System.err.printf("%s serves after %d ms%s%n", name, startMillis, usesAotCache() ? ", with an AOT cache" : "");
        return this;
    }

    /** Like {@link #start}, with managed membership. */
    ServerUnderTest startManaged(String command, List<String> flags, Duration gracePeriod)
            throws IOException, InterruptedException {
        var all = new ArrayList<>(MemberFlags.managed(
                clientPorts.stream().limit(VOTERS).map(port -> name + port).toList(),
                clientPorts.stream().map(port -> url(port + 1)).toList(),
                dataDir));
        all.add("--voter-grace-period=" + gracePeriod.toSeconds() + "s");
        all.addAll(flags);
        return start(command, all);
    }

    /** Kills the member with this client port for good. */
    void kill(int port) {
        int member = clientPorts.indexOf(port);
        clientPorts.remove(member);
        processes.remove(member).close();
    }

    /** Stops all members with SIGTERM, starts them again, and waits until they serve. */
    void restartAll() {
        processes.forEach(process -> process.signal("TERM"));
        processes.forEach(ExternalMember::awaitExit);
        processes.forEach(ExternalMember::relaunch);
        for (int member = 0; member < processes.size(); member++) awaitServing(member);
    }

    /** Stops one member with SIGTERM, starts it again, and waits until it serves. */
    void restart(int member) {
        processes.get(member).terminate();
        processes.get(member).relaunch();
        awaitServing(member);
    }

    /** Waits until the member accepts a Put; with TLS, until its port is open. */
    private void awaitServing(int member) {
        var process = processes.get(member);
        Polling.await(name + " serves", TIMEOUT, Duration.ofMillis(5), () -> {
            if (!process.isAlive()) throw new IllegalStateException(name + " exited, see " + process.logFile());
            return Optional.of(clientPorts.get(member)).filter(port -> Ports.isOpen(port) && (tls || acceptsPut(port)));
        });
    }

    private static boolean acceptsPut(int port) {
        try {
            return call(port, KVGrpc.getPutMethod(), Workloads.HOT_PUT).hasHeader();
        } catch (StatusRuntimeException notYet) {
            return false;
        }
    }

    /** A directory that is deleted with the members' data. */
    Path newDirectory() throws IOException {
        return Files.createTempDirectory(dataDir, "load");
    }

    String url(int clientPort) {
        return (tls ? "https" : "http") + "://127.0.0.1:" + clientPort;
    }

    /** Opens a connection, which the caller must shut down. */
    static ManagedChannel channel(int port) {
        return NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    /** Makes one call on a new connection, and waits for its response. */
    static <Q, R> R call(int port, MethodDescriptor<Q, R> method, Q request) {
        var channel = channel(port);
        try {
            return ClientCalls.blockingUnaryCall(
                    channel, method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT), request);
        } finally {
            channel.shutdownNow();
        }
    }

    /** The client port of the current leader. Waits until there is one. */
    int leaderPort() {
        return Polling.await(name + " has a leader", TIMEOUT, () -> clientPorts.stream()
                .filter(ServerUnderTest::isLeader)
                .findFirst());
    }

    /** The leader's term, which every election raises. */
    long term() {
        return status(leaderPort()).getRaftTerm();
    }

    static StatusResponse status(int port) {
        return call(port, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    private static boolean isLeader(int port) {
        var status = status(port);
        return status.getLeader() == status.getHeader().getMemberId();
    }

    /** The client ports of these members. */
    List<Integer> ports(Members members) {
        return switch (members) {
            case LEADER -> List.of(leaderPort());
            case FOLLOWER -> List.of(clientPorts.get((clientPorts.indexOf(leaderPort()) + 1) % clientPorts.size()));
            case REPLICAS ->
                clientPorts.stream().filter(port -> status(port).getIsLearner()).toList();
            case ALL -> List.copyOf(clientPorts);
        };
    }

    /** Starts new members of actd or of etcd. */
    interface Starter {
        ServerUnderTest start(int members) throws IOException, InterruptedException;
    }

    /** The members that a workload uses. */
    enum Members {
        LEADER,
        FOLLOWER,
        REPLICAS,
        ALL
    }

    /** Begins to measure the members' CPU time and memory. */
    ResourceUsage usage() throws IOException {
        return new ResourceUsage(processes.stream()
                .map(process -> Path.of("/proc/" + process.pid()))
                .toList());
    }

    /** Begins to measure the member with this client port. */
    ResourceUsage usage(int port) throws IOException {
        return new ResourceUsage(List.of(
                Path.of("/proc/" + processes.get(clientPorts.indexOf(port)).pid())));
    }

    /** The time from the first launch of the members until all served. */
    long startMillis() {
        return startMillis;
    }

    boolean usesAotCache() throws IOException {
        var command = Files.readString(Path.of("/proc/" + processes.getFirst().pid(), "cmdline"));
        return command.contains("-XX:AOTCache=") || command.contains("-XX:SharedArchiveFile=");
    }

    @Override
    public void close() throws IOException {
        processes.forEach(ExternalMember::close);
        MoreFiles.deleteRecursively(dataDir, RecursiveDeleteOption.ALLOW_INSECURE);
    }
}
