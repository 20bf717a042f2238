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
    private static final String OURS = "actd-";

    private final String bridge = OURS + ProcessHandle.current().pid();
    private final String subnet = "198.18." + ProcessHandle.current().pid() % 256 + ".";
    private final Map<String, Integer> places = new HashMap<>(); // the number of each member's veth pair

    private NetworkNamespaces() {}

    /** Whether this process may create network namespaces. */
    static boolean isPossible() {
        String probe = OURS + "probe-" + ProcessHandle.current().pid();
        boolean possible = ip("netns add " + probe).exitCode() == 0;
        if (possible) {
            must("netns del " + probe);
        }
        return possible;
    }

    /** Creates the bridge and connects this process to it. */
    static NetworkNamespaces lay() {
        removeWhatTheDeadLeft();
        NetworkNamespaces cables = new NetworkNamespaces();
        must("link add " + cables.bridge + " type bridge");
        must("addr add " + cables.subnet + "254/24 dev " + cables.bridge);
        must("link set " + cables.bridge + " up");
        return cables;
    }

    /** The same server in its own network namespace, connected to the bridge. */
    ServerConfig connect(ServerConfig config) {
        int place = places.size() + 1;
        places.put(config.name(), place);
        String namespace = bridge + "-" + place;
        must("netns add " + namespace);
        must("link add " + cable(place) + " type veth peer name eth0 netns " + namespace);
        must("-n " + namespace + " addr add " + subnet + place + "/24 dev eth0");
        must("-n " + namespace + " link set lo up");
        must("-n " + namespace + " link set eth0 up");
        must("link set " + cable(place) + " master " + bridge + " up");
        var at = config.address();
        return config.at(new ServerConfig.Address(subnet + place, at.clientPort(), at.peerPort(), at.peerPort()))
                .startedBy(List.of("ip", "netns", "exec", namespace));
    }

    void pull(String member) {
        must("link set " + cable(places.get(member)) + " down");
    }

    /** Brings all veth links up. */
    void plugIn() {
        places.values().forEach(place -> must("link set " + cable(place) + " up"));
    }

    private String cable(int place) {
        return bridge + "." + place;
    }

    @Override
    public void close() {
        places.values().forEach(place -> must("netns del " + bridge + "-" + place)); // this also removes the veth pair
        must("link del " + bridge);
    }

    /** Removes the namespaces and bridges that killed test runs left behind. */
    private static void removeWhatTheDeadLeft() {
        names("netns list").filter(NetworkNamespaces::isOfTheDead).forEach(namespace -> must("netns del " + namespace));
        names("-brief link show type bridge")
                .filter(NetworkNamespaces::isOfTheDead)
                .forEach(left -> must("link del " + left));
    }

    private static Stream<String> names(String list) {
        return must(list).lines().map(line -> line.split("\\s")[0]);
    }

    private static boolean isOfTheDead(String name) {
        String[] words = name.split("-");
        return name.startsWith(OURS)
                && words[1].matches("[0-9]+")
                && ProcessHandle.of(Long.parseLong(words[1])).isEmpty();
    }

    private static String must(String words) {
        ExternalCommand.Result result = ip(words);
        if (result.exitCode() != 0) {
            throw new IllegalStateException("ip " + words + ": " + result.all());
        }
        return result.out();
    }

    private static ExternalCommand.Result ip(String words) {
        return ExternalCommand.run(List.of("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; exec ip " + words), Map.of(), "");
    }
}
