package io.actd.bench;

import com.google.common.base.Stopwatch;
import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.testkit.fault.Fault;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three members of actd or etcd, each on a {@link Volume}. They are identified by their index. */
final class FaultCluster implements Closeable {
    static final List<Integer> MEMBERS = List.of(0, 1, 2);

    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(1);

    /** The direction of a packet, as the faulty member sees it. */
    enum Direction {
        INBOUND,
        OUTBOUND
    }

    final ServerUnderTest server;
    private final Closer resources = Closer.create();

    FaultCluster(String name, Path workDir) throws IOException {
        server = new ServerUnderTest(name, MEMBERS.size(), false, workDir);
        resources.register(server::close);
    }

    /** Starts each member with its client port as its group ID, by which the firewall knows its connections. */
    void start(String launcher, List<String> flags) throws IOException, InterruptedException {
        Commands.run(
                "nft",
                "add table ip faults; flush table ip faults; add counter ip faults dropped;"
                        + " add chain ip faults out { type filter hook output priority 0; };"
                        + " add chain ip faults in { type filter hook input priority 0; }");
        var peerPorts =
                MEMBERS.stream().map(member -> String.valueOf(peerPort(member))).collect(Collectors.joining(","));
        for (int member : MEMBERS) {
            Commands.run(
                    "nft",
                    "add rule ip faults out tcp dport {" + peerPorts + "} skgid",
                    port(member),
                    "ct mark set",
                    port(member));
            resources.register(new Volume(dataDir(member)));
        }
        server.start(
                member -> List.of("setpriv", "--clear-groups", "--regid=" + port(member), launcher),
                Stream.concat(Stream.of("--log-level=info"), flags.stream()).toList());
    }

    /** Drops the packets of the member's connections to and from its peers, until the result is closed. */
    Closeable cutOff(int member) throws IOException {
        return drop(Arrays.stream(Direction.values()).flatMap(direction -> peerPackets(member, direction)));
    }

    /**
     * Drops the data between the member and its peers in one direction, until the result is closed. The last segment of
     * each write has the flag PSH. Bare acknowledgements pass, because without them TCP would stall the other direction
     * too.
     */
    Closeable dropData(int member, Direction direction) throws IOException {
        return drop(peerPackets(member, direction).map(match -> match + " tcp flags psh"));
    }

    /** The firewall's matches for the connections that the member has opened, and for those that it has accepted. */
    private Stream<String> peerPackets(int member, Direction direction) {
        var opened = "ct mark " + port(member);
        return switch (direction) {
            case INBOUND -> Stream.of(opened + " ct direction reply", "tcp dport " + peerPort(member));
            case OUTBOUND -> Stream.of(opened + " ct direction original", "tcp sport " + peerPort(member));
        };
    }

    private static Closeable drop(Stream<String> matches) throws IOException {
        var rules = matches.map(match -> "add rule ip faults in " + match + " counter name dropped drop");
        Commands.run("nft", "reset counter ip faults dropped");
        Commands.run("nft", rules.collect(Collectors.joining(";")));
        return () -> Commands.run("nft", "flush chain ip faults in");
    }

    /** Whether the latest partition has dropped a packet. */
    boolean hasDroppedPackets() throws IOException {
        return !Commands.run("nft", "list counter ip faults dropped").contains("packets 0 ");
    }

    static int next(int member) {
        return (member + 1) % MEMBERS.size();
    }

    int port(int member) {
        return server.ports(ServerUnderTest.Members.ALL).get(member);
    }

    private int peerPort(int member) {
        return URI.create(server.peerUrl(port(member))).getPort();
    }

    /** The client URLs of all members, beginning with this one's. */
    List<String> urls(int first) {
        return Stream.iterate(first, FaultCluster::next)
                .limit(MEMBERS.size())
                .map(member -> server.url(port(member)))
                .toList();
    }

    Path dataDir(int member) {
        return server.dataDir(port(member));
    }

    /** Waits until there is a leader. All members must be healthy. */
    int leader() {
        return server.ports(ServerUnderTest.Members.ALL).indexOf(server.leaderPort());
    }

    /** Returns the member that a fault with this target hits now. All members must be healthy. */
    int select(Fault.Target target) {
        return switch (target) {
            case LEADER -> leader();
            case FOLLOWER -> next(leader());
            default -> throw new IllegalArgumentException("the benchmark has no faults for " + target);
        };
    }

    StatusResponse status(int member) {
        return call(member, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }

    /** Writes a key, with the lease 0 for none, and returns the revision. */
    long put(int member, String key, String value, long lease) {
        var request =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFromUtf8(value));
        return call(member, KVGrpc.getPutMethod(), request.setLease(lease).build())
                .getHeader()
                .getRevision();
    }

    /** The keys that begin with {@code directory/} in this member's store. It needs no leader. */
    List<String> keys(int member, String directory) {
        var request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(directory + "/"))
                .setRangeEnd(ByteString.copyFromUtf8(directory + "0"))
                .setSerializable(true);
        return call(member, KVGrpc.getRangeMethod(), request.build()).getKvsList().stream()
                .map(keyValue -> keyValue.getKey().toStringUtf8())
                .toList();
    }

    /** Makes one call on a new connection, with the clients' deadline. */
    <Q, R> R call(int member, MethodDescriptor<Q, R> method, Q request) {
        var channel = ServerUnderTest.channel(port(member));
        try {
            var options = CallOptions.DEFAULT.withDeadlineAfter(ClientUnderTest.DEADLINE);
            return ClientCalls.blockingUnaryCall(channel, method, options, request);
        } finally {
            channel.shutdownNow();
        }
    }

    /** Waits until the member passes {@code /readyz} and accepts a Put. Returns false if it exits or takes too long. */
    boolean awaitReady(int member) throws InterruptedException {
        var waited = Stopwatch.createStarted();
        while (server.process(member).isAlive() && waited.elapsed().compareTo(RECOVERY_TIMEOUT) < 0) {
            if (isReady(member)) return true;
            Thread.sleep(200);
        }
        return false;
    }

    private boolean isReady(int member) {
        try {
            var connection =
                    URI.create(server.url(port(member)) + "/readyz").toURL().openConnection();
            connection.setReadTimeout(1000);
            connection.getInputStream().close();
            return put(member, "ready", "", 0) > 0;
        } catch (IOException | StatusRuntimeException notYet) {
            return false;
        }
    }

    /** Compacts the whole history. */
    void compact() {
        var request = CompactionRequest.newBuilder()
                .setRevision(put(0, "compaction", "", 0))
                .setPhysical(true);
        call(0, KVGrpc.getCompactMethod(), request.build());
    }

    @Override
    public void close() throws IOException {
        resources.close();
    }
}
