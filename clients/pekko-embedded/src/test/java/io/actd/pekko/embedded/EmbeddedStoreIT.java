package io.actd.pekko.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Keys;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.Tls;
import io.actd.pekko.ActdStore;
import io.actd.testkit.TestCa;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.pattern.Patterns;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The settings of the store, and what a node does if its member fails, is full or is drained. */
@Tag("slow")
class EmbeddedStoreIT extends EmbeddedStoreTestBase {
    @Test
    void withTls_admitsOnlyClientsWithACertificateAndMembersWithTheSecret() throws Exception {
        new TestCa(dir, "ca.crt").issue("node", "node", "127.0.0.1", "127.0.0.2", "127.0.0.3");
        var tls = SINGLE + """
                actd.tls { trusted-ca = "%1$s/ca.crt", certificate = "%1$s/node.crt", key = "%1$s/node.key" }
                """.formatted(dir);
        var wrong = Files.writeString(dir.resolve("wrong"), UUID.randomUUID().toString());
        var first = start(1, tls);
        var second = start(2, tls);
        formCluster(first, second);
        awaitReady(first, second);
        assertEquals(1L, count(second));

        formCluster(first, start(3, tls + "actd.embedded.peer-secret-file = \"" + wrong + "\""));
        awaitLog("peer secret is wrong or missing");
        var settings = Settings.of("127.0.0.1:" + ports[1]).withTls(new Tls(dir.resolve("ca.crt"), null, null));
        try (var anonymous = Store.connect(settings)) {
            assertThrows(StoreUnavailableException.class, () -> anonymous.get("a"));
        }
        assertEquals(2, ActdStore.get(first).store().cluster().members().size());
    }

    @Test
    void journalWithItsOwnEndpointsAndTls_writesOnlyToThatStore() throws Exception {
        new TestCa(dir, "ca.crt").issue("node", "node", "127.0.0.1");
        var tls = """
                tls { trusted-ca = "%1$s/ca.crt", certificate = "%1$s/node.crt", key = "%1$s/node.key" }
                """.formatted(dir);
        var external = start(1, SINGLE + "actd." + tls);
        var application = start(2, SINGLE + """
                actd.embedded.name = n1
                eu-journal = ${actd.journal} { endpoints = "https://127.0.0.1:%d", prefix = "eu/", %s }
                pekko.persistence.journal.plugin = eu-journal
                """.formatted(ports[1], tls));
        formCluster(external);
        formCluster(application);
        awaitReady(external, application);

        assertEquals(1L, count(application));
        assertTrue(ActdStore.get(external).store().get("eu/journal-id/counter").isPresent());
        assertEquals(
                0, ActdStore.get(application).store().getAll(Keys.prefix("eu/")).count());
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
    void fourthNodeIsAReplicaAndAMemberIsDrained_itsNodeContinuesAsAClient() throws Exception {
        var second = start(2, "");
        ActorSystem[] all = {start(1, ""), second, start(3, ""), start(4, "")};
        formCluster(all);
        awaitReady(all);
        var cluster = ActdStore.get(all[0]).store().cluster();
        await("three voters and a replica", () -> {
            var members = cluster.members();
            return members.size() == 4
                    && members.stream().filter(member -> member.learner()).count() == 1;
        });
        cluster.removeMember(cluster.status("http://127.0.0.2:" + ports[1]).memberId());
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
        var store = ActdStore.get(node).store();
        // A single large put would raise an alarm that clears itself, because the store would still have room.
        assertThrows(StoreException.class, () -> {
            for (int i = 0; i < 1000; i++) store.put("filler/" + i, "x".repeat(20_000));
        });
        assertThrows(StoreException.class, () -> store.put("small", ""));

        assertEquals(1L, join(Patterns.ask(shardRegion(node), 0, TIMEOUT)));
        assertThrows(StoreException.class, () -> store.put("small", ""));
    }

    @Test
    void applicationOccupiesItsDispatchers_memberStillStops() throws Exception {
        var node = start(1, SINGLE + """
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
        assertEquals(1L, join(Patterns.ask(shardRegion(node), "a", TIMEOUT)));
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
}
