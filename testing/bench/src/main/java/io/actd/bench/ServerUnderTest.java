package io.actd.bench;

import static com.google.common.io.Files.fileTraverser;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Streams;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.io.Resources;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** A server under test: one process or a cluster, with new data directories, on the loopback interface. */
final class ServerUnderTest implements AutoCloseable {
    /** Long enough for any operation on a large store. */
    static final Duration TIMEOUT = Duration.ofHours(1);

    /** {@code testing/bench/run} has built actd, and no launcher may build it again during a measurement. */
    static final Map<String, String> ENVIRONMENT = Map.of("ACTD_NO_REBUILD", "1");

    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    final String name;

    /** Whether clients and peers use mutual TLS, which {@link #channel} does not support. */
    final boolean tls;

    private final List<Integer> clientPorts = new ArrayList<>();

    /** By client port. */
    private final Map<Integer, String> peerUrls = new HashMap<>();

    /** By client port, for the members whose peers connect to another URL than the one on which they listen. */
    private final Map<Integer, String> advertisedPeerUrls = new HashMap<>();

    private final Path workDir;
    private final Path dataDir;
    private final List<ExternalMember> processes = new ArrayList<>();
    private final Set<ExternalMember> crashed = ConcurrentHashMap.newKeySet();
    private final List<String> commonFlags =
            new ArrayList<>(List.of("--quota-backend-bytes=8000000000", "--log-level=error"));
    private long startMillis;

    ServerUnderTest(String name, int members, boolean tls, Path workDir) throws IOException {
        this.name = name;
        this.tls = tls;
        for (int member = 0; member < members; member++) {
            clientPorts.add(Ports.free());
            peerUrls.put(clientPorts.getLast(), url(Ports.free()));
        }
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
        commonFlags.addAll(flags);
        if (tls) commonFlags.addAll(Certificates.mutual(workDir));
        else acceptsPut(clientPorts.getFirst()); // fails, but loads the client's classes before the measurement
        long startNanos = System.nanoTime();
        for (int port : clientPorts) launch(command.apply(clientPorts.indexOf(port)), port, "new");
        for (int member = 0; member < processes.size(); member++) awaitServing(member);
        startMillis = (System.nanoTime() - startNanos) / 1_000_000;
        System.err.printf("%s serves after %d ms%s%n", name, startMillis, usesAotCache() ? ", with an AOT cache" : "");
        return this;
    }

    private void launch(List<String> command, int port, String clusterState) {
        var member = memberFlags(port);
        member.put("initial-cluster-state", clusterState);
        var line = new ArrayList<>(command);
        line.addAll(MemberFlags.arguments(member));
        line.addAll(commonFlags);
        processes.add(new ExternalMember(line, ENVIRONMENT, workDir.resolve(name + port + ".log")));
    }

    private Map<String, String> memberFlags(int port) {
        var cluster = clientPorts.stream()
                .map(member -> name + member + "=" + advertisedPeerUrl(member))
                .collect(Collectors.joining(","));
        var flags = MemberFlags.of(name + port, dataDir(port), url(port), peerUrl(port), cluster);
        flags.put("initial-advertise-peer-urls", advertisedPeerUrl(port));
        return flags;
    }

    /** Lets the peers of the member with this client port connect to this URL. Call it before {@link #start}. */
    void advertisePeerUrl(int port, String url) {
        advertisedPeerUrls.put(port, url);
    }

    private String advertisedPeerUrl(int port) {
        return advertisedPeerUrls.getOrDefault(port, peerUrl(port));
    }

    String peerUrl(int port) {
        return Objects.requireNonNull(peerUrls.get(port));
    }

    Path dataDir(int port) {
        return dataDir.resolve("data" + port);
    }

    ExternalMember process(int member) {
        return processes.get(member);
    }

    /** Adds a learner and launches it with an empty directory. Returns its client port. */
    int addLearner(List<String> command) {
        int port = Ports.free();
        peerUrls.put(port, url(Ports.free()));
        var request = MemberAddRequest.newBuilder().addPeerURLs(peerUrl(port)).setIsLearner(true);
        changeMembership(ClusterGrpc.getMemberAddMethod(), request.build());
        clientPorts.add(port);
        launch(command, port, "existing");
        return port;
    }

    /** Waits until a member that has just been launched responds with such a status. */
    void awaitStatus(int port, Predicate<StatusResponse> hasCaughtUp) {
        Polling.await("a member catches up", TIMEOUT, RETRY_INTERVAL, () -> {
            checkAlive();
            try {
                return Optional.of(port).filter(Ports::isOpen).filter(open -> hasCaughtUp.test(status(port)));
            } catch (StatusRuntimeException notYet) {
                return Optional.empty();
            }
        });
    }

    void promote(int port) {
        var request = MemberPromoteRequest.newBuilder().setID(memberId(port));
        changeMembership(ClusterGrpc.getMemberPromoteMethod(), request.build());
    }

