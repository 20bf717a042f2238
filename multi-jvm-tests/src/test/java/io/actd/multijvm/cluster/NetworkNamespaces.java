package io.actd.multijvm.cluster;

import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Gives each member its own network stack, as on a separate host: a network namespace with a veth pair to a bridge,
 * which clients use too. When a veth link is down, packets are dropped silently. Only root can create the namespaces.
 *
 * <p>The addresses are from the range reserved for network tests (RFC 2544) and are not reachable from other hosts.
 */
final class NetworkNamespaces implements AutoCloseable {
    private static final String PREFIX = "actd-";

    private final String bridge = PREFIX + ProcessHandle.current().pid();
    private final String subnet = "198.18." + ProcessHandle.current().pid() % 256 + ".";
    private final Map<String, Integer> indexes = new HashMap<>(); // the number of each member's veth pair

    private NetworkNamespaces() {}

    /** Whether this process may create network namespaces. */
    static boolean isPossible() {
        String probe = PREFIX + "probe-" + ProcessHandle.current().pid();
        boolean possible = ip("netns add " + probe).exitCode() == 0;
        if (possible) runOrFail("netns del " + probe);
        return possible;
    }

    /** Creates the bridge and connects this process to it. */
    static NetworkNamespaces create() {
        removeLeftovers();
        NetworkNamespaces namespaces = new NetworkNamespaces();
        runOrFail("link add " + namespaces.bridge + " type bridge");
        runOrFail("addr add " + namespaces.subnet + "254/24 dev " + namespaces.bridge);
        runOrFail("link set " + namespaces.bridge + " up");
        return namespaces;
    }

    /**
     * The same server in its own network namespace, connected to the bridge. {@code ip netns exec} would also copy the
     * mounts, so that a parallel test could no longer unmount its {@link PowerLossDisk}.
     */
    ServerConfig connect(ServerConfig config) {
        int index = indexes.size() + 1;
        indexes.put(config.name(), index);
        String namespace = bridge + "-" + index;
        runOrFail("netns add " + namespace);
        runOrFail("link add " + vethName(index) + " type veth peer name eth0 netns " + namespace);
        runOrFail("-n " + namespace + " addr add " + subnet + index + "/24 dev eth0");
        runOrFail("-n " + namespace + " link set lo up");
        runOrFail("-n " + namespace + " link set eth0 up");
        runOrFail("link set " + vethName(index) + " master " + bridge + " up");
        var at = config.address();
        return config.at(new ServerConfig.Address(subnet + index, at.clientPort(), at.peerPort(), at.peerPort()))
                .startedBy(List.of("nsenter", "--net=/run/netns/" + namespace));
    }

    void pull(String member) {
        runOrFail("link set " + vethName(indexes.get(member)) + " down");
    }

    /** Brings all veth links up. */
    void plugIn() {
        indexes.values().forEach(index -> runOrFail("link set " + vethName(index) + " up"));
    }

    private String vethName(int index) {
        return bridge + "." + index;
    }

    @Override
    public void close() {
        indexes.values()
                .forEach(index -> runOrFail("netns del " + bridge + "-" + index)); // this also removes the veth pair
        runOrFail("link del " + bridge);
    }

    /** Removes the namespaces and bridges that killed test runs left behind. */
    private static void removeLeftovers() {
        names("netns list")
                .filter(NetworkNamespaces::isLeftover)
                .forEach(namespace -> runOrFail("netns del " + namespace));
        names("-brief link show type bridge")
                .filter(NetworkNamespaces::isLeftover)
                .forEach(left -> runOrFail("link del " + left));
    }

    private static Stream<String> names(String list) {
        return runOrFail(list).lines().map(line -> line.split("\\s")[0]);
    }

    private static boolean isLeftover(String name) {
        String[] args = name.split("-");
        return name.startsWith(PREFIX)
                && args[1].matches("[0-9]+")
                && ProcessHandle.of(Long.parseLong(args[1])).isEmpty();
    }

    private static String runOrFail(String args) {
        ExternalCommand.Result result = ip(args);
        if (result.exitCode() != 0) throw new IllegalStateException("ip " + args + ": " + result.all());
        return result.out();
    }

    private static ExternalCommand.Result ip(String args) {
        return ExternalCommand.run(List.of("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; exec ip " + args), Map.of(), "");
    }
}
