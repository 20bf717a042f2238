package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.ClusterDirectoryClient;
import io.actd.actors.bootstrap.JoinMessage;
import io.actd.actors.bootstrap.JoinMessage.DescribeRequest;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.peer.PeerConfig;
import io.actd.actors.peer.PeerMetrics;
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
                List::of);
        networks.add(new TcpNetwork(PeerMetrics.NONE, environment, noTls, urls -> {}));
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
    private long join(Function<List<Member>, Described> answer) throws Exception {
        var other = running;
        new Peer(running).respond(answer.apply(List.of(member(1, other), member(2, OWN))));
        return arrival("a=" + other).settle().identity().self().getID();
    }

    private BootstrapOrJoin arrival(String others) throws Exception {
        return arrival(others, "existing");
    }

    private BootstrapOrJoin arrival(String others, String state) throws Exception {
        var flags = List.of(
                "--name=b",
                "--initial-cluster=" + others + ",b=" + OWN,
                "--initial-advertise-peer-urls=" + OWN,
                "--initial-cluster-state=" + state);
        var initial = InitialCluster.of(NodeConfig.of(CommandLine.parse(FlagTable.load(), flags)));
        return new BootstrapOrJoin(initial, new ClusterDirectoryClient(network()), 5, true);
    }

    /** A peer that accepts connections, and responds once it has been given a response. */
    private final class Peer {
        /** Completed by the first response. */
        private volatile CompletableFuture<DescribeResponse> response = new CompletableFuture<>();

        private final Semaphore requests = new Semaphore(0);
        private volatile boolean askedForPlace;

        Peer(String url) throws IOException {
            var directory = Behaviors.<DescribeRequest>receiveMessage(question -> {
                response.thenAccept(question.replyTo()::tell);
                askedForPlace |= question.replacement() != 0;
                requests.release();
                return Behaviors.same();
            });
            network()
                    .listen(
                            List.of(url),
                            kit.system(),
                            ClusterDirectoryClient.responder(kit.spawn(directory), kit.system()));
        }

        void respond(DescribeResponse answer) {
            if (!response.complete(answer)) response = CompletableFuture.completedFuture(answer);
        }

        /** Blocks until the joining member has polled this peer several more times. */
        void awaitMoreRequests() throws InterruptedException {
            requests.drainPermits();
            assertTrue(requests.tryAcquire(5, 60, TimeUnit.SECONDS), "the member has stopped asking");
        }
    }

    /** The response of a leaderless member of the cluster a, b, c. */
    private Described described(long history, Map<Long, Long> disks) {
        var members = List.of(member(1, running), member(2, OWN), member(3, third));
        return new Described(
                new ClusterDescription(7, "", members, Incarnation.forced(history, 0), disks), false, false, false, 0);
    }

    private static FutureTask<BootstrapOrJoin.Arrived> settle(BootstrapOrJoin arrival) {
        var settled = new FutureTask<>(arrival::settle);
        Thread.startVirtualThread(settled);
        return settled;
    }

    @Test
    void restoreHasChangedTheClusterId_theOldClusterStillCounts() throws Exception {
        var restored = new Peer(running);
        var old = new Peer(third);
        var arrival = arrival("a=" + running + ",c=" + third, "new");
        long idOfTheFlags = ((JoinMessage.Bootstrapping) arrival.answer()).clusterId();
        var members = described(0xaa, Map.of()).cluster().members();
        var backup = new ClusterDescription(idOfTheFlags, "", members, Incarnation.forced(0xaa, 0), Map.of());
        restored.respond(new Described(backup, false, false, false, 0));
        old.respond(described(0xbb, Map.of()));
        var settled = settle(arrival);
        old.awaitMoreRequests();
        restored.awaitMoreRequests();
        assertFalse(settled.isDone());
        settled.cancel(true);
    }

    @Test
    void peersWithDifferentHistories_noneIsJoined_alsoIfOneIsSlow() throws Exception {
        var restored = new Peer(running);
        var slow = new Peer(third);
        restored.respond(described(0xaa, Map.of()));
        var arrival = arrival("a=" + running + ",c=" + third);
        var settled = settle(arrival);
        restored.awaitMoreRequests();

        slow.respond(new Starting(7, Incarnation.forced(0xbb, 0)));
        kit.createTestProbe().awaitAssert(Duration.ofSeconds(60), () -> {
            assertTrue(arrival.obstacle().contains("history aa at " + running + "; history bb at " + third));
            return null;
        });
        slow.respond(described(0xbb, Map.of(2L, 9L)));
        slow.awaitMoreRequests();
        assertFalse(settled.isDone() || slow.askedForPlace);

        slow.respond(NotReady.INSTANCE); // its disk was wiped
        assertEquals(0xaa, settled.get(60, TimeUnit.SECONDS).history().id());
    }

    /** The running cluster began with a restore, and the same backup was restored onto one of its members again. */
    @Test
    void onePeerHasForgottenThatThisMemberRan_itsOldIdIsNotReused() throws Exception {
        var restored = new Peer(running);
        var intact = new Peer(third);
        restored.respond(described(0xaa, Map.of()));
        intact.respond(described(0xaa, Map.of(2L, 9L)));
        var settled = settle(arrival("a=" + running + ",c=" + third));
        intact.awaitMoreRequests();
        restored.awaitMoreRequests();
        assertTrue(settled.cancel(true), "it has joined");
    }

    private static Member member(long id, String peerUrl) {
        return Member.newBuilder().setID(id).addPeerURLs(peerUrl).build();
    }

    @Test
    void clusterOfALaterVersion_isNotJoined() { // spec OP-35
        var refusal = assertThrows(StartupException.class, () -> join("3.99.0"));
        assertEquals("incompatible with current running cluster", refusal.getMessage());
    }

    @Test
    void peerHasTwoUrlsAndTheFirstFails_itIsAskedAtTheOther() throws Exception {
        var dead = "http://127.0.0.1:10";
        var members = List.of(member(1, dead).toBuilder().addPeerURLs(running).build(), member(2, OWN));
        new Peer(running).respond(new Described(new ClusterDescription(7, "", members), false, false, true, 0));
        assertEquals(
                7,
                settle(arrival("a=" + dead + ",a=" + running))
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
    void diskOfARemovedMember_doesNotWaitForAPlace() {
        var disks = Map.of(2L, 9L);
        var refusal = assertThrows(
                StartupException.class,
                () -> join(members -> new Described(
                        new ClusterDescription(7, "3.6.0", members, Incarnation.UNKNOWN, disks), true, true, true, 0)));
        assertTrue(refusal.isForMemoryLost());
    }
}
