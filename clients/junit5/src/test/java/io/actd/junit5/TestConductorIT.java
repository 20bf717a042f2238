package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Tests the faults of nodes and of their links. {@code AuctionServiceIT} has nodes with Pekko and an embedded store.
 */
@ActdTest(members = 3, tls = true, flags = "--max-request-bytes=20000")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class TestConductorIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static ActdNode a;
    private static ActdNode b;

    @BeforeAll
    static void startNodes(TestConductor conductor) {
        conductor.start(EchoNode.APPLICATION, "a", "b");
        conductor.enterBarrier("started");
        a = conductor.node("a");
        b = conductor.node("b");
    }

    @AfterAll
    static void assertOnlyTheNodesOfTheClassRemain(TestConductor conductor) {
        assertEquals(List.of(a, b), conductor.nodes());
        await(
                "two nodes and their watchdogs",
                () -> ProcessHandle.current().descendants().count() == 4);
    }

    private static void tell(ActdNode node, String line) throws IOException {
        EchoNode.send(node.port("echo"), line).close();
    }

    private static void send(ActdNode from, ActdNode to, String text) throws IOException {
        tell(from, "send " + to.canonicalPort("echo") + " " + text);
    }

    private static Duration roundTrip(String text) throws IOException {
        long start = System.nanoTime();
        send(a, b, text);
        a.awaitLog("response " + text);
        return Duration.ofNanos(System.nanoTime() - start);
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, TIMEOUT, () -> Optional.of(true).filter(unused -> condition.getAsBoolean()));
    }

    private static void awaitHeldBack(ActdCluster cluster, String from, String to) {
        await("data from " + from + " to " + to, cluster.network().link(from, to)::hasHeldBack);
    }

    @Test
    void blackholeInOneDirection_holdsBackOnlyThatDirection(TestConductor conductor, ActdCluster cluster)
            throws IOException {
        conductor.blackhole("a", "b", Direction.RECEIVE);
        send(a, b, "forth");
        b.awaitLog("received forth");
        awaitHeldBack(cluster, "b", "a");
        send(b, a, "back");
        b.awaitLog("received send .* back");
        assertFalse(a.log().contains("response forth") || a.log().contains("received back"), a.log()::toString);

        conductor.passThrough("b", "a", Direction.SEND);
        a.awaitLog("response forth");
        b.awaitLog("response back");
    }

    @Test
    void delayedOrThrottled_dataIsNeverEarly(TestConductor conductor) throws IOException {
        conductor.delay("a", "b", Direction.BOTH, Duration.ofMillis(200));
        assertTrue(roundTrip("delayed").toMillis() >= 400);
        conductor.passThrough();
        conductor.throttle("a", "b", Direction.SEND, 8_000);
        assertTrue(roundTrip("x".repeat(500)).toMillis() >= 400);
    }

    @Test
    void nodeIsolated_writesOnlyWhenItReachesAMember(TestConductor conductor, ActdCluster cluster, Store store)
            throws IOException {
        conductor.isolate("a");
        tell(a, "put isolated");
        await("a call to a member", () -> cluster.members().stream()
                .anyMatch(member -> cluster.network().link("a", member.name()).hasHeldBack()));
        assertTrue(store.get("isolated").isEmpty());

        conductor.passThrough();
        a.awaitLog("done put isolated");
        assertEquals("a", store.get("isolated").orElseThrow().asString());
    }

    @Test
    void barrier_holdsEachNodeUntilAllHaveEntered(TestConductor conductor) throws IOException {
        tell(a, "barrier both/ready");
        a.awaitBarrier("both/ready");
        roundTrip("meanwhile");
        assertFalse(a.log().contains("done barrier both/ready"));

        tell(b, "barrier both/ready");
        conductor.enterBarrier("both/ready");
        for (var node : conductor.nodes()) node.awaitLog("done barrier both/ready");
    }

    @Test
    void nodePausedStoppedAndWiped_restartsBehindItsFaultyLinks(TestConductor conductor, ActdCluster cluster)
            throws IOException {
        var c = conductor.start(EchoNode.APPLICATION, "c").get(0);
        conductor.enterBarrier("started", "c");
        var file = Files.writeString(c.directory().resolve("file"), "data");
        c.pause();
        send(a, c, "paused");
        roundTrip("during the pause");
        assertFalse(c.log().contains("received paused"));
        c.resume();
        a.awaitLog("response paused");

        assertEquals(128 + 15, c.stop());
        c.awaitLog("shutting down");
        var failure = assertThrows(AssertionError.class, () -> conductor.enterBarrier("never", "c"));
        assertTrue(failure.toString().contains("node c has exited with status 143"), failure::toString);
        assertTrue(Files.exists(file));
        c.wipe();
        assertFalse(Files.exists(file));

        conductor.blackhole("c", "a", Direction.SEND);
        c.restart();
        c.awaitBarrier("started");
        c.kill();
        var elsewhere = assertThrows(AssertionError.class, () -> conductor.enterBarrier("misspelled", "c"));
        assertTrue(elsewhere.toString().contains("the node has entered [started]"), elsewhere::toString);
        c.restart();
        conductor.enterBarrier("started", "c");
        send(c, a, "restarted");
        awaitHeldBack(cluster, "c", "a");
    }

    @Test
    void invalidNamesAndLinks_areRefused(TestConductor conductor) {
        assertThrows(IllegalArgumentException.class, () -> conductor.start(EchoNode.APPLICATION, "m1"));
        assertThrows(IllegalArgumentException.class, () -> conductor.start(EchoNode.APPLICATION, "../c"));
        assertThrows(IllegalArgumentException.class, () -> conductor.isolate("nobody"));
        assertThrows(IllegalArgumentException.class, () -> conductor.blackhole("a", "a", Direction.BOTH));
        assertThrows(IllegalArgumentException.class, () -> conductor.throttle("a", "b", Direction.BOTH, 0));
        var failure = assertThrows(IllegalArgumentException.class, () -> conductor.isolate("m1"));
        assertTrue(failure.toString().contains("processes = true"), failure::toString);
    }

    @Test
    void flagsAndTls_reachTheMembers(ActdCluster cluster, Store store) {
        store.put("small", "x");
        assertThrows(StoreException.class, () -> store.put("large", "x".repeat(30_000)));
        assertTrue(cluster.endpoints().startsWith("https://"));
    }

    /** It comes last, because the cluster is replaced after it, and the nodes restart. */
    @Test
    @Order(Order.DEFAULT + 1)
    void memberStoppedAndWiped_isReplacedAndHasTheData(ActdCluster cluster, Store store) {
        store.put("order", "open");
        var member = cluster.member("m2");
        long id = store.cluster().status(member.url()).memberId();
        member.stop();
        member.wipe();
        member.restart();
        var settings = Settings.of(member.url()).withTls(cluster.tls().orElseThrow());
        try (var client = Store.connect(settings.withTimeout(TIMEOUT))) {
            assertEquals("open", client.get("order").orElseThrow().asString());
            assertNotEquals(id, client.cluster().status(member.url()).memberId());
        }
    }

    @ActdTest(members = 0)
    static class Failing {
        @Test
        void nodeStarted_fails(TestConductor conductor) {
            conductor.start(EchoNode.APPLICATION, "witness").get(0).awaitLog("listens");
            throw new AssertionError("as intended");
        }
    }

    @ActdTest(flags = "--data-dir=elsewhere")
    static class WithOwnFlag {
        @Test
        void clusterRefused_neverRuns() {
            throw new AssertionError("the flag was accepted");
        }
    }

    private static Throwable failureOf(Class<?> tests) {
        var listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(tests));
        LauncherFactory.create().execute(request.build(), listener);
        return listener.getSummary().getFailures().get(0).getException();
    }

    @Test
    void testFails_hasTheLogsOfItsNodes() throws IOException {
        var logs = String.valueOf(failureOf(Failing.class).getSuppressed()[0].getMessage());
        assertTrue(logs.matches("(?s).*The log of witness ends with:.*witness listens.*"), logs);
        var saved = Path.of(logs.lines().findFirst().orElseThrow().replace("The whole logs are in ", ""));
        assertTrue(Files.readString(saved.resolve("witness.log")).contains("witness listens"));
        Directories.delete(saved);
    }

    @Test
    void flagThatTheExtensionSets_failsTheClass() {
        var failure = failureOf(WithOwnFlag.class);
        assertTrue(failure.toString().contains("sets --data-dir itself"), failure::toString);
    }
}
