package io.actd.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.examples.auctions.AuctionService;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdNode;
import io.actd.junit5.ActdTest;
import io.actd.junit5.Application;
import io.actd.junit5.TestConductor;
import io.actd.testkit.Polling;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the auction service in several JVMs, each with a member of the store. No bid may be lost, and neither an auction
 * nor the janitor may ever run on two nodes at once.
 */
@ActdTest(members = 0, tls = true)
@Tag("slow")
class AuctionServiceIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 300));
    private static final String JANITOR = "the janitor";
    private static final Pattern LIFECYCLE =
            Pattern.compile("^(\\S+) INFO +(auction \\S+|the janitor) (started|stopped)");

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

    /** A node has started or stopped an actor. */
    private record Transition(Instant time, ActdNode node, String actor, boolean started) {}

    private final TestConductor conductor;
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<CompletableFuture<Void>> bidders = new ArrayList<>();

    /** The ends of the actors of killed nodes, which are in no log. */
    private final List<Transition> killedActors = new ArrayList<>();

    /**
     * For each auction, the last acknowledged bid. The amounts are 1, 2, 3 and so on, so it is also the number of bids.
     */
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();

    private volatile boolean bidding = true;

    AuctionServiceIT(TestConductor conductor) {
        this.conductor = conductor;
    }

    @AfterEach
    void stopBidders() {
        bidding = false;
        http.shutdownNow();
    }

    @Test
    @Timeout(1200)
    void updatedKilledScaledAndPartitioned_eachBidCountsOnceAndNoActorRunsTwice(ActdCluster cluster)
            throws IOException {
        var nodes = conductor.start(service(), "n1", "n2", "n3");
        nodes.forEach(this::awaitReady);
        var settings = Settings.of(nodes.stream().map(ActdNode::memberUrl).toArray(String[]::new));
        try (var store =
                Store.connect(settings.withTls(cluster.tls().orElseThrow()).withTimeout(TIMEOUT))) {
            while (acknowledged.size() < AUCTIONS) openAuctionWithBidder();
            rescale(store, 4, "0000-0255|0256-0511|0512-0767|0768-1023");
            awaitMoreBids();

            for (var node : nodes.subList(0, UPDATED_NODES).reversed()) {
                node.stop();
                restart(node);
            }
            killOldestNode(store);
            for (int node = 4; node <= MAX_NODES; node++) addReplica(store, "n" + node);
            conductor.nodes().stream().skip(nodes.size()).forEach(ActdNode::stop);
            isolateOldestNode(store, nodes);

            bidding = false;
            bidders.forEach(CompletableFuture::join);
            assertEachBidIsCountedOnce(store);
            assertClosedAuctionIsDeleted(store);
            for (var id : acknowledged.keySet()) hostOf("auction " + id);
        }
    }

    private static Application service() throws IOException {
        var service = Application.of(AuctionService.class)
                .withSeedNodes("auctions")
                .withEmbeddedStore()
                .withConfig(node -> """
                        include classpath("auctions.conf")
                        HOST = "127.0.0.1"
                        auctions { http-host = ${HOST}, http-port = %d }
                        """.formatted(node.port("http")))
                .withJvmOptions(MavenProjects.JVM_OPTIONS.split(" +"))
                .withJvmOptions("-Xmx512m", "-Dlogback.configurationFile=logback-with-instants.xml");
        return USES_AOT_CACHE ? service.withJvmOptions(aotCacheOptions()) : service;
    }

    private void awaitReady(ActdNode node) {
        await("the readiness of " + node, () -> {
            assertTrue(node.isAlive(), node + " has exited");
            return send(node, "GET", "/ready").filter(response -> response.statusCode() == 200);
        });
    }

    private void restart(ActdNode node) {
        node.restart();
        awaitReady(node);
        awaitMoreBids();
    }

    /** The oldest node runs the shard coordinators and the janitor. */
    private void killOldestNode(Store store) {
        var oldest = hostOf(JANITOR);
        makeLeader(store, oldest);
        oldest.kill();
        runningActors().forEach((actor, node) -> {
            if (node == oldest) killedActors.add(new Transition(Instant.now(), node, actor, false));
        });
        rescale(store, 2, "0000-0511|0512-1023");
        awaitMoreBids();
        restart(oldest);
    }

    private void addReplica(Store store, String name) throws IOException {
        conductor.start(service(), name).forEach(this::awaitReady);
        awaitMoreBids();
        assertEquals(
                Map.of(false, 3L, true, conductor.nodes().size() - 3L),
                store.cluster().members().stream()
                        .collect(Collectors.partitioningBy(member -> member.learner(), Collectors.counting())));
    }

    /**
     * Cuts off a node that has the janitor, an auction with a bidder, and the leader of the store. The split brain
     * resolver downs it, because it cannot get the lease. The others must survive, and take its actors over.
     */
    private void isolateOldestNode(Store store, List<ActdNode> nodes) {
        var oldest = hostOf(JANITOR);
        while (acknowledged.keySet().stream().noneMatch(id -> hostOf("auction " + id) == oldest)) {
            openAuctionWithBidder();
        }
        makeLeader(store, oldest);

        conductor.isolate(oldest.name());
        oldest.awaitExit();
        awaitMoreBids();
        assertNotSame(oldest, hostOf(JANITOR));
        assertEquals(
                List.of(oldest), nodes.stream().filter(node -> !node.isAlive()).toList());
        conductor.passThrough();
    }

    private void makeLeader(Store store, ActdNode node) {
        store.cluster().moveLeader(store.cluster().status(node.memberUrl()).memberId());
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
        hostOf(JANITOR).awaitLog("deleted the events of auction\\|" + id);
        var keys = store.get(Op.get(Keys.prefix("pekko/")).keysOnly()).keyValues().stream()
                .map(KeyValue::key);
        assertEquals(List.of(), keys.filter(key -> key.toString().contains(id)).toList());
    }

    private ActdNode hostOf(String actor) {
        return await(
                "a node that runs " + actor,
                () -> Optional.ofNullable(runningActors().get(actor)));
    }

    /** Returns the node of each running actor. Fails if an actor has ever started while it ran elsewhere. */
    private Map<String, ActdNode> runningActors() {
        // A start that is logged while the logs are being read may follow a stop that was not read.
        var now = Instant.now();
        var transitions = new ArrayList<>(killedActors);
        conductor.nodes().forEach(node -> transitions.addAll(loggedTransitions(node)));
        transitions.removeIf(transition -> transition.time().isAfter(now));
        transitions.sort(Comparator.comparing(Transition::time));
        var running = new HashMap<String, ActdNode>();
        for (var transition : transitions) {
            if (!transition.started()) running.remove(transition.actor(), transition.node());
            else assertNull(running.put(transition.actor(), transition.node()), "it still ran at " + transition);
        }
        return running;
    }

    private static List<Transition> loggedTransitions(ActdNode node) {
        return node.log().stream()
                .flatMap(line -> LIFECYCLE.matcher(line).results())
                .map(line -> new Transition(
                        Instant.parse(line.group(1)),
                        node,
                        line.group(2),
                        line.group(3).equals("started")))
                .toList();
    }

    /**
     * The JVM accepts the cache only if the class path begins with the jars of the server, in the order of their names.
     */
    private static String[] aotCacheOptions() throws IOException {
        var server = MavenProjects.ROOT.resolve("node/target/actd");
        var entries = new LinkedHashMap<Path, String>();
        Stream.of(
                        MavenProjects.list(server.resolve("lib")).stream().sorted(),
                        Stream.of(Path.of("target/classes"), Path.of("target/test-classes")),
                        Stream.of(Files.readString(Path.of("target/classpath")).split(":"))
                                .map(Path::of))
                .flatMap(paths -> paths)
                .forEach(path -> entries.putIfAbsent(path.getFileName(), path.toString()));
        return new String[] {
            "-XX:+UseCompactObjectHeaders",
            "-XX:AOTCache=" + server.resolve("actd.aot"),
            "-cp",
            String.join(":", entries.values())
        };
    }

    private void openAuctionWithBidder() {
        var id = open(3600);
        acknowledged.put(id, 0L);
        bidders.add(startBidder(id));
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
            var nodes = conductor.nodes().stream().filter(ActdNode::isAlive).toList();
            if (nodes.isEmpty()) return Optional.empty();
            var node = nodes.get(ThreadLocalRandom.current().nextInt(nodes.size()));
            return send(node, "POST", path).filter(response -> response.statusCode() != 503);
        });
    }

    private Optional<HttpResponse<String>> send(ActdNode node, String method, String path) {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.port("http") + path))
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

    private void awaitTrue(String what, BooleanSupplier condition) {
        await(what, () -> Optional.of(true).filter(unused -> condition.getAsBoolean()));
    }

    private <T> T await(String what, Supplier<Optional<T>> value) {
        return Polling.await(what, TIMEOUT, Duration.ofMillis(100), value);
    }
}
