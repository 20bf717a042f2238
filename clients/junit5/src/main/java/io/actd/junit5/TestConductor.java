package io.actd.junit5;

import io.actd.client.Store;
import io.actd.testkit.TcpProxy.Link;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs an application in several JVMs, which are called nodes, and injects faults into the links between nodes and
 * members. The methods of an {@link ActdTest} can have a parameter of this type.
 *
 * <pre>{@code
 * conductor.start(Application.of(Shop.class).withSeedNodes("shop"), "a", "b", "c");
 * conductor.node("a").awaitLog("the singleton runs");
 * conductor.isolate("a");
 * conductor.node("a").awaitExit();
 * }</pre>
 *
 * <p>The nodes of a test are killed after that test. Those of a {@code @BeforeAll} method run until the end of the
 * class, and are {@linkplain #heal healed} after each test.
 *
 * <p>The ends of a link are the names of nodes or of {@linkplain ActdMember#name members}. A link carries Artery, the
 * calls to the store, and the traffic between members, including embedded ones. It never carries the test's own
 * connections. The methods throw an {@link IllegalArgumentException} for an unknown name, and for a link between two
 * members that are not {@linkplain ActdTest#processes processes}.
 */
public final class TestConductor {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]*");

    private final ActdCluster cluster;
    private final List<ActdNode> nodes = new CopyOnWriteArrayList<>();
    private final NodeConfigs configs;

    TestConductor(ActdCluster cluster) {
        this.cluster = cluster;
        this.configs = new NodeConfigs(cluster, nodes);
    }

    /**
     * Starts a JVM for each name, and does not wait for them. {@link #enterBarrier} and {@link ActdNode#awaitLog} do.
     *
     * @param names of letters, digits, {@code -} and {@code _}, which no other node or member has
     * @return the new nodes
     * @throws IllegalStateException on Windows
     */
    public synchronized List<ActdNode> start(Application application, String... names) {
        if (names.length == 0) throw new IllegalArgumentException("name at least one node");
        var taken = new HashSet<>(names());
        for (var name : names) {
            if (!NAME.matcher(name).matches()) throw new IllegalArgumentException("not a name for a node: " + name);
            if (!taken.add(name)) throw new IllegalArgumentException("a node or a member is already named " + name);
        }
        var added = Stream.of(names)
                .map(name -> new ActdNode(name, application, List.of(names), cluster, configs))
                .toList();
        nodes.addAll(added);
        added.forEach(ActdNode::start);
        return added;
    }

    /** Returns the node with this name. */
    public ActdNode node(String name) {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("no node is named " + name + "; there are " + nodes));
    }

    /** All nodes, dead or alive, in the order of their first start. */
    public List<ActdNode> nodes() {
        return List.copyOf(nodes);
    }

    /**
     * Returns a new client of the embedded store, or else of the members of {@link ActdTest}. The caller closes it.
     *
     * @throws IllegalStateException if there is no store
     */
    public Store connect() {
        var embedded = nodes.stream()
                .filter(node -> node.application().hasEmbeddedStore())
                .map(ActdNode::memberUrl)
                .collect(Collectors.joining(","));
        return embedded.isEmpty() ? cluster.connect() : cluster.connect(embedded);
    }

    /**
     * Waits until the nodes have called {@link ThisNode#enterBarrier}, and then lets them all continue. A barrier can
     * be used again.
     *
     * @param names the nodes to wait for; without names, all except those that the test has ended or seen to exit
     * @throws AssertionError if one of them exits, or does not arrive in time
     */
    public void enterBarrier(String barrier, String... names) {
        var awaited = names.length == 0
                ? nodes.stream().filter(node -> !node.isExitExpected())
                : Stream.of(names).distinct().map(this::node);
        var arrivals = awaited.map(node -> node.awaitBarrier(barrier)).toList();
        try {
            for (var arrival : arrivals) Files.delete(arrival);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Cuts a link. Its connections stay open, but no data arrives. As with TCP in a real partition, that data arrives
     * when the link works again, unless the connection has been closed.
     */
    public void blackhole(String first, String second, Direction direction) {
        links(first, second, direction).forEach(Link::block);
    }

    /** Cuts all links between this side and the other nodes and members, in both directions. */
    public void isolate(String... side) {
        var others = new ArrayList<>(names());
        others.removeAll(List.of(side));
        if (side.length == 0 || others.isEmpty()) throw new IllegalArgumentException("a partition needs two sides");
        var links = new ArrayList<Link>();
        for (var name : side) {
            for (var other : others) links.addAll(links(name, other, Direction.BOTH));
        }
        links.forEach(Link::block);
    }

    /** Delays all data of a link by this time, which must not be negative. */
    public void delay(String first, String second, Direction direction, Duration time) {
        if (time.isNegative()) throw new IllegalArgumentException("a delay cannot be negative: " + time);
        links(first, second, direction).forEach(link -> link.delay(time));
    }

    /** Limits the bandwidth that the connections of a link share in each direction. It must be positive. */
    public void throttle(String first, String second, Direction direction, long bitsPerSecond) {
        if (bitsPerSecond <= 0) throw new IllegalArgumentException("a bandwidth must be positive: " + bitsPerSecond);
        links(first, second, direction).forEach(link -> link.throttle(bitsPerSecond));
    }

    /** Ends all faults of a link. */
    public void passThrough(String first, String second, Direction direction) {
        links(first, second, direction).forEach(Link::heal);
    }

    /** Ends the faults of all links. */
    public void passThrough() {
        cluster.network().heal();
    }

    /**
     * {@linkplain ActdCluster#heal Heals} the links and the members, resumes the paused nodes, and restarts those that
     * have exited. It waits for the members, but not for the nodes.
     */
    public void heal() {
        cluster.heal();
        nodes.forEach(ActdNode::resume);
        nodes.forEach(ActdNode::start);
    }

    private List<Link> links(String first, String second, Direction direction) {
        for (var name : List.of(first, second)) {
            if (!names().contains(name)) {
                throw new IllegalArgumentException("no node or member is named " + name + "; there are " + names());
            }
        }
        if (first.equals(second)) throw new IllegalArgumentException("a link needs two ends, but both are " + first);
        if (!cluster.settings().processes() && memberNames().containsAll(List.of(first, second))) {
            throw new IllegalArgumentException("a link between two members needs @ActdTest(processes = true)");
        }
        var sending = cluster.network().link(first, second);
        var receiving = cluster.network().link(second, first);
        return switch (direction) {
            case SEND -> List.of(sending);
            case RECEIVE -> List.of(receiving);
            case BOTH -> List.of(sending, receiving);
        };
    }

    private List<String> memberNames() {
        return cluster.members().stream().map(ActdMember::name).toList();
    }

    private List<String> names() {
        return Stream.concat(nodes.stream().map(ActdNode::name), memberNames().stream())
                .toList();
    }

    /** Kills and forgets all nodes except the oldest ones, of which this many remain. */
    synchronized void retainNodes(int count) {
        while (nodes.size() > count) nodes.remove(nodes.size() - 1).close();
    }
}
