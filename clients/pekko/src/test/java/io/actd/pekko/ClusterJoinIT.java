package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import io.actd.client.AccessDeniedException;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.discovery.Discovery;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ActdTest
@Tag("slow")
class ClusterJoinIT {
    private static final String EXTENSION = "pekko.extensions = [io.actd.pekko.ClusterJoin]\n";

    private static void terminate(List<ActorSystem> systems) {
        systems.forEach(ActorSystem::terminate);
        for (var system : systems) {
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    private static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - deadline < 0, "timed out");
            LockSupport.parkNanos(10_000_000);
        }
    }

    private static long members(ActorSystem system) {
        var count = new long[1];
        Cluster.get(system).state().getMembers().forEach(member -> count[0]++);
        return count[0];
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void concurrentStart_formsOneCluster(ActdCluster store) throws Exception {
        int nodes = TestSize.of(3, 5);
        for (int round = 0; round < Integer.getInteger("join.rounds", 1); round++) {
            var systems = new ArrayList<ActorSystem>();
            for (int i = 0; i < nodes; i++) {
                systems.add(TestActorSystems.start(store.endpoints(), "actd.join.name = round" + round));
            }
            try {
                var joined = systems.stream()
                        .map(system -> ClusterJoin.cluster(system).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new);
                CompletableFuture.allOf(joined).get(60, TimeUnit.SECONDS);
                for (var system : systems) await(() -> members(system) == nodes);
            } finally {
                terminate(systems);
            }
        }
    }

    @Test
    void lastNodeLeaves_deletesAllClusterKeys(ActdCluster endpoints, Store store) throws Exception {
        for (int i = 0; i < 2; i++) {
            var system = TestActorSystems.start(endpoints.endpoints(), "actd.join.name = again");
            ClusterJoin.cluster(system).toCompletableFuture().get(60, TimeUnit.SECONDS);
            terminate(List.of(system));
            assertEquals(
                    List.of(),
                    store.get(Op.get(Keys.prefix("pekko/cluster/again/"))).keyValues());
        }
    }

    @Test
    void nodeReconnects_staysUnlessClusterWasReplaced(ActdCluster cluster, Store store) throws Exception {
        var id = "pekko/cluster/cut/id";
        BooleanSupplier registered =
                () -> store.get(Op.get(Keys.prefix("pekko/cluster/cut/nodes/"))).count() == 1;
        try (var proxy = new TcpProxy(cluster.endpoints())) {
            // The node is never up, because it waits for a second one.
            var system = TestActorSystems.start(
                    proxy.url(), "actd { join.name = cut, session-timeout = 2s }, pekko.cluster.min-nr-of-members = 2");
            try {
                ClusterJoin.cluster(system);
                await(() -> members(system) == 1);
                var own = store.get(id).orElseThrow().value();

                proxy.pause();
                await(() -> !registered.getAsBoolean());
                store.delete(id); // as a leaving node does that sees no others
                proxy.resume();
                await(registered);
                assertEquals(own, store.get(id).orElseThrow().value());

                proxy.pause();
                await(() -> !registered.getAsBoolean());
                store.put(id, "another");
                proxy.resume();
                system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
                assertEquals(
                        new JoinTask.ClusterReplaced("cut"),
                        CoordinatedShutdown.get(system).getShutdownReason().orElseThrow());
            } finally {
                terminate(List.of(system));
            }
        }
    }

    @Test
    void onlyNodeDied_newNodeBootstraps(ActdCluster cluster, Store store) throws Exception {
        var firstNode = store.session();
        store.put("pekko/cluster/dead/id", "dead");
        store.put(Op.put("pekko/cluster/dead/nodes/pekko://orders@127.0.0.1:1", "dead")
                .withSession(firstNode));
        var system = TestActorSystems.start(cluster.endpoints(), "actd.join.name = dead");
        try {
            var joined = ClusterJoin.cluster(system).toCompletableFuture();
            assertThrows(TimeoutException.class, () -> joined.get(2, TimeUnit.SECONDS));
            firstNode.close();
            joined.get(60, TimeUnit.SECONDS);
        } finally {
            terminate(List.of(system));
        }
    }

    @Test
    void storeUnreachable_joinWaitsAndLookupsFail(ActdCluster cluster) throws Exception {
        try (var proxy = new TcpProxy(cluster.endpoints())) {
            proxy.rejectConnections();
            var system = TestActorSystems.start(proxy.url(), "actd.join.name = away, pekko.discovery.method = actd");
            try {
                var joined = ClusterJoin.cluster(system).toCompletableFuture();
                var registered =
                        ServiceRegistration.of(system, "away", "10.0.0.7", 80).toCompletableFuture();
                var lookup = Discovery.get(system).discovery().lookup("away", Duration.ofSeconds(30));
                assertThrows(ExecutionException.class, lookup.toCompletableFuture()::get);
                assertFalse(joined.isDone());
                proxy.acceptConnections();
                CompletableFuture.allOf(joined, registered).get(60, TimeUnit.SECONDS);
            } finally {
                terminate(List.of(system));
            }
        }
    }

    @Test
    void extensionEntry_formsTheClusterWithoutCode(ActdCluster cluster) throws Exception {
        var systems = new ArrayList<ActorSystem>();
        try {
            for (int i = 0; i < 2; i++) {
                systems.add(TestActorSystems.start(cluster.endpoints(), EXTENSION + "actd.join.name = entry"));
            }
            for (var system : systems) await(() -> members(system) == 2);
            for (var system : systems) {
                ClusterJoin.cluster(system).toCompletableFuture().get(60, TimeUnit.SECONDS);
                assertTrue(
                        ClusterJoin.cluster(system).toCompletableFuture().isDone(), "a call started another attempt");
            }
        } finally {
            terminate(systems);
        }
    }

    @Test
    void wrongPassword_shutsTheNodeDown(ActdCluster cluster, Store store) throws Exception {
        store.auth().addUser("root", "secret");
        store.auth().addRole("root");
        store.auth().grantRole("root", "root");
        store.auth().enable();
        var system = TestActorSystems.start(cluster.endpoints(), EXTENSION + "actd { user = root, password = wrong }");
        try {
            var joined = ClusterJoin.cluster(system).toCompletableFuture();
            var failure = assertThrows(ExecutionException.class, () -> joined.get(60, TimeUnit.SECONDS));
            assertInstanceOf(AccessDeniedException.class, failure.getCause());
            system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
            assertEquals(
                    CoordinatedShutdown.clusterJoinUnsuccessfulReason(),
                    CoordinatedShutdown.get(system).getShutdownReason().orElseThrow());
        } finally {
            terminate(List.of(system));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "actd.join.name = \"\"",
                "actd.service-prefix = services",
                "actd.tls = { trusted-ca = pom.xml }, actd.endpoints = \"https://127.0.0.1:1\"",
                "pekko.cluster.seed-nodes = [\"pekko://orders@127.0.0.1:1\"]"
            })
    void extensionEntryWithInvalidSetting_failsTheStart(String wrong, ActdCluster store) {
        var failure =
                assertThrows(ConfigException.class, () -> TestActorSystems.start(store.endpoints(), EXTENSION + wrong));
        assertTrue(
                failure.getMessage().startsWith("Invalid value at '" + wrong.split(" ")[0] + "'"),
                failure.getMessage());
    }

    @Test
    void registeredService_isDiscoveredUntilShutdown(ActdCluster store) throws Exception {
        var system =
                TestActorSystems.start(store.endpoints(), "pekko { actor.provider = local, discovery.method = actd }");
        var other = TestActorSystems.start(store.endpoints(), "pekko.actor.provider = local");
        try {
            ServiceRegistration.of(other, "billing", "10.0.0.7", 8080)
                    .toCompletableFuture()
                    .get(30, TimeUnit.SECONDS);
            var discovery = Discovery.get(system).discovery();
            var found = discovery
                    .lookup("billing", Duration.ofSeconds(30))
                    .toCompletableFuture()
                    .get();
            assertEquals(1, found.getAddresses().size());
            assertEquals("10.0.0.7", found.getAddresses().getFirst().host());
            assertEquals(8080, found.getAddresses().getFirst().getPort().orElseThrow());
            terminate(List.of(other));
            while (!discovery
                    .lookup("billing", Duration.ofSeconds(30))
                    .toCompletableFuture()
                    .get()
                    .getAddresses()
                    .isEmpty()) {
                LockSupport.parkNanos(1_000_000);
            }
        } finally {
            terminate(List.of(system));
        }
    }
}
