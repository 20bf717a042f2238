package io.actd.multijvm.server;

import io.actd.multijvm.client.Certificates;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.OS;

/**
 * The flags of one server; addresses and directory stay the same over restarts.
 *
 * @param initialCluster value of the flag {@code --initial-cluster}; empty for a cluster of one, or with managed
 *     membership
 * @param launcher words before the command, such as {@code nice}
 */
public record ServerConfig(
        ServerUnderTest target,
        String name,
        String initialCluster,
        Path dataDir,
        Address address,
        List<String> extraFlags,
        Map<String, String> environment,
        List<String> launcher) {

    /**
     * The host and the ports of a server.
     *
     * @param advertisedPeerPort the port that other members use; differs from {@code peerPort} if there is a proxy
     * @param tls whether clients and peers need {@link Certificates}
     */
    public record Address(String host, int clientPort, int peerPort, int advertisedPeerPort, boolean tls) {
        /** An address without TLS. */
        public Address(String host, int clientPort, int peerPort, int advertisedPeerPort) {
            this(host, clientPort, peerPort, advertisedPeerPort, false);
        }

        private String url(int port) {
            return (tls ? "https://" : "http://") + host + ":" + port;
        }
    }

    /** A server on free ports. */
    public static ServerConfig onFreePorts(ServerUnderTest target, Path dataDir, String... extraFlags) {
        int[] ports = Ports.free(2);
        Address address = new Address("127.0.0.1", ports[0], ports[1], ports[1]);
        return new ServerConfig(target, "default", "", dataDir, address, List.of(extraFlags), Map.of(), List.of());
    }

    /**
     * The same servers, each with an {@code --initial-cluster} that names them all. These flags replace their extra
     * flags.
     */
    public static List<ServerConfig> cluster(List<ServerConfig> members, String... flags) {
        String cluster = members.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        return members.stream()
                .map(member -> member.in(cluster, member.name(), flags))
                .toList();
    }

    /** The same server with this name in this cluster. These flags replace its extra flags. */
    public ServerConfig in(String cluster, String memberName, String... flags) {
        return new ServerConfig(target, memberName, cluster, dataDir, address, List.of(flags), environment, launcher);
    }

    /** The same server, run by another program on the same data. */
    public ServerConfig as(ServerUnderTest other) {
        return new ServerConfig(other, name, initialCluster, dataDir, address, extraFlags, environment, launcher);
    }

    /** The same server with another flag in addition. */
    public ServerConfig with(String flag) {
        List<String> flags = Stream.concat(extraFlags.stream(), Stream.of(flag)).toList();
        return new ServerConfig(target, name, initialCluster, dataDir, address, flags, environment, launcher);
    }

    /** The same server with these environment variables in addition to those of the test JVM. */
    public ServerConfig withEnvironment(Map<String, String> variables) {
        return new ServerConfig(target, name, initialCluster, dataDir, address, extraFlags, variables, launcher);
    }

    /** The same server, started through another program such as {@code nice}. */
    public ServerConfig startedBy(List<String> args) {
        List<String> all = Stream.concat(launcher.stream(), args.stream()).toList();
        return new ServerConfig(target, name, initialCluster, dataDir, address, extraFlags, environment, all);
    }

    /** The same server with another data directory or other ports. */
    public ServerConfig with(Path otherDataDir, int otherClientPort, int otherPeerPort) {
        return new ServerConfig(
                target,
                name,
                initialCluster,
                otherDataDir,
                new Address(address.host(), otherClientPort, otherPeerPort, otherPeerPort),
                extraFlags,
                environment,
                launcher);
    }

    /** The same server at another address. */
    public ServerConfig at(Address other) {
        return new ServerConfig(target, name, initialCluster, dataDir, other, extraFlags, environment, launcher);
    }

    /** The port for clients. */
    public int clientPort() {
        return address.clientPort();
    }

    /** The port on which it listens for other members. */
    public int peerPort() {
        return address.peerPort();
    }

    /** {@code host:port} for clients. */
    public String endpoint() {
        return address.host() + ":" + address.clientPort();
    }

    /** The URL that clients use. */
    public String clientUrl() {
        return address.url(address.clientPort());
    }

    /** The URL that other members use. */
    public String peerUrl() {
        return address.url(address.advertisedPeerPort());
    }

    /** The directory of the log, unless a flag changes it. */
    public Path walDir() {
        return dataDir.resolve("member").resolve("wal");
    }

    List<String> commandLine() {
        List<String> args = new ArrayList<>();
        // A test run in the background ignores SIGINT. Without GNU env the server would inherit that.
        if (OS.LINUX.isCurrentOs()) args.addAll(List.of("env", "--default-signal=INT,TERM"));
        args.addAll(launcher);
        args.addAll(target.command());
        String cluster = initialCluster.isEmpty() ? name + "=" + peerUrl() : initialCluster;
        var flags = MemberFlags.of(name, dataDir, clientUrl(), peerUrl(), cluster);
        flags.put("listen-peer-urls", address.url(address.peerPort()));
        if (initialCluster.isEmpty() && MemberFlags.isManaged(extraFlags)) flags.remove("initial-cluster");
        flags.put("logger", "zap");
        args.addAll(MemberFlags.arguments(flags));
        if (address.tls()) args.addAll(Certificates.memberFlags());
        args.addAll(extraFlags);
        return args;
    }
}
