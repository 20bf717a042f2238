package io.actd.akka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.cluster.Cluster;
import akka.coordination.lease.javadsl.LeaseProvider;
import com.typesafe.config.ConfigException;
import io.actd.akka.Cart.Added;
import io.actd.akka.Cart.Contents;
import io.actd.client.KeyValue;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Polling;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what the renaming could break. The tests of the Pekko modules cover the rest of the shared code. */
@ActdTest
@Tag("slow")
class AkkaIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The slice of the cart. If it differed between the toolkits, the offsets of projections would not carry over. */
    private static final int SLICE = 427;

    private static final String RESOLVER = """
            actd.join.name = resolver
            akka.actor.provider = cluster
            akka.cluster {
              downing-provider-class = "akka.cluster.sbr.SplitBrainResolverProvider"
              split-brain-resolver {
                active-strategy = lease-majority
                stable-after = 1s
                down-all-when-unstable = off
                lease-majority { lease-implementation = actd.lease, acquire-lease-delay-for-minority = 0s, release-after = 1h }
              }
            }
            """;

    /** With these settings, a node terminates without leaving its cluster. */
    private static final String CRASH = """
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            akka.cluster.run-coordinated-shutdown-when-down = off
            """;

    @Test
    void dataWrittenUnderAkka_isContinuedUnderPekko(ActdCluster cluster, Store store) throws Exception {
        // On a busy host, the first connection of a JVM can take longer than the plugins wait.
        store.put("items", "");
        try (var akka = new AkkaApplication(cluster.endpoints(), "")) {
            akka.add("a", "b");
            akka.saveSnapshot();
            akka.add("c");
            akka.setDurableState(1, contents("akka"));
            akka.startProjection();
            assertProjected(store, "a", "b", "c");
            assertEquals("cart|1 3", akka.managedOffset());
        }
        try (var pekko = new PekkoApplication(cluster.endpoints(), "")) {
            assertEquals(List.of(contents("a", "b"), new Added("c")), pekko.recovered());
            assertEquals(contents("akka"), pekko.durableState());
            pekko.saveSnapshot();
            pekko.add("d");
            pekko.setDurableState(2, contents("pekko"));
            assertEquals(List.of(new Added("a"), new Added("b"), new Added("c"), new Added("d")), pekko.eventsByTag());
            pekko.startProjection();
            assertProjected(store, "a", "b", "c", "d");
        }
        try (var rolledBack = new AkkaApplication(cluster.endpoints(), "")) {
            assertEquals(List.of(contents("a", "b", "c"), new Added("d")), rolledBack.recovered());
            assertEquals(contents("pekko"), rolledBack.durableState());
            assertEquals(4, rolledBack.eventsByTag().size());
        }
    }

    /** Waits until the projection has reached the last item, and checks that it has processed each item once. */
    private static void assertProjected(Store store, String... items) {
        var expected = Stream.of(items).map(item -> item + "@" + SLICE + " ").collect(Collectors.joining());
        var last = items[items.length - 1];
        var projected = Polling.await("the projection of " + last, TIMEOUT, () -> store.get("items")
                .map(KeyValue::asString)
                .filter(text -> text.contains(last)));
        assertEquals(expected, projected);
    }

    private static Contents contents(String... items) {
        return new Contents(List.of(items));
    }

    @Test
    void nodeCrashes_resolverAcquiresItsLeaseAndRetainsIt(ActdCluster cluster, Store store) throws Exception {
        try (var survivor = new AkkaApplication(cluster.endpoints(), RESOLVER)) {
            survivor.join().get();
            try (var crashing = new AkkaApplication(cluster.endpoints(), RESOLVER + CRASH)) {
                crashing.join().get();
                awaitMembers(survivor, 2);
            }
            awaitMembers(survivor, 1);

            var name = "shop-akka-sbr";
            assertTrue(store.get("pekko/lease/" + name).isPresent());
            var owner = Cluster.get(survivor.system()).selfAddress().hostPort();
            var lease = LeaseProvider.get(survivor.system()).getLease(name, "actd.lease", owner);
            assertTrue(lease.checkLease());
            assertFalse(lease.release().toCompletableFuture().get(), "it was treated as any other lease");
        }
    }

    @Test
    void pekkoNodeStartsBesideAnAkkaCluster_waitsUntilThatHasStopped(ActdCluster cluster) throws Exception {
        try (var akka = new AkkaApplication(cluster.endpoints(), "akka.actor.provider = cluster");
                var pekko = new PekkoApplication(cluster.endpoints(), "pekko.actor.provider = cluster")) {
            akka.join().get();
            var joined = pekko.join();
            assertThrows(TimeoutException.class, () -> joined.get(2, TimeUnit.SECONDS));
            akka.close();
            joined.get();
        }
    }

    @Test
    void invalidSetting_failsTheStart() {
        var failure = assertThrows(ConfigException.BadValue.class, () -> new AkkaApplication("", ""));
        assertTrue(failure.getMessage().contains("actd.endpoints"), failure.getMessage());
    }

    private static void awaitMembers(AkkaApplication node, int count) {
        Polling.await(count + " members", TIMEOUT, () -> Optional.of(
                        Cluster.get(node.system()).state().members().size())
                .filter(size -> size == count));
    }
}
