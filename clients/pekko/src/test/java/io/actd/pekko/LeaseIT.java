package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.typesafe.config.ConfigException;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.TcpProxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.coordination.lease.LeaseException;
import org.apache.pekko.coordination.lease.javadsl.Lease;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest(members = 3)
@Tag("slow")
class LeaseIT {
    private static final String TIMEOUTS = "actd.session-timeout = 30s, actd.lease.lease-operation-timeout = 10s\n";

    /** Only the lease of the split brain resolver needs Pekko Cluster. */
    private static final String LOCAL = "pekko.actor.provider = local\n";

    private final List<ActorSystem> systems = new ArrayList<>();
    private ActorSystem one;
    private ActorSystem two;

    @BeforeEach
    void start(ActdCluster cluster) {
        one = start(cluster.endpoints(), LOCAL + TIMEOUTS);
        two = start(cluster.endpoints(), LOCAL + TIMEOUTS);
    }

    private ActorSystem start(String endpoints, String settings) {
        systems.add(TestActorSystems.start(endpoints, settings));
        return systems.getLast();
    }

    @AfterEach
    void stop() {
        systems.forEach(ActorSystem::terminate);
        for (var system : systems) {
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    private static Lease lease(ActorSystem system, String name, String owner) {
        return LeaseProvider.get(system).getLease(name, "actd.lease", owner);
    }

    private static boolean done(CompletionStage<Boolean> stage) throws Exception {
        return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
    }

    private static void acquireSoon(Lease lease) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!done(lease.acquire().exceptionally(slow -> false))) {
            assertTrue(System.nanoTime() < deadline, "not free");
            LockSupport.parkNanos(50_000_000);
        }
    }

    @Test
    void contendedLease_hasOneOwner() throws Exception {
        var first = lease(one, "a", "owner1");
        var second = lease(two, "a", "owner2");
        assertFalse(first.checkLease());
        assertTrue(done(first.acquire()));
        assertTrue(first.checkLease());
        assertTrue(done(first.acquire()));
        assertFalse(done(second.acquire()));
        assertTrue(done(second.release()));
        assertTrue(first.checkLease());
        assertFalse(done(second.acquire()));
        assertTrue(done(first.release()));
        assertFalse(first.checkLease());
        assertTrue(done(second.acquire()));
        assertFalse(done(first.acquire()));
    }

    @Test
    void leaseWithItsOwnEndpoints_isRejected(ActdCluster cluster) {
        one = start(
                cluster.endpoints(),
                LOCAL + "eu-lease { lease-class = io.actd.pekko.ActdLease, endpoints = \"eu:1\" }");
        var failure =
                assertThrows(ConfigException.class, () -> LeaseProvider.get(one).getLease("a", "eu-lease", "owner"));
        assertTrue(failure.getMessage().contains("all leases use actd.endpoints"), failure.getMessage());
    }

