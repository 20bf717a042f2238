package io.actd.actors.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.Reachability;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.RemoteTransport;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

/** Three members with real actor systems. The tests name the Raft leader. */
@Tag("slow")
class ReachabilityMonitorTest {
    private TcpMember one = TcpMember.startWithCluster(1);
    private TcpMember two = TcpMember.startWithCluster(2);
    private TcpMember three = TcpMember.startWithCluster(3);

    @AfterEach
    void close() {
        for (var member : List.of(one, two, three)) member.close();
    }

    @Test
    void membershipSpellsAddressesDifferently_gossipCarriesZoneAndVersion() {
        var members = List.of(one, two, three);
        var spelled = members.stream()
                .map(member -> new PeerAddress(
                        member.address().memberId(), List.of(member.url.replace("127.0.0.1", "localhost"))))
                .toList();
        members.forEach(member -> member.transport.members(spelled));
        awaitCluster(two, one, three);
        assertEquals("z2", one.reachability().zoneOf(2));
        assertTrue(one.reachability().isOutdated(2));
        assertFalse(one.reachability().isOutdated(3));
    }

    @Test
    void memberStops_isDownedOnlyByALeaderAndRejoins() {
        formCluster();
        for (var member : List.of(one, two)) member.transport.leader(0);
        three.close();
        one.await(() -> !one.reachability().isReachable(3) && one.lost.contains(3L));
        assertEquals("Up", one.reachability().peers().getLast().state());
        awaitCluster(two, one);

        three = three.restart();
        formCluster();
    }

    @Test
    void onlyRaftsConnectionsAreLost_peerIsUnreachable() throws Exception {
        formCluster();
        // Neither can dial the other any more, but Artery keeps the addresses that they have announced.
        one.awaitChannelsTo(three);
        one.transport.members(List.of(one.address(), two.address(), new PeerAddress(3, List.of())));
        three.transport.members(List.of(new PeerAddress(1, List.of()), two.address(), three.address()));
        one.await(() -> one.reachability().stateOf(3).equals("Unreachable"));
        assertTrue(cluster(one).state().getUnreachable().isEmpty());
        formCluster();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restartWhileAnotherIsDown_rejoins(boolean removed) {
        formCluster();
        three.close();
        two = two.restart();
        if (removed) TcpMember.introduceAll(one, two);
        else two.transport.members(List.of(one.address(), two.address(), three.address()));
        awaitCluster(one, two);
        assertEquals(1, one.created.size());
    }

    @Test
    void leaderRestartsWhileAnotherIsDown_theRestJoinsIt() {
        formCluster();
        three.close();
        one = one.restart();
        one.transport.members(List.of(one.address(), two.address(), three.address()));
        awaitCluster(one, two);
    }

    @Test
    void partitionHeals_theDownedMemberRejoins() {
        formCluster();
        three.transport.leader(0);
        partitionThree(true);
        awaitCluster(one, two);
        partitionThree(false);
        awaitCluster(one, two, three);
        assertEquals(1, one.created.size());
    }

    @Test
    void twoPekkoClusters_allJoinThatOfTheLeader() {

        TcpMember.introduceAll(three);
        TcpMember.introduceAll(one, two);
        awaitCluster(one, two);
        awaitCluster(three);

        TcpMember.introduceAll(one, two, three);
        awaitCluster(three, one, two);
        assertEquals(1, three.created.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstPeerUrlIsUnreachable_memberMovesToTheNext(boolean leads) {
        var unreachable = TcpMember.freeUrl();
        two.close();
        // A follower's time doubles with each failure, so it eventually suffices on any machine.
        var overrides = leads ? ConfigFactory.empty() : ConfigFactory.parseString("actd.peer.rejoin-after = 1 s");
        two = new TcpMember(SampleMessages.CLUSTER, 2, TcpMember.freeUrl(), true, unreachable, overrides);
        var members = List.of(one.address(), new PeerAddress(2, List.of(unreachable, two.url)));
        for (var member : List.of(one, two)) member.transport.members(members);
        if (leads) awaitCluster(two, one);
        else awaitCluster(one, two);
    }

    @Test
    void systemDownedQuarantinedOrTerminated_isReplacedAndReleased() throws Exception {
        TcpMember.introduceAll(one, two);
        awaitCluster(one, two);
        List<Runnable> faults = List.of(
                () -> cluster(one).down(cluster(two).selfAddress()),
                () -> remoting(one)
                        .quarantine(
                                cluster(two).selfAddress(),
                                Option.apply(cluster(two).selfUniqueAddress().longUid()),
                                "test"),
                () -> two.clusterSystem().terminate());
        for (var fault : faults) {
            int before = two.created.size();
            fault.run();
            one.awaitChannelsTo(two);
            two.awaitChannelsTo(one);
            two.await(() -> two.created.size() > before);
            awaitCluster(one, two);
        }
        // Each thread of a system refers to it, so none of those is left either.
        two.await(() -> {
            System.gc();
            return two.created.stream().filter(system -> !system.refersTo(null)).count() == 1;
        });
    }

    private void formCluster() {
        TcpMember.introduceAll(one, two, three);
        awaitCluster(one, two, three);
    }

    /**
     * Makes the first one the leader, and waits until each sees exactly their current systems, all up and reachable.
     */
    private static void awaitCluster(TcpMember... members) {
        for (var member : members) member.transport.leader(members[0].address().memberId());
        members[0].await(() -> {
            var expected = Stream.of(members)
                    .map(member -> cluster(member).selfUniqueAddress() + " Up")
                    .collect(Collectors.toSet());
            return Stream.of(members)
                    .allMatch(member -> nodes(member).equals(expected)
                            && member.reachability().peers().stream()
                                            .filter(Reachability.Peer::reachable)
                                            .count()
                                    == members.length - 1);
        });
    }

    private static Set<String> nodes(TcpMember member) {
        var nodes = new HashSet<String>();
        cluster(member).state().getMembers().forEach(node -> nodes.add(node.uniqueAddress() + " " + node.status()));
        return nodes;
    }

    private static Cluster cluster(TcpMember member) {
        return Cluster.get(member.clusterSystem());
    }

    private static RemoteTransport remoting(TcpMember member) {
        return ((RemoteActorRefProvider) cluster(member).system().provider()).transport();
    }

    @SuppressWarnings("deprecation") // Artery offers no other way
    private void partitionThree(boolean partitioned) {
        var mode = partitioned
                ? ThrottlerTransportAdapter.blackholeThrottleMode()
                : ThrottlerTransportAdapter.unthrottledThrottleMode();
        var command = new ThrottlerTransportAdapter.SetThrottle(
                cluster(three).selfAddress(), ThrottlerTransportAdapter.bothDirection(), mode);
        for (var member : List.of(one, two)) remoting(member).managementCommand(command);
    }
}