    /** Kills a member, removes it from the cluster, and deletes its directory. */
    void remove(int port) throws IOException {
        var request = MemberRemoveRequest.newBuilder().setID(memberId(port));
        kill(port);
        changeMembership(ClusterGrpc.getMemberRemoveMethod(), request.build());
        delete(dataDir(port));
    }

    private static long memberId(int port) {
        return status(port).getHeader().getMemberId();
    }

    /** Repeats the call, which a cluster rejects until its members are connected and in sync. */
    private <Q> void changeMembership(MethodDescriptor<Q, ?> method, Q request) {
        long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
        Polling.await(method.getFullMethodName(), TIMEOUT, RETRY_INTERVAL, () -> {
            try {
                return Optional.of(call(clientPorts.getFirst(), method, request));
            } catch (StatusRuntimeException e) {
                // A status with a cause comes from the connection, and not from a running member.
                if (e.getCause() != null || System.nanoTime() - deadline > 0) throw e;
                return Optional.empty();
            }
        });
    }

    /** Kills the member with this client port for good. */
    private void kill(int port) {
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

    /** Kills one member with SIGKILL. */
    void crash(int member) {
        crashed.add(processes.get(member));
        processes.get(member).kill9();
    }

    /** Starts a stopped member again, and waits until it serves. */
    void relaunch(int member) {
        relaunchWithoutWaiting(member);
        awaitServing(member);
    }

    void relaunchWithoutWaiting(int member) {
        processes.get(member).relaunch();
        crashed.remove(processes.get(member));
    }

    boolean isCrashed(int port) {
        return crashed.contains(processes.get(clientPorts.indexOf(port)));
    }

    /** The processes of all members, except those that {@link #crash} has killed. */
    List<ExternalMember> running() {
        return processes.stream().filter(process -> !crashed.contains(process)).toList();
    }

    /** Throws if a member has exited by itself. */
    void checkAlive() {
        for (var process : running()) {
            if (!process.isAlive()) {
                throw new IllegalStateException(
                        name + " exited with " + process.awaitExit() + ", see " + process.logFile());
            }
        }
    }

    /** Drops the files of stopped members from the page cache, as a reboot does. Needs GNU dd. */
    void evictFromPageCache() throws IOException, InterruptedException {
        var script =
                "find \"$0\" -type f | xargs -I{} dd of={} oflag=nocache conv=notrunc,fdatasync count=0 status=none";
        if (new ProcessBuilder("sh", "-c", script, dataDir.toString())
                        .inheritIO()
                        .start()
                        .waitFor()
                != 0) {
            throw new IOException("cannot evict " + dataDir + " from the page cache");
        }
    }

    /** The length of all members' files. */
    long diskBytes() {
        return bytesBelow(dataDir);
    }

    /** The length of the files below a directory, which may change meanwhile. */
    static long bytesBelow(Path directory) {
        return Streams.stream(fileTraverser().breadthFirst(directory.toFile()))
                .filter(File::isFile)
                .mapToLong(File::length)
                .sum();
    }

    /** Deletes a directory with its contents, if it exists. */
    static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }

    /** Waits until the member accepts a Put; with TLS, until its port is open. */
    void awaitServing(int member) {
        Polling.await(name + " serves", TIMEOUT, Duration.ofMillis(20), () -> {
            checkAlive();
            return Optional.of(clientPorts.get(member))
                    .filter(port -> Ports.isOpen(port) && (tls || (isStandby() ? follows(port) : acceptsPut(port))));
        });
    }

    private boolean isStandby() {
        return commonFlags.stream().anyMatch(flag -> flag.startsWith("--standby-of="));
    }

    /** Whether a standby has its first copy, and has verified it. */
    private static boolean follows(int port) {
        try {
            return standbyStatus(port).getState().getVerifiedRevision() > 0;
        } catch (StatusRuntimeException notYet) {
            return false;
        }
    }

    static StandbyStatus standbyStatus(int port) {
        return call(port, ExtensionGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance())
                .getStandby();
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

    /** The client URLs of all members, separated by commas. */
    String urls() {
        return clientPorts.stream().map(this::url).collect(Collectors.joining(","));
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
            return call(channel, method, request);
        } finally {
            channel.shutdownNow();
        }
    }

    static <Q, R> R call(Channel channel, MethodDescriptor<Q, R> method, Q request) {
        return ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT), request);
    }

    /** The current revision, by a linearizable read. */
    static long revision(int port) {
        return call(port, KVGrpc.getRangeMethod(), Workloads.HOT_GET)
                .getHeader()
                .getRevision();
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

    /** The values of a member's metrics whose names and labels begin with this text. */
    DoubleStream metric(int port, String prefix) throws IOException {
        return Resources.readLines(URI.create(url(port) + "/metrics").toURL(), UTF_8).stream()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))));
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
        return new ResourceUsage(running().stream()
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
        return command.contains("-XX:AOTCache=");
    }

    @Override
    public void close() throws IOException {
        processes.forEach(ExternalMember::close);
        delete(dataDir);
    }
}
