package io.actd.node.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.identity.History;
import io.actd.join.ClusterDirectory;
import io.actd.join.ClusterEnquiry;
import io.actd.join.JoinMessage;
import io.actd.join.JoinMessage.ClusterAnswer;
import io.actd.join.JoinMessage.ClusterQuestion;
import io.actd.join.JoinMessage.Described;
import io.actd.join.JoinMessage.NotReady;
import io.actd.join.JoinMessage.Starting;
import io.actd.join.RunningCluster;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.NodeConfig;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.peer.PeerConfig;
import io.actd.protocol.api.Member;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A member that joins looks at the cluster it finds first. */
class ArrivalTest {
    private static final String OWN = "http://127.0.0.1:1";

    private final ActorTestKit joining = kit();
    private final ActorTestKit running = kit();
    private final ActorTestKit third = kit();

    private static ActorTestKit kit() {
        var url = "http://127.0.0.1:0";
        return ActorTestKit.create("actd", PeerConfig.of(url, List.of(url)).withFallback(ConfigFactory.load()));
    }

    @AfterEach
    void stop() {
        joining.shutdownTestKit();
        running.shutdownTestKit();
        third.shutdownTestKit();
    }

    /** Joins a cluster of two, this member being the second, that has that version. */
    private long join(String version) throws Exception {
        return join(members -> new Described(new RunningCluster(7, version, members), false, false, true, 0));
    }

    /** Joins a cluster of two, this member being the second, that answers so. */
    private long join(Function<List<Member>, Described> answer) throws Exception {
        var other = url(running);
        new Peer(running).response.set(answer.apply(List.of(member(1, other), member(2, OWN))));
        return arrival("a=" + other).settle().identity().self().getID();
    }

    private Arrival arrival(String others) throws Exception {
        return arrival(others, "existing");
    }

    private Arrival arrival(String others, String state) throws Exception {
        var flags = List.of(
                "--name=b",
                "--initial-cluster=" + others + ",b=" + OWN,
                "--initial-advertise-peer-urls=" + OWN,
                "--initial-cluster-state=" + state);
        var initial = InitialCluster.of(NodeConfig.of(CommandLine.parse(FlagTable.load(), flags)));
        return new Arrival(initial, new ClusterEnquiry(joining.system()), 5, true);
    }

    private static String url(ActorTestKit kit) {
        return "http://127.0.0.1:"
                + Cluster.get(kit.system()).selfMember().address().getPort().get();
    }

    /** Another member, which accepts connections, and responds once it has a response. */
    private static final class Peer {
        final AtomicReference<@Nullable ClusterAnswer> response = new AtomicReference<>();
        private final Semaphore requests = new Semaphore(0);
        private volatile boolean askedForPlace;

        Peer(ActorTestKit kit) {
            var directory = Behaviors.<ClusterQuestion>receiveMessage(question -> {
                var now = response.get();
                if (now != null) question.replyTo().tell(now);
                askedForPlace |= question.replacement() != 0;
                requests.release();
                return Behaviors.same();
            });
            kit.system().systemActorOf(directory, ClusterDirectory.NAME, Props.empty());
        }

        /** Returns when the joining member has had this peer's response several times, and still asks. */
        void awaitMoreRequests() throws InterruptedException {
            requests.drainPermits();
            assertTrue(requests.tryAcquire(5, 60, TimeUnit.SECONDS), "the member has stopped asking");
        }
    }

    /** The response of a member of a, b and c that knows no leader. */
    private Described described(long history, Map<Long, Long> disks) {
        var members = List.of(member(1, url(running)), member(2, OWN), member(3, url(third)));
        return new Described(
                new RunningCluster(7, "", members, History.forced(history, 0), disks), false, false, false, 0);
    }

    private static FutureTask<Arrival.Arrived> settle(Arrival arrival) {
        var settled = new FutureTask<>(arrival::settle);
        Thread.startVirtualThread(settled);
        return settled;
    }

    @Test
    void restoreHasChangedTheClusterId_theOldClusterStillCounts() throws Exception {
        var restored = new Peer(running);
        var old = new Peer(third);
        var arrival = arrival("a=" + url(running) + ",c=" + url(third), "new");
        long idOfTheFlags = ((JoinMessage.Founder) arrival.answer()).clusterId();
        var members = described(0xaa, Map.of()).cluster().members();
        var backup = new RunningCluster(idOfTheFlags, "", members, History.forced(0xaa, 0), Map.of());
        restored.response.set(new Described(backup, false, false, false, 0));
        old.response.set(described(0xbb, Map.of()));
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
        restored.response.set(described(0xaa, Map.of()));
        var arrival = arrival("a=" + url(running) + ",c=" + url(third));
        var settled = settle(arrival);
        restored.awaitMoreRequests();

        slow.response.set(new Starting(7, History.forced(0xbb, 0)));
        joining.createTestProbe().awaitAssert(Duration.ofSeconds(60), () -> {
            assertTrue(arrival.obstacle().contains("history aa at " + url(running) + "; history bb at " + url(third)));
            return null;
        });
        slow.response.set(described(0xbb, Map.of(2L, 9L)));
        slow.awaitMoreRequests();
        assertFalse(settled.isDone() || slow.askedForPlace);

        slow.response.set(NotReady.INSTANCE); // its disk was wiped
        assertEquals(0xaa, settled.get(60, TimeUnit.SECONDS).history().id());
    }

    /** The running cluster began with a restore, and the same backup was restored onto one of its members again. */
    @Test
    void onePeerHasForgottenThatThisMemberRan_itsOldIdIsNotReused() throws Exception {
        var restored = new Peer(running);
        var intact = new Peer(third);
        restored.response.set(described(0xaa, Map.of()));
        intact.response.set(described(0xaa, Map.of(2L, 9L)));
        var settled = settle(arrival("a=" + url(running) + ",c=" + url(third)));
        intact.awaitMoreRequests();
        restored.awaitMoreRequests();
        assertTrue(settled.cancel(true), "it has joined");
    }

    private static Member member(long id, String peerUrl) {
        return Member.newBuilder().setID(id).addPeerURLs(peerUrl).build();
    }

    @Test
    void clusterOfALaterVersion_isNotJoined() { // spec OP-35
        var refusal = assertThrows(StartException.class, () -> join("3.99.0"));
        assertEquals("incompatible with current running cluster", refusal.getMessage());
    }

    @Test
    void clusterOfTheSameVersion_isJoined() throws Exception { // spec OP-35
        assertEquals(2, join("3.6.0"));
    }

    /** Such a disk was put back to the moment before it joined. Its id stays removed, so only another disk can have the place. */
    @Test
    void diskOfARemovedMember_doesNotWaitForAPlace() {
        var disks = Map.of(2L, 9L);
        var refusal = assertThrows(
                StartException.class,
                () -> join(members -> new Described(
                        new RunningCluster(7, "3.6.0", members, History.UNKNOWN, disks), true, true, true, 0)));
        assertTrue(refusal.isForMemoryLost());
    }
}
