package io.actd.actors.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three members in Pekko Cluster, which reports reachability but must never affect Raft. */
class ReachabilityMonitorTest {
    private TcpMember one = TcpMember.startWithCluster(1);
    private TcpMember two = TcpMember.startWithCluster(2);
    private TcpMember three = TcpMember.startWithCluster(3);

    @AfterEach
    void close() {
        for (var member : List.of(one, two, three)) member.close();
    }

    @Test
    @Tag("slow")
    void memberStops_isUnreachableUntilItRejoins() {
        TcpMember.introduceAll(one, two, three);
        for (var member : List.of(one, two, three)) awaitAllReachable(member);

        three.close();
        one.await(() -> !one.reachability().isReachable(3) && one.lost.contains(3L));
        assertEquals("Up", state(one, 3), "nobody is downed for being unreachable");
        two.await(() -> !two.reachability().isReachable(3));

        three = three.restart();
        TcpMember.introduceAll(one, two, three);
        for (var member : List.of(one, two, three)) awaitAllReachable(member);
    }

    @Test
    @Tag("soak")
    void memberRemovedAndGone_doesNotKeepOthersFromComingBack() {
        TcpMember.introduceAll(one, two, three);
        awaitAllReachable(one);
        three.close();
        one.await(() -> !one.reachability().isReachable(3));
        TcpMember.introduceAll(one, two);

        two = two.restart();
        TcpMember.introduceAll(one, two);
        one.await(() -> one.reachability().isReachable(2));
        two.await(() -> two.reachability().isReachable(1));
        assertEquals(1, one.reachability().peers().size());
    }

    @Test
    @Tag("slow")
    void membershipSpellsAddressesDifferently_announcedOnesAreUsed() {
        var members = List.of(one, two, three);
        var spelled = members.stream()
                .map(member -> new PeerAddress(
                        member.address().memberId(), List.of(member.url.replace("127.0.0.1", "localhost"))))
                .toList();
        members.forEach(member -> member.transport.members(spelled));
        members.forEach(ReachabilityMonitorTest::awaitAllReachable);
    }

    @Test
    @Tag("soak")
    void memberDownedInPekkoCluster_stillGetsMessages() throws Exception {
        TcpMember.introduceAll(one, two);
        one.await(() -> one.reachability().isReachable(2) && two.reachability().isReachable(1));
        Cluster.get(one.system).manager().tell(new Down(two.system.address()));
        one.await(() -> state(one, 2).equals("Absent"));
        one.awaitChannelsTo(two);
        two.awaitChannelsTo(one);
    }

    private static void awaitAllReachable(TcpMember member) {
        member.await(() -> member.reachability().joined()
                && member.reachability().peers().size() == 2
                && member.reachability().peers().stream().allMatch(Reachability.Peer::reachable));
    }

    private static String state(TcpMember member, long peer) {
        return member.reachability().peers().stream()
                .filter(seen -> seen.memberId() == peer)
                .findFirst()
                .orElseThrow()
                .state();
    }
}
