package io.actd.examples;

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
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the auction service with its script, which starts three nodes and three members of actd, and kills processes
 * with SIGKILL. All processes append to one log file, so the order of its lines is the order in time.
 */
@Tag("rotating")
class AuctionServiceIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));
    private static final Pattern LIFECYCLE = Pattern.compile("node (\\d+) .* auction (\\S+) (started|stopped)");

    private final int[] memberPorts = Ports.free(6);
    private final int[] httpPorts = Ports.free(3);
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<ExternalMember> scripts = new ArrayList<>();

    /**
     * For each auction, the last acknowledged bid. The amounts are 1, 2, 3 and so on, so it is also the number of bids.
     */
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();

    /** For the port of each killed node, the number of lines in the log when the node was dead. */
    private final Map<String, Integer> killedAtLine = new HashMap<>();

    private volatile boolean bidding = true;

    @TempDir
    Path workingDirectory;

    @TempDir
    Path logs;

    @AfterEach
    void killAll() {
        bidding = false;
        scripts.forEach(ExternalMember::close);
        http.shutdownNow();
    }

    @Test
    @Timeout(600)
    void nodeAndLeaderKilledUnderLoad_eachBidCountsOnceAndAuctionsComeBack() throws Exception {
        var script = run();
        awaitLine("serving client traffic"); // the members and the nodes each get the whole timeout to start
        awaitLine("the service is ready");
        try (var store = Store.connect(Settings.of(endpoints()).withTimeout(TIMEOUT))) {
            // The node with the singleton is the oldest one, so it also runs the shard coordinators.
            var oldest = awaitLine("node (\\d+) .* the janitor runs").group(1);
            while (acknowledged.size() < 6 || !runningAuctions().containsValue(oldest)) {
                acknowledged.put(open(3600), 0L);
            }

            var bidders = acknowledged.keySet().stream().map(this::startBidder).toList();
            awaitMoreBids(20);
            rescale(store, 2, "0000-0511|0512-1023");
            killLeader(store);
            rescale(store, 4, "0000-0255|0256-0511|0512-0767|0768-1023");
            killNode(oldest);
            rescale(store, 2, "0000-0511|0512-1023");
            awaitMoreBids(20);
            bidding = false;
            bidders.forEach(CompletableFuture::join);

            assertEachBidIsCountedOnce(store);
            assertAuctionsComeBackOnANewNode();
            assertClosedAuctionIsDeleted(store);
            awaitTrue("all auctions to run", () -> runningAuctions().keySet().containsAll(acknowledged.keySet()));
        }
        scripts.getLast().terminate();
        assertEquals(0, script.terminate(), this::logTail);
        assertTrue(IntStream.of(memberPorts).noneMatch(Ports::isOpen));
        assertEquals(List.of(workingDirectory.resolve("auctions.etcd")), MavenProjects.list(workingDirectory));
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

    /**
     * The new node has only the journal to tell it which auctions exist, and what their bids were. It gets no request.
     */
    private void assertAuctionsComeBackOnANewNode() {
        for (int port : httpPorts) {
            if (!killedAtLine.containsKey("" + port)) killNode("" + port);
        }
        httpPorts[0] = Ports.free();
        run("node", "" + httpPorts[0]);
        acknowledged.forEach((id, amount) -> {
            var recovered = awaitLine("node " + httpPorts[0] + " .* auction " + id + " started with (\\d+) bids");
            assertEquals(amount, Long.valueOf(recovered.group(1)), id);
        });
    }

    private void assertClosedAuctionIsDeleted(Store store) {
        var id = open(0);
        awaitValue(store, "results/auctions/" + id, "sold to nobody for 0");
        awaitLine("deleted the events of auction\\|" + id);
        var keys = store.get(Op.get(Keys.prefix("pekko/")).keysOnly()).keyValues().stream()
                .map(KeyValue::key);
        assertEquals(List.of(), keys.filter(key -> key.toString().contains(id)).toList());
    }

    /** Returns the port of each running auction's node. Fails if an auction has ever started while it ran elsewhere. */
    private Map<String, String> runningAuctions() {
        var running = new HashMap<String, String>();
        var lines = lines();
        for (int i = 0; i < lines.size(); i++) {
            for (var killed : killedAtLine.entrySet()) {
                if (killed.getValue() == i) running.values().removeIf(killed.getKey()::equals);
            }
            var event = LIFECYCLE.matcher(lines.get(i));
            if (!event.find()) continue;
            if (event.group(3).equals("stopped")) running.remove(event.group(2), event.group(1));
            else assertNull(running.put(event.group(2), event.group(1)), "it still ran on a node: " + lines.get(i));
        }
        return running;
    }

    private ExternalMember run(String... arguments) {
        var command = new ArrayList<>(List.of("sh", "-c", "cd \"$0\" && exec \"$@\"", workingDirectory.toString()));
        command.add(Path.of("run-auctions").toAbsolutePath().toString());
        command.addAll(List.of(arguments));
        var environment = Map.of(
                "MEMBER_PORTS", join(memberPorts, ","),
                "HTTP_PORTS", join(httpPorts, " "),
                "ACTD_JAVA_HOME", System.getProperty("java.home"),
                "ACTD_JAVA_OPTS", "-XX:TieredStopAtLevel=1",
                "ACTD_NO_REBUILD", "1");
        scripts.add(new ExternalMember(command, environment, logs.resolve("output")));
        return scripts.getLast();
    }

    private static String join(int[] ports, String separator) {
        return IntStream.of(ports).mapToObj(Integer::toString).collect(Collectors.joining(separator));
    }

    private String memberUrl(int index) {
        return "http://127.0.0.1:" + memberPorts[2 * index];
    }

    private String endpoints() {
        return IntStream.range(0, 3).mapToObj(this::memberUrl).collect(Collectors.joining(","));
    }

    private void killLeader(Store store) throws IOException {
        int leader = await("a leader", () -> IntStream.range(0, 3)
                .boxed()
                .filter(i -> {
                    var status = store.cluster().status(memberUrl(i));
                    return status.leaderId() == status.memberId();
                })
                .findAny());
        kill(Files.readString(workingDirectory.resolve("auctions.etcd/m" + (leader + 1) + ".pid")));
    }

    private void killNode(String port) {
        kill(awaitLine("process (\\d+) serves http://127.0.0.1:" + port).group(1));
        killedAtLine.put(port, lines().size());
    }

    private void kill(String pid) {
        var process = ProcessHandle.of(Long.parseLong(pid.strip())).orElseThrow();
        process.destroyForcibly();
        awaitTrue("the end of process " + pid, () -> !process.isAlive());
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
                    }
                },
                Thread::startVirtualThread);
    }

    /** Repeats the request at random nodes until its outcome is known. */
    private HttpResponse<String> post(String path) {
        return await("a response to " + path, () -> {
            int port = httpPorts[ThreadLocalRandom.current().nextInt(httpPorts.length)];
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                    .version(HttpClient.Version.HTTP_1_1)
                    .POST(HttpRequest.BodyPublishers.noBody());
            return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                    .handle((response, failure) -> Optional.ofNullable(response))
                    .join()
                    .filter(response -> response.statusCode() != 503);
        });
    }

    private void awaitMoreBids(int count) {
        Map.copyOf(acknowledged)
                .forEach((id, before) -> awaitTrue("bids for " + id, () -> acknowledged.get(id) >= before + count));
    }

    private void awaitValue(Store store, String key, String value) {
        await(key + " = " + value, () -> store.get(key).map(KeyValue::asString).filter(value::equals));
    }

    private MatchResult awaitLine(String regex) {
        var pattern = Pattern.compile(regex);
        return await(regex, () -> lines().stream()
                .flatMap(line -> pattern.matcher(line).results())
                .findFirst());
    }

    private void awaitTrue(String what, BooleanSupplier condition) {
        await(what, () -> Optional.of(true).filter(unused -> condition.getAsBoolean()));
    }

    private <T> T await(String what, Supplier<Optional<T>> value) {
        try {
            return Polling.await(what, TIMEOUT, Duration.ofMillis(100), () -> {
                assertTrue(scripts.getFirst().isAlive(), "the script has exited");
                return value.get();
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + logTail(), e);
        }
    }

    private List<String> lines() {
        return scripts.getFirst().log().all();
    }

    private String logTail() {
        return scripts.getFirst().log().tail(100);
    }
}
