package io.actd.examples;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.SocketOwner;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the auction service with its script. Each node is a process with a member of the store, and all connections
 * between the nodes pass proxies. All processes append to one log file, so the order of its lines is the order in time.
 */
@Tag("slow")
class AuctionServiceIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 300));
    private static final Pattern LIFECYCLE = Pattern.compile("node (\\d+) .* auction (\\S+) (started|stopped)");
    private static final Pattern KILLED = Pattern.compile("the test has killed node (\\d)");
    private static final Pattern JANITOR = Pattern.compile("the janitor runs in process (\\d+)");

    /** The nodes beyond the third join later and leave again. {@code EmbeddedStoreIT} also tests a fourth node. */
    private static final int MAX_NODES = TestSize.of(3, 5);

    private static final int AUCTIONS = TestSize.of(3, 6);

    /**
     * The rolling update restarts this many nodes. The last one is node 1, which has formed the cluster.
     * {@code EmbeddedStoreIT} also shuts nodes down and starts them again.
     */
    private static final int UPDATED_NODES = TestSize.of(0, 3);

    /** Whether the nodes load the member's classes from the AOT cache of {@code bin/actd}, and so start faster. */
    private static final boolean USES_AOT_CACHE = TestSize.of(true, false);

    private static final int BIDS_PER_STEP = TestSize.of(2, 10);

    /** It leaves CPU time for the nodes that start. */
    private static final Duration BID_INTERVAL = Duration.ofMillis(TestSize.of(800, 100));

    /** The example has fixed ports, so each run gets loopback addresses of its own. */
    private final String subnet = "127.%d.%d."
            .formatted(
                    ThreadLocalRandom.current().nextInt(1, 255),
                    ThreadLocalRandom.current().nextInt(256));

    private final String proxyHost = subnet + 1;
    private final String nodeHost = subnet + 2;
    private final List<TcpProxy> proxies = new ArrayList<>();

    /** The link between each pair of nodes. */
    private final Map<Set<Integer>, TcpProxy.Link> links = new ConcurrentHashMap<>();

    /** The nodes that are running, by their numbers. */
    private final Map<Integer, ProcessHandle> nodes = new ConcurrentHashMap<>();

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<ExternalMember> scripts = new CopyOnWriteArrayList<>();

    /**
     * For each auction, the last acknowledged bid. The amounts are 1, 2, 3 and so on, so it is also the number of bids.
     */
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();

    private volatile boolean bidding = true;

    @TempDir
    Path workingDirectory;

    @TempDir
    Path logs;

    @BeforeEach
    void startProxies() throws IOException {
        for (int node = 1; node <= MAX_NODES; node++) {
            int to = node;
            for (int port : List.of(17350 + node, 18350 + node, 19350 + node)) {
                proxies.add(new TcpProxy(
                        new InetSocketAddress(proxyHost, port),
                        "http://" + nodeHost + ":" + port,
                        socket -> isListening(port) ? route(socket, to) : Optional.empty()));
            }
        }
    }

    /**
     * The others try to connect to a node many times a second while it is down or starts. Finding the owner of each of
     * those sockets would take much of the CPU time.
     */
    private boolean isListening(int port) {
        try (var probe = new Socket(nodeHost, port)) {
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    private Optional<TcpProxy.Route> route(Socket socket, int to) {
        return SocketOwner.of(socket, nodes.entrySet(), node -> node.getValue().pid())
                .map(from -> links.computeIfAbsent(Set.copyOf(List.of(from.getKey(), to)), pair -> new TcpProxy.Link()))
                .map(link -> new TcpProxy.Route(link, link));
    }

    @AfterEach
    void killAll() throws IOException {
        bidding = false;
        scripts.forEach(ExternalMember::close);
        http.shutdownNow();
        for (var proxy : proxies) proxy.close();
    }

    @Test
    @Timeout(1200)
    void updatedKilledScaledAndPartitioned_eachBidCountsOnce() throws Exception {
        startThreeNodes();
        var endpoints = IntStream.rangeClosed(1, 3).mapToObj(this::memberUrl).toArray(String[]::new);
        try (var store = Store.connect(Settings.of(endpoints).withTimeout(TIMEOUT))) {
            while (acknowledged.size() < AUCTIONS) acknowledged.put(open(3600), 0L);
            var bidders = acknowledged.keySet().stream().map(this::startBidder).toList();
            rescale(store, 4, "0000-0255|0256-0511|0512-0767|0768-1023");
            awaitMoreBids();

            for (int node = UPDATED_NODES; node >= 1; node--) {
                stop(node);
                start(node);
            }
            int killed = oldestNode();
            makeLeader(store, killed);
            kill(killed);
            rescale(store, 2, "0000-0511|0512-1023");
            awaitMoreBids();
            start(killed);

            int[] added = IntStream.rangeClosed(4, MAX_NODES).toArray();
            start(added);
            assertEquals(
                    Map.of(false, 3L, true, (long) added.length),
                    store.cluster().members().stream()
                            .collect(Collectors.partitioningBy(member -> member.learner(), Collectors.counting())));
            stop(added);

            int isolated = oldestNode();
            makeLeader(store, isolated);
            isolateUntilItExits(isolated);
            bidding = false;
            bidders.forEach(CompletableFuture::join);

            assertEachBidIsCountedOnce(store);
            assertClosedAuctionIsDeleted(store);
            awaitTrue("all auctions to run", () -> runningAuctions().keySet().containsAll(acknowledged.keySet()));
            kill(IntStream.rangeClosed(1, 3).filter(node -> node != isolated).toArray());
        }
        assertEquals(List.of(workingDirectory.resolve("auctions.etcd")), MavenProjects.list(workingDirectory));
    }

    private void startThreeNodes() throws IOException {
        var script = run();
        var shell = ProcessHandle.of(script.pid()).orElseThrow();
        // The proxies must know the processes before the script names them.
        for (int node = 1; node <= 3; node++) {
            var variable = "NODE=" + node;
            nodes.put(node, await("the process of node " + node, () -> shell.children()
                    .filter(child -> environment(child).contains(variable))
                    .findAny()));
        }
        awaitLine(script, "the service is ready");
        nodes.forEach((node, process) -> awaitLine(script, "process " + process.pid() + " serves .*:808" + node));
    }

    private static List<String> environment(ProcessHandle process) {
        try {
            return List.of(Files.readString(Path.of("/proc/" + process.pid() + "/environ"), ISO_8859_1)
                    .split("\0"));
        } catch (IOException ended) {
            return List.of();
        }
    }

    private void start(int... numbers) throws IOException {
        for (int node : numbers) {
            nodes.put(node, ProcessHandle.of(run("node", "" + node).pid()).orElseThrow());
        }
        for (int node : numbers) {
            await("the readiness of node " + node, () -> send(node, "GET", "/ready")
                    .filter(response -> response.statusCode() == 200));
        }
        awaitMoreBids();
    }

    private void stop(int... numbers) {
        end(ProcessHandle::destroy, numbers);
    }

    private void kill(int... numbers) throws IOException {
        end(ProcessHandle::destroyForcibly, numbers);
        for (int node : numbers) {
            Files.writeString(
                    logs.resolve("output"), "the test has killed node " + node + "\n", StandardOpenOption.APPEND);
        }
    }

    private void end(Consumer<ProcessHandle> signal, int... numbers) {
        for (int node : numbers) signal.accept(nodes.get(node));
        for (int node : numbers) {
            awaitTrue("the end of node " + node, () -> !nodes.get(node).isAlive());
            nodes.remove(node);
        }
    }

    /** The split brain resolver downs the node, because it cannot get the lease. The others must survive. */
    private void isolateUntilItExits(int node) {
        for (int other : nodes.keySet()) {
            if (other != node) links.get(Set.of(node, other)).block();
        }
        end(process -> {}, node);
        awaitMoreBids();
        assertTrue(nodes.values().stream().allMatch(ProcessHandle::isAlive), this::logTail);
        links.values().forEach(TcpProxy.Link::open);
    }

    /** The oldest node runs the shard coordinators and the janitor, which logs its process ID. */
    private int oldestNode() {
        return await("the janitor on a running node", () -> scripts.getFirst().log().all().stream()
                .flatMap(line -> JANITOR.matcher(line).results())
                .reduce((earlier, later) -> later)
                .flatMap(latest -> nodeWithPid(Long.parseLong(latest.group(1)))));
    }

    private Optional<Integer> nodeWithPid(long pid) {
        return nodes.entrySet().stream()
                .filter(node -> node.getValue().pid() == pid)
                .map(Map.Entry::getKey)
                .findAny();
    }

    private void makeLeader(Store store, int node) {
        store.cluster().moveLeader(store.cluster().status(memberUrl(node)).memberId());
    }

    /**
     * Changes the number of the projection's workers, and waits until one of the new ranges of slices has committed.
     */
    private void rescale(Store store, int workers, String ranges) {
        long revision = store.when()
                .then(Op.put("settings/workers", "" + workers))
                .idempotent()
                .commit()
                .revision();
        awaitTrue(
                "a commit by one of " + workers + " workers",
                () -> store.getAll(Keys.prefix("pekko/projection/results/")).keyValues().stream()
                        .anyMatch(offset -> offset.modRevision() > revision
                                && offset.key().toString().matches(".*(" + ranges + ")")));
    }

    private void assertEachBidIsCountedOnce(Store store) {
        acknowledged.forEach((id, amount) -> awaitValue(store, "results/auctions/" + id, "alice bids " + amount));
        assertEquals(
                acknowledged.values().stream().mapToLong(Long::longValue).sum(),
                store.get("results/bids/alice").orElseThrow().asLong());
    }

    private void assertClosedAuctionIsDeleted(Store store) {
        var id = open(0);
        awaitValue(store, "results/auctions/" + id, "sold to nobody for 0");
        awaitLine(scripts.getLast(), "deleted the events of auction\\|" + id);
        var keys = store.get(Op.get(Keys.prefix("pekko/")).keysOnly()).keyValues().stream()
                .map(KeyValue::key);
        assertEquals(List.of(), keys.filter(key -> key.toString().contains(id)).toList());
    }

    /**
     * Returns the number of each running auction's node. Fails if an auction has ever started while it ran elsewhere.
     */
    private Map<String, String> runningAuctions() {
        var running = new HashMap<String, String>();
        for (var line : scripts.getFirst().log().all()) {
            var killed = KILLED.matcher(line);
            if (killed.find()) running.values().removeIf(killed.group(1)::equals);
            var event = LIFECYCLE.matcher(line);
            if (!event.find()) continue;
            if (event.group(3).equals("stopped")) running.remove(event.group(2), event.group(1));
            else assertNull(running.put(event.group(2), event.group(1)), "it still ran on a node: " + line);
        }
        return running;
    }

    private ExternalMember run(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("sh", "-c", "cd \"$0\" && exec \"$@\"", workingDirectory.toString()));
        command.add(Path.of("run-auctions").toAbsolutePath().toString());
        command.addAll(List.of(arguments));
        var environment = new HashMap<>(Map.of(
                "AUCTIONS_HOST",
                proxyHost,
                "BIND_HOST",
                nodeHost,
                "ACTD_JAVA_HOME",
                System.getProperty("java.home"),
                "JDK_JAVA_OPTIONS",
                MavenProjects.JVM_OPTIONS,
                "ACTD_NO_REBUILD",
                "1"));
        if (USES_AOT_CACHE) environment.put("_JAVA_OPTIONS", aotCacheOptions());
        scripts.add(new ExternalMember(command, environment, logs.resolve("output")));
        return scripts.getLast();
    }

    /**
     * The JVM accepts the cache only if the class path begins with the jars of the server, in the order of their names.
     * In {@code _JAVA_OPTIONS}, the property overrides the class path that the script gives.
     */
    private static String aotCacheOptions() throws IOException {
        var server = MavenProjects.ROOT.resolve("node/target/actd");
        var entries = new LinkedHashMap<Path, String>();
        Stream.of(
                        MavenProjects.list(server.resolve("lib")).stream().sorted(),
                        Stream.of(Path.of("target/classes").toAbsolutePath()),
                        Stream.of(Files.readString(Path.of("target/classpath")).split(":"))
                                .map(Path::of))
                .flatMap(paths -> paths)
                .forEach(path -> entries.putIfAbsent(path.getFileName(), path.toString()));
        return "-XX:+UseCompactObjectHeaders '-XX:AOTCache=%s' '-Djava.class.path=%s'"
                .formatted(server.resolve("actd.aot"), String.join(":", entries.values()));
    }

    private String memberUrl(int node) {
        return "http://" + nodeHost + ":1835" + node;
    }

    private String open(int seconds) {
        return post("/auctions?seconds=" + seconds).body().strip();
    }

    /** A rejected bid is acknowledged too, if an earlier attempt whose response was lost has placed it. */
    private CompletableFuture<Void> startBidder(String id) {
        return CompletableFuture.runAsync(
                () -> {
                    for (long amount = 1; bidding; amount++) {
                        var response = post("/auctions/" + id + "?bidder=alice&amount=" + amount);
                        if (response.statusCode() != 200) {
                            assertEquals("the highest bid is " + amount + "\n", response.body());
                        }
                        acknowledged.put(id, amount);
                        LockSupport.parkNanos(BID_INTERVAL.toNanos());
                    }
                },
                Thread::startVirtualThread);
    }

    /** Repeats the request at random nodes until its outcome is known. */
    private HttpResponse<String> post(String path) {
        return await("a response to " + path, () -> {
            int node = ThreadLocalRandom.current().nextInt(1, MAX_NODES + 1);
            if (!nodes.containsKey(node)) return Optional.empty();
            return send(node, "POST", path).filter(response -> response.statusCode() != 503);
        });
    }

    private Optional<HttpResponse<String>> send(int node, String method, String path) {
        var request = HttpRequest.newBuilder(URI.create("http://" + nodeHost + ":808" + node + path))
                .version(HttpClient.Version.HTTP_1_1)
                .method(method, HttpRequest.BodyPublishers.noBody());
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .handle((response, failure) -> Optional.ofNullable(response))
                .join();
    }

    private void awaitMoreBids() {
        Map.copyOf(acknowledged)
                .forEach((id, before) ->
                        awaitTrue("bids for " + id, () -> acknowledged.get(id) >= before + BIDS_PER_STEP));
    }

    private void awaitValue(Store store, String key, String value) {
        await(key + " = " + value, () -> store.get(key).map(KeyValue::asString).filter(value::equals));
    }

    private void awaitLine(ExternalMember script, String regex) {
        var matches = Pattern.compile(regex).asPredicate();
        await(regex, () -> script.log().find(matches));
    }

    private void awaitTrue(String what, BooleanSupplier condition) {
        await(what, () -> Optional.of(true).filter(unused -> condition.getAsBoolean()));
    }

    private <T> T await(String what, Supplier<Optional<T>> value) {
        try {
            return Polling.await(what, TIMEOUT, Duration.ofMillis(100), value);
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + logTail(), e);
        }
    }

    private String logTail() {
        return scripts.getFirst().log().tail(100);
    }
}
