package io.actd.extensions.managed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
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
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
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
 * Starts, removes and moves members with managed membership and peer TLS. Member m0 is the only initial one unless a
 * test says otherwise.
 */
@Tag("slow")
@Timeout(300)
class ManagedLifecycleTest {
    @TempDir
    Path dir;

    private final int[] ports = Ports.free(5);
    private final Map<String, String> common = new HashMap<>();
    private final List<Node> started = new CopyOnWriteArrayList<>();
    private final List<NodeExit> exits = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @BeforeEach
    void setFlags() {
        new TestCa(dir, "ca.crt").issue("peer", "peer", "127.0.0.1");
        common.put("peer-cert-file", dir.resolve("peer.crt").toString());
        common.put("peer-key-file", dir.resolve("peer.key").toString());
        common.put("peer-trusted-ca-file", dir.resolve("ca.crt").toString());
        common.put("voters", "3");
        common.put("initial-members", "m0");
        common.put("discovery-peer-urls", url(0) + "," + url(1) + "," + url(2));
        common.put("listen-client-urls", "http://127.0.0.1:0");
        common.put("election-timeout", "500");
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        threads.close();
        try (var stops = Executors.newCachedThreadPool()) {
            started.forEach(node -> stops.execute(node::stop));
        }
    }

    @Test
    void replicaThatMovesOrIsRemoved_returnsUntilItIsDrained() throws Exception {
        common.put("initial-members", "m0,m1,m2");
        var metrics = "http://127.0.0.1:" + Ports.free();
        var joining = threads.submit(() -> start(3, "listen-metrics-urls", metrics));
        await("alive while it waits", () -> status(metrics + "/livez") == 200);
        assertEquals(503, status(metrics + "/readyz"));
        var voter = startAll(0, 1, 2).getFirst();
        long firstId = joining.get().member().memberId();

        joining.get().stop();
        var moved = start(3, "listen-peer-urls", url(4));
        await("the new URL", () -> Objects.requireNonNull(table(voter).find(firstId))
                .getPeerURLsList()
                .equals(List.of(url(4))));

        remove(voter, firstId);
        await("rejoined while running", () -> moved.member().memberId() != firstId);
        assertTrue(Files.exists(dir.resolve("m3/member.replaced/wal")));

        long secondId = moved.member().memberId();
        moved.stop();
        remove(voter, secondId);
        var returned = start(3);
        assertNotEquals(secondId, returned.member().memberId());
        assertEquals(List.of(), exits);

        drain(voter, MemberDrainRequest.newBuilder().setName("m3"));
        returned.terminated().toCompletableFuture().get();
        var disk = Files.readString(dir.resolve("m3/member/disk.json"));
        assertTrue(
                assertThrows(StartupException.class, () -> start(3)).toString().contains("was drained"));
        assertEquals(List.of(NodeExit.REMOVED, NodeExit.REMOVED), exits);
        assertEquals(disk, Files.readString(dir.resolve("m3/member/disk.json")));

        // Drained while it is down, so its own disk does not know.
        drain(voter, MemberDrainRequest.newBuilder().setName("m3").setCancel(true));
        var again = start(3);
        long lastId = again.member().memberId();
        again.stop();
        drain(voter, MemberDrainRequest.newBuilder().setName("m3"));
        await("removed", () -> table(voter).wasRemoved(lastId));
        var refused = assertThrows(StartupException.class, () -> start(3));
        assertTrue(refused.getMessage().contains("was drained"), refused::getMessage);
        assertEquals(List.of(NodeExit.REMOVED, NodeExit.REMOVED, NodeExit.REMOVED), exits);
    }

    @Test
    void forcedNewCluster_growsBackFromEmptyMembers() throws Exception {
        var old = startAll(0, 1);
        old.reversed().forEach(Node::stop);
        Files.move(dir.resolve("m0"), dir.resolve("lost"));
        var survivor = start(1, "force-new-cluster", "true");
        startAll(0, 2);
        await("three voters", () -> table(survivor).membership().voters().size() == 3);
    }

    @Test
    void forceNewClusterIsLeftInTheFlags_startIsRefusedOnceTheClusterHasGrown() throws Exception {
        start(0).stop();
        start(0, "force-new-cluster", "true").stop();
        var survivor = start(0, "force-new-cluster", "true");
        var joined = start(1);
        survivor.stop();
        var refused = assertThrows(StartupException.class, () -> start(0, "force-new-cluster", "true"));
        assertTrue(refused.getMessage().contains("remove --force-new-cluster"), refused::getMessage);

        var restarted = start(0);
        assertEquals(2, table(restarted).all().size());
        joined.stop();
        restarted.stop();
        assertEquals(1, table(start(0, "force-new-cluster", "true")).all().size());
    }

