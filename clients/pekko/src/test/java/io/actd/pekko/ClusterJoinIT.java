package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.TcpProxy;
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
class ClusterJoinIT {
    private static void end(List<ActorSystem> systems) {
        systems.forEach(ActorSystem::terminate);
        for (var system : systems)
            system.getWhenTerminated().toCompletableFuture().join();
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
    void nodes_that_start_at_once_form_one_cluster(ActdCluster store) throws Exception {
        int nodes = 5;
        for (int round = 0; round < Integer.getInteger("join.rounds", 1); round++) {
            var systems = new ArrayList<ActorSystem>();
            for (int i = 0; i < nodes; i++)
                systems.add(TestActorSystems.start(store.endpoints(), "actd.join.name = round" + round));
            try {
                var joined = systems.stream()
                        .map(system -> ClusterJoin.cluster(system).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new);
                CompletableFuture.allOf(joined).get(60, TimeUnit.SECONDS);
                for (var system : systems) await(() -> members(system) == nodes);
            } finally {
                end(systems);
            }
        }
    }

    @Test
    void a_cluster_that_ended_leaves_nothing_that_a_new_one_would_wait_for(ActdCluster endpoints, Store store)
            throws Exception {
        for (int i = 0; i < 2; i++) {
            var system = TestActorSystems.start(endpoints.endpoints(), "actd.join.name = again");
            ClusterJoin.cluster(system).toCompletableFuture().get(60, TimeUnit.SECONDS);
            end(List.of(system));
            assertEquals(
                    List.of(),
                    store.get(Op.get(Keys.prefix("pekko/cluster/again/"))).items());
        }
    }

    @Test
    void a_node_that_lost_the_store_stays_unless_another_cluster_was_founded(ActdCluster cluster, Store store)
            throws Exception {
        var id = "pekko/cluster/cut/id";
        BooleanSupplier shown =
                () -> store.get(Op.get(Keys.prefix("pekko/cluster/cut/nodes/"))).count() == 1;
        try (var cable = new TcpProxy(cluster.endpoints())) {
            // The node is never up, because it waits for a second one.
            var system = TestActorSystems.start(
                    cable.url(), "actd { join.name = cut, session-timeout = 2s }, pekko.cluster.min-nr-of-members = 2");
            try {
                ClusterJoin.cluster(system);
                await(() -> members(system) == 1);
                var own = store.get(id).orElseThrow().value();

                cable.pause();
                await(() -> !shown.getAsBoolean());
                store.delete(id); // as a leaving node does that sees no others
                cable.resume();
                await(shown);
                assertEquals(own, store.get(id).orElseThrow().value());

                cable.pause();
                await(() -> !shown.getAsBoolean());
                store.put(id, "another");
                cable.resume();
                system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
                assertEquals(
                        new JoinTask.AnotherCluster("cut"),
                        CoordinatedShutdown.get(system).getShutdownReason().orElseThrow());
            } finally {
                end(List.of(system));
            }
        }
    }

    @Test
    @Tag("soak")
    void a_node_founds_the_cluster_after_its_founder_has_died(ActdCluster cluster, Store store) throws Exception {
        var founder = store.session();
        store.put("pekko/cluster/dead/id", "dead");
        store.put(Op.put("pekko/cluster/dead/nodes/pekko://orders@127.0.0.1:1", "dead")
                .during(founder));
        var system = TestActorSystems.start(cluster.endpoints(), "actd.join.name = dead");
        try {
            var joined = ClusterJoin.cluster(system).toCompletableFuture();
            assertThrows(TimeoutException.class, () -> joined.get(2, TimeUnit.SECONDS));
            founder.close();
            joined.get(60, TimeUnit.SECONDS);
        } finally {
            end(List.of(system));
        }
    }

    @Test
    @Tag("soak")
    void while_the_store_is_away_a_new_node_waits_and_lookups_fail(ActdCluster cluster) throws Exception {
        try (var cable = new TcpProxy(cluster.endpoints())) {
            cable.rejectConnections();
            var system = TestActorSystems.start(cable.url(), "actd.join.name = away, pekko.discovery.method = actd");
            try {
                var joined = ClusterJoin.cluster(system).toCompletableFuture();
                var registered =
                        ServiceRegistration.of(system, "away", "10.0.0.7", 80).toCompletableFuture();
                var lookup = Discovery.get(system).discovery().lookup("away", Duration.ofSeconds(30));
                assertThrows(ExecutionException.class, lookup.toCompletableFuture()::get);
                assertFalse(joined.isDone());
                cable.acceptConnections();
                CompletableFuture.allOf(joined, registered).get(60, TimeUnit.SECONDS);
            } finally {
                end(List.of(system));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "actd.session-timeout = 15",
                "actd.endpoints = [\"http://db1:99999\"]",
                "actd.tls = { key = alone.key }"
            })
    void a_wrong_setting_is_named_with_an_example(String wrong, ActdCluster store) {
        var system = TestActorSystems.start(store.endpoints(), "pekko.actor.provider = local, " + wrong);
        try {
            var text = assertThrows(ConfigException.class, () -> ActdStore.get(system))
                    .getMessage();
            assertTrue(text.contains("for example: " + wrong.split("=")[0]), text);
        } finally {
            end(List.of(system));
        }
    }

    @Test
    void a_cluster_needs_a_name(ActdCluster store) {
        var system = TestActorSystems.start(store.endpoints(), "actd.join.name = \"\"");
        try {
            var failure = assertThrows(ConfigException.class, () -> ClusterJoin.cluster(system));
            assertTrue(failure.getMessage().contains("actd.join.name = \"orders\""), failure.getMessage());
        } finally {
            end(List.of(system));
        }
    }

    @Test
    void services_are_found_as_long_as_they_run(ActdCluster store) throws Exception {
        var system = TestActorSystems.start(store.endpoints(), "pekko.discovery.method = actd");
        var other = TestActorSystems.start(store.endpoints(), "");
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
            end(List.of(other));
            while (!discovery
                    .lookup("billing", Duration.ofSeconds(30))
                    .toCompletableFuture()
                    .get()
                    .getAddresses()
                    .isEmpty()) LockSupport.parkNanos(1_000_000);
        } finally {
            end(List.of(system));
        }
    }
}