    @Test
    void heldLease_isListedAsALockWithItsOwner(ActdCluster cluster) throws Exception {
        acquireSoon(lease(one, "listed", "orders@host:7355"));
        var base64 = Base64.getEncoder();
        var filter = base64.encodeToString("lease/listed".getBytes(StandardCharsets.UTF_8));
        var request = HttpRequest.newBuilder(URI.create(cluster.endpoints().split(",", -1)[0] + "/v3/actd/leases"))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString("{\"filter\":\"" + filter + "\"}"))
                .build();
        var owner = base64.encodeToString("orders@host:7355".getBytes(StandardCharsets.UTF_8));
        var http = HttpClient.newHttpClient();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        var page = "";
        while (!page.contains("key_count")) { // this member may lag
            assertTrue(System.nanoTime() < deadline, page);
            page = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
        }
        assertTrue(page.contains("PEKKO_LEASE") && page.contains('"' + owner + '"'), page);
    }

    @Test
    void resolverDecides_leaseIsRetained(ActdCluster cluster) throws Exception {
        one = start(
                cluster.endpoints(), TIMEOUTS + "pekko.cluster.split-brain-resolver.lease-majority.release-after = 1s");
        two = start(cluster.endpoints(), TIMEOUTS);
        var lease = lease(one, "orders-pekko-sbr", "majority");
        assertTrue(done(lease.acquire()));
        long first = System.nanoTime();
        long decided;
        do { // further decisions, until the first one alone would allow the release
            decided = System.nanoTime();
            assertTrue(lease.checkLease());
            assertFalse(done(lease(two, "orders-pekko-sbr", "minority").acquire()));
        } while (decided - first < TimeUnit.SECONDS.toNanos(1));
        while (!done(lease.release())) LockSupport.parkNanos(10_000_000);
        assertTrue(System.nanoTime() - decided >= TimeUnit.SECONDS.toNanos(1), "released too early");
        assertTrue(done(lease(two, "orders-pekko-sbr", "minority").acquire()));
    }

    @Test
    void sameSideResolver_borrowsLeaseAndExcludesOtherSides(ActdCluster cluster) throws Exception {
        var settings =
                TIMEOUTS + "actd.prefix = side, pekko.cluster.split-brain-resolver.lease-majority.release-after = 0s";
        one = start(cluster.endpoints(), settings);
        two = start(cluster.endpoints(), settings);
        var owner =
                lease(one, "orders-pekko-sbr", Cluster.get(one).selfAddress().hostPort());
        var leader = lease(two, "orders-pekko-sbr", "leader");
        assertTrue(done(owner.acquire()));
        assertFalse(done(leader.acquire()), "they are not in one cluster yet");

        for (var system : new ActorSystem[] {one, two}) {
            ClusterJoin.cluster(system).toCompletableFuture().get();
        }
        assertFalse(done(leader.acquire()), "it has decided while it did not reach the owner");
        assertFalse(leader.checkLease());
        assertTrue(done(leader.acquire()));
        assertFalse(leader.checkLease());

        assertTrue(done(owner.release()));
        var stranger = lease(one, "orders-pekko-sbr", "stranger");
        assertFalse(done(stranger.acquire()));
        assertTrue(done(leader.release()));
        acquireSoon(stranger);
    }

    @Test
    void ownerRestarts_takesOverAndNotifiesOldInstance() throws Exception {
        var lost = new LinkedBlockingQueue<Optional<Throwable>>();
        var before = lease(one, "b", "owner");
        assertTrue(done(before.acquire(lost::add)));
        assertTrue(done(lease(two, "b", "owner").acquire()));
        assertTrue(lost.poll(30, TimeUnit.SECONDS).orElseThrow() instanceof LeaseException);
        assertFalse(before.checkLease());
    }

    @Test
    void leaseKeyDeleted_notifiesOwner(Store store) throws Exception {
        var lost = new LinkedBlockingQueue<Optional<Throwable>>();
        var lease = lease(one, "c", "owner");
        assertTrue(done(lease.acquire(lost::add)));
        assertEquals(1, store.delete(Op.delete(Keys.key("pekko/lease/c"))).count());
        assertTrue(lost.poll(30, TimeUnit.SECONDS).isPresent());
        assertFalse(lease.checkLease());
        assertTrue(done(lease.acquire()));
    }

    @Test
    void ownerDisconnected_losesLeaseBeforeNextOwnerAcquires(ActdCluster cluster) throws Exception {
        for (int sessionSeconds : List.of(4, 12, 30)) {
            if (keepsLeaseUntilDisconnected(cluster, sessionSeconds)) return;
        }
        fail("the connected owner has lost its lease with each session timeout");
    }

    /** Returns false if the owner loses the lease while it is connected, as a short session may on a busy machine. */
    private boolean keepsLeaseUntilDisconnected(ActdCluster cluster, int sessionSeconds) throws Exception {
        try (var proxy = new TcpProxy(cluster.leader().url())) {
            one = start(proxy.url(), LOCAL + TIMEOUTS + "actd.session-timeout = " + sessionSeconds + "s");
            var lost = new LinkedBlockingQueue<Optional<Throwable>>();
            var name = "kept-" + sessionSeconds;
            var lease = lease(one, name, "owner");
            if (!done(lease.acquire(lost::add).exceptionally(slow -> false))) return false;
            if (lost.poll(sessionSeconds + 2, TimeUnit.SECONDS) != null) return false;
            var next = lease(two, name, "another");
            if (done(next.acquire())) {
                assertFalse(lease.checkLease(), "the lease has two owners");
                return false;
            }

            proxy.pause();
            acquireSoon(next);
            assertFalse(lease.checkLease());
            assertTrue(lost.poll(30, TimeUnit.SECONDS).isPresent());
            proxy.resume();
            return true;
        }
    }

    @Test
    void storeLeaderKilled_acquireSucceeds(ActdCluster cluster) throws Exception {
        assertTrue(done(lease(one, "d", "owner").acquire()));
        cluster.leader().kill();
        assertTrue(done(lease(one, "e", "owner").acquire()));
    }

    @Test
    void hundredsOfShardsAskASlowStore_waitForTheirTurnButTheResolverDoesNot(ActdCluster cluster) throws Exception {
        one = start(cluster.endpoints(), "actd { prefix = many, lease.lease-operation-timeout = 1s }");
        acquireSoon(lease(one, "first", "owner"));
        var shards = IntStream.range(0, 320)
                .mapToObj(i -> lease(one, "shard-" + i, "owner"))
                .toList();
        var resolver = lease(one, "orders-pekko-sbr", "owner");

        cluster.members().forEach(member -> member.pause());
        var acquired = shards.stream()
                .map(shard -> shard.acquire().exceptionally(slow -> false).toCompletableFuture())
                .toList();
        assertThrows(ExecutionException.class, () -> done(resolver.acquire()));
        cluster.members().forEach(member -> member.resume());
        assertTrue(acquired.stream().map(CompletableFuture::join).toList().contains(true));
    }

    @Test
    void lateResponse_failsAcquireAndFreesLease(ActdCluster cluster) throws Exception {
        var shortTimeout = start(cluster.endpoints(), LOCAL + "actd.lease.lease-operation-timeout = 1s");
        acquireSoon(lease(shortTimeout, "f", "owner"));
        cluster.members().forEach(member -> member.pause());
        var late = lease(shortTimeout, "g", "owner");
        var failure = assertThrows(ExecutionException.class, () -> done(late.acquire()));
        assertTrue(failure.getCause() instanceof LeaseException);
        cluster.members().forEach(member -> member.resume());
        assertFalse(late.checkLease());
        acquireSoon(lease(two, "g", "another"));
    }
}