    @Test
    void membersFromOneImageSwapAddressesAndMove_electALeaderAndRecordTheirUrls() throws Exception {
        common.put("initial-members", "m0,m1,m2");
        for (int i = 0; i < 3; i++) { // the same random numbers give the same identity
            var image = new Environment(Clock.system(), new SystemDisk(), new Random(1), new Failpoints());
            DiskIdentity.claim(
                    image,
                    Files.createDirectories(dir.resolve("m" + i + "/member")).resolve("wal"),
                    "m0");
        }
        startAll(0, 1, 2).parallelStream().forEach(Node::stop);

        // The voter m2 stays down, m1 takes its address, and m0 moves to one that no flag names.
        var first = threads.submit(() -> start(0, "listen-peer-urls", url(3)));
        var second = start(1, "listen-peer-urls", url(2));
        var expected = Map.of("m0", List.of(url(3)), "m1", List.of(url(2)), "m2", List.of());
        await(
                "the new URLs",
                () -> expected.equals(table(second).all().stream()
                        .collect(Collectors.toMap(Member::getName, Member::getPeerURLsList))));
        var readyz = first.get().clientUrls().getFirst() + "/readyz";
        await("ready", () -> status(readyz) == 200);
    }

    @Test
    void movedAndAdvertisesAUrlThatLeadsNowhere_servesButIsNotReady() throws Exception {
        common.put("initial-members", "m0,m1,m2");
        startAll(0, 1, 2).getLast().stop();
        var moved = start(2, "listen-peer-urls", url(3), "initial-advertise-peer-urls", url(4));
        var readyz = moved.clientUrls().getFirst() + "/readyz";
        assertEquals(
                List.of(503, 503, 200),
                Stream.of("", "/membership", "?exclude=membership")
                        .map(suffix -> status(readyz + suffix))
                        .toList());
        assertEquals(
                List.of(url(2)),
                Objects.requireNonNull(table(moved).find(moved.member().memberId()))
                        .getPeerURLsList());
    }

    @Test
    void secondBootstrapWhileTheClusterIsHidden_joinsItAfterwards() throws Exception {
        start(0).stop();
        Files.move(dir.resolve("m0"), dir.resolve("m1"));
        var duplicate = start(0);
        await("managed", () -> table(duplicate).rules().hasReplicas());
        long original = start(1).member().disk().incarnation().id();
        await("one cluster", () -> duplicate.member().disk().incarnation().id() == original);
        assertEquals(List.of(), exits);
    }

    private List<Node> startAll(int... members) throws Exception {
        var nodes = new ArrayList<Node>();
        for (var start : IntStream.of(members)
                .mapToObj(member -> threads.submit(() -> start(member)))
                .toList()) {
            nodes.add(start.get());
        }
        return nodes;
    }

    /** @param more alternating names and values of flags */
    private Node start(int member, String... more) throws StartupException {
        var flags = new HashMap<>(common);
        flags.put("name", "m" + member);
        flags.put("data-dir", dir.resolve("m" + member).toString());
        flags.put("listen-peer-urls", url(member));
        for (int i = 0; i < more.length; i += 2) flags.put(more[i], more[i + 1]);
        var node = Node.start(NodeConfig.parse(flags), new Failpoints(), (exit, reason) -> exits.add(exit));
        started.add(node);
        return node;
    }

    private String url(int member) {
        return "https://127.0.0.1:" + ports[member];
    }

    private static ClusterTable table(Node node) {
        return node.member().state().members();
    }

    private static void remove(Node voter, long id) {
        await("removed", () -> {
            var outcome = new CompletableFuture<Outcome>();
            voter.member().changeMembers(new MemberChange.Remove(id), outcome::complete);
            outcome.join();
            return table(voter).wasRemoved(id);
        });
    }

    /** Repeats the request, because an election can drop a proposal. */
    private static void drain(Node voter, MemberDrainRequest.Builder request) {
        var command = InternalRaftRequest.newBuilder().setMemberDrain(request);
        await("the drain is committed", () -> {
            var outcome = new CompletableFuture<Outcome>();
            voter.member().propose(voter.member().internalCommand(command), outcome::complete);
            outcome.join();
            return ManagedTable.of(voter.member()).isDrained(request.getName()) != request.getCancel();
        });
    }

    private static int status(String url) {
        try (var http = HttpClient.newHttpClient()) {
            return http.sendAsync(
                            HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.discarding())
                    .handle((response, failure) -> failure == null ? response.statusCode() : 0)
                    .join();
        }
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofMinutes(1), Duration.ofMillis(100), () -> Optional.of(condition.getAsBoolean())
                .filter(holds -> holds));
    }
}
