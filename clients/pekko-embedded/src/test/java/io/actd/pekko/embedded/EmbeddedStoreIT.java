package io.actd.pekko.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.Tls;
import io.actd.testkit.TestCa;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.pattern.Patterns;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/**
 * The settings of the store, and what the nodes do if their members fail, are full, are drained, move or lose their
 * disks.
 *
 * <p>The tests with several members run last, in the same JVM. In a cold one, the heartbeats and retries of those
 * members leave so little processor time for the compiler that their start takes minutes.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class EmbeddedStoreIT extends EmbeddedStoreTestBase {
    /** The events that {@link #createStoreAndStopAllNodes} persists. */
    private static final long EVENTS = TestSize.of(10L, 50L);

    @Test
    @Order(Order.DEFAULT + 1)
    void withTls_admitsOnlyClientsWithACertificateAndMembersWithTheSecret() throws Exception {
        new TestCa(dir, "ca.crt").issue("node", "node", "127.0.0.1", "127.0.0.2", "127.0.0.3");
        var files = """
                tls { trusted-ca = "%1$s/ca.crt", certificate = "%1$s/node.crt", key = "%1$s/node.key" }
                """.formatted(dir);
        var tls = SINGLE + "actd." + files;
        var wrong = Files.writeString(dir.resolve("wrong"), UUID.randomUUID().toString());
        var first = start(1, tls);
        var second = start(2, tls);
        formCluster(first, second);
        // This application has a store of its own without TLS, and only its journal is in the first one.
        var application = start(4, SINGLE + """
                actd.embedded.name = n1
                eu-journal = ${actd.journal} { endpoints = "https://127.0.0.1:%d", prefix = "eu/", %s }
                pekko.persistence.journal.plugin = eu-journal
                """.formatted(ports[1], files));
        awaitReady(first, second);
        assertEquals(1L, count(second));

        var ca = dir.resolve("ca.crt");
        var certified = clientSettings(1).withTls(new Tls(ca, dir.resolve("node.crt"), dir.resolve("node.key")));
        try (var anonymous = Store.connect(Settings.of("127.0.0.1:" + ports[1]).withTls(new Tls(ca, null, null)));
                var store = Store.connect(certified);
                var ownStore = connect(4)) {
            var refused = anonymous.async().get("a");
            formCluster(first, start(3, tls + "actd.embedded.peer-secret-file = \"" + wrong + "\""));

            awaitReady(application);
            assertEquals(1L, count(application));
            assertTrue(store.get("eu/journal-id/counter").isPresent());
            assertEquals(0, ownStore.getAll(Keys.prefix("eu/")).count());

            awaitLog("peer secret is wrong or missing");
            assertInstanceOf(
                    StoreUnavailableException.class,
                    assertThrows(CompletionException.class, () -> join(refused)).getCause());
            assertEquals(2, store.cluster().members().size());
        }
    }

    @Test
    void memberCannotStart_nodeShutsDown() throws Exception {
        assertThrows(ConfigException.class, () -> start(2, "actd.embedded.flags.no-such-flag = 1"));
        try (var taken = new ServerSocket(ports[2], 1, InetAddress.getLoopbackAddress())) {
            var node = start(1, SINGLE);
            join(node.getWhenTerminated());
            assertEquals(
                    Optional.of(new EmbeddedStore.MemberFailed()),
                    CoordinatedShutdown.get(node).getShutdownReason());
            assertThrows(CompletionException.class, () -> join(EmbeddedStore.available(node)));
            awaitLog("shutting down, because the member has failed");
        }
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void fourthNodeIsAReplicaAndAMemberIsDrained_itsNodeContinuesAsAClient() throws Exception {
        var second = start(2, "");
        ActorSystem[] all = {start(1, ""), second, start(3, ""), start(4, "")};
        formCluster(all);
        awaitReady(all);
        try (var store = connect(1)) {
            var cluster = store.cluster();
            await("three voters and a replica", () -> {
                var members = cluster.members();
                return members.size() == 4
                        && members.stream().filter(member -> member.learner()).count() == 1;
            });
            // The request times out if the vote has not moved in time, and the drain then continues.
            await("the drain", () -> {
                cluster.members().stream()
                        .filter(member -> member.name().equals("n2"))
                        .forEach(member -> cluster.removeMember(member.id()));
                return true;
            });
        }
        awaitLog("this node continues as a client");
        awaitReady(second);
        assertEquals(1L, count(second));
    }

    @Test
    void storeIsFull_shardStillGetsItsLeaseAndTheEntityRecovers() throws Exception {
        var node = start(1, SINGLE + """
                actd.embedded.flags.quota-backend-bytes = 1000000
                pekko.cluster { roles += client, sharding { remember-entities = on, remember-entities-store = eventsourced } }
                """);
        formCluster(node);
        awaitReady(node);
        assertEquals(1L, count(node));
        try (var store = connect(1)) {
            // A single large put would raise an alarm that clears itself, because the store would still have room.
            // So would values that the storage engine can compress.
            var random = new Random(1);
            var value = new byte[20_000];
            assertFull(() -> {
                for (int i = 0; i < 1000; i++) {
                    random.nextBytes(value);
                    store.put(Op.put(Bytes.of("filler/" + i), Bytes.of(value)));
                }
            });
            assertFull(() -> store.put("small", ""));

            assertEquals(1L, askUntilReply(() -> shardRegion(node), 0));
            assertFull(() -> store.put("small", ""));
        }
    }

    private static void assertFull(Executable write) {
        var failure = assertThrows(StoreException.class, write);
        assertTrue(failure.getMessage().contains("database space exceeded"), failure::getMessage);
    }

    @Test
    void applicationSerializesMessagesAndOccupiesItsDispatchers_memberServesAndStops() throws Exception {
        var node = start(1, SINGLE + """
                pekko.actor.serialize-messages = on
                pekko.actor.default-dispatcher { executor = thread-pool-executor, thread-pool-executor.fixed-pool-size = 1 }
                pekko.actor.default-blocking-io-dispatcher.thread-pool-executor.fixed-pool-size = 1
                """);
        awaitReady(node);
        var released = new CompletableFuture<Done>();
        try {
            node.dispatcher().execute(released::join);
            node.dispatchers()
                    .lookup("pekko.actor.default-blocking-io-dispatcher")
                    .execute(released::join);
            node.terminate();
            awaitLog("closed etcd server");
        } finally {
            released.complete(Done.getInstance());
        }
    }

    @Test
    void temporaryStores_areSeparateAndDeleted() throws Exception {
        var temporary = "include required(classpath(\"actd-embedded-temporary.conf\"))";
        ActorSystem[] both = {start(1, temporary), start(1, temporary)};
        for (var node : both) assertEquals(1L, count(node));
        assertEquals(2L, count(both[0]));

        assertEquals(2, dataDirs.stream().filter(Files::exists).count());
        stop(both);
        assertTrue(dataDirs.stream().noneMatch(Files::exists));
    }

    @Test
    void storeIsOff_shardsAndPersistenceWorkWithoutIt() throws Exception {
        var node = start(
                1,
                CLIENT + "actd.tls.trusted-ca = absent.crt\ninclude required(classpath(\"actd-embedded-off.conf\"))");
        formCluster(node);
        join(EmbeddedStore.available(node));
        assertTrue(join(new MemberHealthCheck(node).get()));
        assertEquals(1L, askUntilReply(() -> shardRegion(node), "a"));
    }

    @Test
    void includeIsMissing_startFailsWithTheLineToAdd() {
        var config = ConfigFactory.load(ConfigFactory.parseString("actd.embedded.name = n1"));
        var failure = assertThrows(ConfigException.class, () -> ActorSystem.create("shop", config));
        assertTrue(failure.getMessage().contains("include required(classpath("), failure.getMessage());
    }

    @Test
    void extensionsAreAssigned_startFails() {
        var failure = assertThrows(ConfigException.class, () -> start(1, "pekko.extensions = []"));
        assertTrue(failure.getMessage().contains("+= instead of ="), failure.getMessage());
    }

    /** Each step begins without running nodes, and with the disks that the earlier steps have left. */
    @Test
    @Order(Order.DEFAULT + 3)
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void nodesStopMoveAndLoseTheirDisks_journalSurvivesInOneStore() throws Exception {
        createStoreAndStopAllNodes();
        restartWithoutGossipAndLoseTheQuorum();
        startEmptyNodesBeforeTheDisksReturn();
        recoverFromOneMemberAsInTheGuide();
    }

    private void createStoreAndStopAllNodes() throws IOException {
        var client = start(9, CLIENT + "actd { call-timeout = 50s, snapshot.circuit-breaker.call-timeout = 1m }");
        var first = start(1, "");
        var second = start(2, "");
        formCluster(client, first, second);
        var reply = Patterns.ask(shardRegion(client), "a", TIMEOUT);
        awaitLog("nodes with the role actd known so far: 2");
        awaitLog("bootstrapping needs all initial members: n3");
        assertEquals(0, entityStarts.get());
        assertFalse(join(new MemberHealthCheck(first).get()));

        var third = start(3, "");
        formCluster(client, third);
        assertEquals(1L, join(reply));
        assertEquals(1, entityStarts.get());
        awaitReady(client, first, second, third);

        // The client's last write comes when the others have nothing but their members left to stop.
        var released = new CompletableFuture<Done>();
        CoordinatedShutdown.get(client).addTask(CoordinatedShutdown.PhaseServiceStop(), "hold", () -> released);
        client.terminate();
        await("the client's shutdown", () -> stoppingNodes(client) == 1);
        var members = List.of(first, second, third);
        members.forEach(ActorSystem::terminate);
        await(
                "the others to leave",
                () -> members.stream().allMatch(node -> Cluster.get(node).isTerminated())
                        && stoppingNodes(client) == 1);
        for (long count = 2; count <= EVENTS; count++) assertEquals(count, count(client));
        assertTrue(members.stream().allMatch(EmbeddedStore::isReady));
        released.complete(Done.getInstance());
        stop(client, first, second, third);
    }

    private void restartWithoutGossipAndLoseTheQuorum() throws IOException {
        var first = start(1, "");
        var second = start(2, "");
        awaitReady(first, second);
        assertEquals(EVENTS + 1, count(first));
        assertTrue(Cluster.get(first).state().members().isEmpty());

        stop(second);
        assertFalse(join(new MemberHealthCheck(first).get()));
        stop(first);
    }

    private void startEmptyNodesBeforeTheDisksReturn() throws IOException {
        // They are as many as the voters, and one has the name of an initial member.
        log.clear();
        ActorSystem[] empty = {start(4, "actd.embedded.name = n1"), start(5, ""), start(6, "")};
        formCluster(empty);
        awaitLog("nodes with the role actd known so far: 3");
        awaitLog("bootstrapping needs all initial members");
        assertTrue(Stream.of(empty).noneMatch(EmbeddedStore::isReady));

        // Two disks return at new addresses, so only the gossip can tell where they are.
        Files.move(dir.resolve("n2"), dir.resolve("n7"));
        Files.move(dir.resolve("n3"), dir.resolve("n8"));
        ActorSystem[] moved = {start(7, "actd.embedded.name = n2"), start(8, "actd.embedded.name = n3")};
        formCluster(empty[0], moved[0], moved[1]);
        awaitReady(empty);
        assertEquals(EVENTS + 2, count(empty[0]));
        stop(empty[0], empty[1], empty[2], moved[0], moved[1]);
    }

    /** The disk of node 1 is as it was when the quorum was lost, and nodes 2 and 3 have lost theirs. */
    private void recoverFromOneMemberAsInTheGuide() throws IOException {
        var survivor = start(1, "actd.embedded.flags.force-new-cluster = true");
        awaitReady(survivor);
        stop(survivor);

        ActorSystem[] recovered = {start(2, ""), start(3, ""), start(1, "")};
        formCluster(recovered);
        awaitReady(recovered);
        assertEquals(EVENTS + 2, count(recovered[0]));
    }
}
