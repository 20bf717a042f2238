package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.ClusterInfoClient;
import io.actd.actors.bootstrap.JoinMessage;
import io.actd.actors.bootstrap.JoinMessage.DescribeRequest;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerConfig;
import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.PeerSecret;
import io.actd.actors.peer.PekkoCluster;
import io.actd.actors.peer.TcpNetwork;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.NodeConfig;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.node.tls.PeerTls;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a member without a WAL decides whether to join the cluster that its peers describe. */
class BootstrapOrJoinTest {
    private static final String OWN = "http://127.0.0.1:1";
    private static final long DISK = 5;

    private final ActorTestKit kit =
            ActorTestKit.create(PeerConfig.withoutCluster().withFallback(ConfigFactory.load()));
    private final List<TcpNetwork> networks = new ArrayList<>();
    private final String running = "http://127.0.0.1:" + Ports.free();
    private final String third = "http://127.0.0.1:" + Ports.free();

    private TcpNetwork network() {
        var environment = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(), new Failpoints());
        var noTls = new PeerTls(
                () -> {
                    throw new IOException("no TLS");
                },
                List::of,
                PeerSecret.NONE);
        networks.add(new TcpNetwork(PeerMetrics.NONE, environment, noTls, PekkoCluster.NONE, urls -> {}));
        return networks.getLast();
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
        networks.forEach(TcpNetwork::close);
    }

    /** Joins a cluster of this version as the second of two members. */
    private long join(String version) throws Exception {
        return join(members -> new Described(new ClusterDescription(7, version, members), false, false, true, 0));
    }

    /** Joins as the second of two members; the peer sends the given response. */
    private long join(Function<List<Member>, Described> response) throws Exception {
        var other = running;
        new Peer(running).respond(response.apply(List.of(member(1, other), member(2, OWN))));
        return joiner("a=" + other).resolve().identity().self().getID();
    }

    private BootstrapOrJoin joiner(String others) throws Exception {
        return joiner(others, "existing");
    }

    private BootstrapOrJoin joiner(String others, String state) throws Exception {
        return new BootstrapOrJoin(initialCluster(others, state), new ClusterInfoClient(network()), DISK, true);
    }

    private static InitialCluster initialCluster(String others, String state) throws Exception {
        var flags = List.of(
                "--name=b",
                "--initial-cluster=" + others + ",b=" + OWN,
                "--initial-advertise-peer-urls=" + OWN,
                "--initial-cluster-state=" + state);
        return InitialCluster.of(NodeConfig.of(CommandLine.parse(FlagTable.load(), flags)));
    }

    /** A peer that accepts connections, and responds once it has been given a response. */
    private final class Peer {
        /** Completed by the first response. */
        private volatile CompletableFuture<DescribeResponse> response = new CompletableFuture<>();

        private final Semaphore requests = new Semaphore(0);
        private volatile boolean replacementRequested;

        Peer(String url) throws IOException {
            var directory = Behaviors.<DescribeRequest>receiveMessage(request -> {
                response.thenAccept(request.replyTo()::tell);
                replacementRequested |= request.replacement() != 0;
                requests.release();
                return Behaviors.same();
            });
            network().listen(List.of(url), ClusterInfoClient.responder(kit.spawn(directory), kit.system()));
        }

        void respond(DescribeResponse next) {
            if (!response.complete(next)) response = CompletableFuture.completedFuture(next);
        }

        /** Blocks until the joining member has polled this peer several more times. */
        void awaitMoreRequests() throws InterruptedException {
            requests.drainPermits();
            assertTrue(requests.tryAcquire(5, 60, TimeUnit.SECONDS), "the member has stopped asking");
        }
    }

    /** The response of a leaderless member of the cluster a, b, c. */
    private Described described(long incarnation, Map<Long, Long> disks) {
        var members = List.of(member(1, running), member(2, OWN), member(3, third));
        return new Described(
                new ClusterDescription(7, "", members, Incarnation.forced(incarnation, 0), disks),
                false,
                false,
                false,
                0);
    }

    private static FutureTask<BootstrapOrJoin.Result> resolveAsync(BootstrapOrJoin joiner) {
        var result = new FutureTask<>(joiner::resolve);
        Thread.startVirtualThread(result);
        return result;
    }

    @Test
    void initialDiskWithoutWal_writesInitialEntriesUnlessAddedAgainOrRolledBack() throws Exception {
        var initial = initialCluster("a=" + running, "new").bootstrapIdentity();
        long self = initial.self().getID();
        var other = initial.members().stream()
                .filter(member -> member.getID() != self)
                .findAny()
                .orElseThrow();
        var incarnation = Incarnation.bootstrapped(Map.of(self, DISK, other.getID(), 6L), 1);
        var peer = new Peer(running);

        var bootstrapped = new ClusterDescription(
                initial.clusterId(), "", initial.members(), incarnation, incarnation.initialDisks());
        peer.respond(new Described(bootstrapped, false, false, false, 0));
        assertEquals(
                new BootstrapOrJoin.Result(initial, incarnation),
                joiner("a=" + running, "new").resolve());

        var addedAgain = member(2, OWN);
        var rolledBack = initial.self(); // has client URLs
        for (var own : List.of(addedAgain, rolledBack)) {
            var later = new ClusterDescription(
                    initial.clusterId(), "", List.of(other, own), incarnation, Map.of(own.getID(), DISK));
            peer.respond(new Described(later, false, false, true, 0));
            assertEquals(
                    MemberConfig.Start.JOIN,
                    joiner("a=" + running, "new").resolve().identity().start());
        }
    }

    @Test
    void restoreChangedClusterId_oldClusterPreventsJoin() throws Exception {
        var restored = new Peer(running);
        var old = new Peer(third);
        var joiner = joiner("a=" + running + ",c=" + third, "new");
        long idOfTheFlags = ((JoinMessage.Bootstrapping) joiner.response()).clusterId();
        var members = described(0xaa, Map.of()).cluster().members();
        var backup = new ClusterDescription(idOfTheFlags, "", members, Incarnation.forced(0xaa, 0), Map.of());
        restored.respond(new Described(backup, false, false, false, 0));
        old.respond(described(0xbb, Map.of()));
        var result = resolveAsync(joiner);
        old.awaitMoreRequests();
        restored.awaitMoreRequests();
        assertFalse(result.isDone());
        result.cancel(true);
    }

    @Test
    void slowPeerHasOtherIncarnation_joinWaitsUntilItIsWiped() throws Exception {
        var restored = new Peer(running);
        var slow = new Peer(third);
        restored.respond(described(0xaa, Map.of()));
        var joiner = joiner("a=" + running + ",c=" + third);
        var result = resolveAsync(joiner);
        restored.awaitMoreRequests();

        slow.respond(new Starting(7, Incarnation.forced(0xbb, 0)));
        kit.createTestProbe().awaitAssert(Duration.ofSeconds(60), () -> {
            assertTrue(joiner.waitReason().contains("incarnation aa at " + running + "; incarnation bb at " + third));
            return null;
        });
        slow.respond(described(0xbb, Map.of(2L, 9L)));
        slow.awaitMoreRequests();
        assertFalse(result.isDone() || slow.replacementRequested);

        slow.respond(NotReady.INSTANCE); // its disk was wiped
        assertEquals(0xaa, result.get(60, TimeUnit.SECONDS).incarnation().id());
    }

    /** The running cluster began with a restore, and the same backup was restored onto one of its members again. */
    @Test
    void onePeerHasForgottenThatThisMemberRan_itsOldIdIsNotReused() throws Exception {
        var restored = new Peer(running);
        var intact = new Peer(third);
        restored.respond(described(0xaa, Map.of()));
        intact.respond(described(0xaa, Map.of(2L, 9L)));
        var result = resolveAsync(joiner("a=" + running + ",c=" + third));
        intact.awaitMoreRequests();
        restored.awaitMoreRequests();
        assertTrue(result.cancel(true), "it has joined");
    }

    private static Member member(long id, String peerUrl) {
        return Member.newBuilder().setID(id).addPeerURLs(peerUrl).build();
    }

    @Test
    void clusterOfALaterVersion_isNotJoined() { // spec OP-35
        var error = assertThrows(StartupException.class, () -> join("3.99.0"));
        assertEquals("incompatible with current running cluster", error.getMessage());
    }

    @Test
    void firstPeerUrlFails_secondIsQueried() throws Exception {
        var dead = "http://127.0.0.1:10";
        var members = List.of(member(1, dead).toBuilder().addPeerURLs(running).build(), member(2, OWN));
        new Peer(running).respond(new Described(new ClusterDescription(7, "", members), false, false, true, 0));
        assertEquals(
                7,
                resolveAsync(joiner("a=" + dead + ",a=" + running))
                        .get(60, TimeUnit.SECONDS)
                        .identity()
                        .clusterId());
    }

    @Test
    void clusterOfTheSameVersion_isJoined() throws Exception { // spec OP-35
        assertEquals(2, join("3.6.0"));
    }

    /**
     * The disk was rolled back to before it joined. Its member ID stays removed, so only another disk can replace it.
     */
    @Test
    void diskOfRemovedMember_failsWithLogRollback() {
        var disks = Map.of(2L, 9L);
        var error = assertThrows(
                StartupException.class,
                () -> join(members -> new Described(
                        new ClusterDescription(7, "3.6.0", members, Incarnation.UNKNOWN, disks), true, true, true, 0)));
        assertTrue(error.isLogRollback());
    }
}
