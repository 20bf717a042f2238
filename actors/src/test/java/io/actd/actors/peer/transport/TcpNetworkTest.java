package io.actd.actors.peer.transport;

import static io.actd.actors.peer.transport.SampleMessages.heartbeat;
import static io.actd.actors.peer.transport.TcpMember.count;
import static io.actd.actors.peer.transport.TcpMember.freeUrl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerMessage;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Stream and Pipeline channels between members with real sockets. */
class TcpNetworkTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final TcpMember one = start(1, freeUrl());
    private TcpMember two = start(2, freeUrl());

    private TcpMember start(long id, String url) {
        return closedLater(TcpMember.start(id, url));
    }

    private <T extends AutoCloseable> T closedLater(T resource) {
        opened.add(resource);
        return resource;
    }

    @AfterEach
    void close() throws Exception {
        for (var resource : opened) resource.close();
    }

    private void assertBothDirections(TcpMember first, TcpMember second) throws InterruptedException {
        first.awaitChannelsTo(second);
        second.awaitChannelsTo(first);
    }

    /** Member 1 dials member 2 through a proxy, and member 2 cannot dial. */
    private TcpProxy connectThroughProxy() throws Exception {
        var proxy = closedLater(new TcpProxy(two.url));
        two.setPeer(1, freeUrl());
        one.setPeer(2, proxy.url());
        assertBothDirections(one, two);
        return proxy;
    }

    @Test
    void messagesBeforeStop_arriveUnchangedAndInOrder() throws Exception {
        TcpMember.introduceAll(one, two);
        one.awaitChannelsTo(two);
        var sent = new ArrayList<>(List.of(SampleMessages.hugeAppend(4 << 20)));
        SampleMessages.all().forEach(sent::add);
        sent.forEach(one.transport::send);
        var received = new ArrayList<PeerMessage>();
        while (received.size() < sent.size()) received.add(two.receive());
        for (var list : List.of(sent, received)) list.sort(Comparator.comparing(PeerMessage::usesPipeline));
        assertEquals(sent, received);
        one.await(() -> one.toPeers.usedBytes() == 0);

        var leaving = new PeerMessage.Protobuf(
                1, 2, Envelope.newBuilder().setLeaving(PeerProto.Leaving.getDefaultInstance()));
        one.transport.send(leaving);
        one.close();
        assertEquals(leaving, two.receive());
    }

    @Test
    void peerAnnouncesAnOutdatedRelease_isCutOffUntilItRestarts() throws Exception {
        TcpMember.introduceAll(one, two);
        assertBothDirections(one, two);
        var alive = PeerProto.Alive.newBuilder().setVersion("3.7.0+15.actd-0.5.0");
        two.transport.send(new PeerMessage.Protobuf(2, 1, Envelope.newBuilder().setAlive(alive)));

        one.await(() -> TcpMember.count(one.receiveFailures, 2) > 0); // it has dialed again, and was rejected
        one.await(() -> {
            one.transport.send(SampleMessages.chunk(1, 2, 1, 0));
            return !one.unsent.isEmpty();
        });
        assertTrue(one.inbox.isEmpty());

        two.close();
        two = start(2, two.url);
        TcpMember.introduceAll(one, two);
        assertBothDirections(one, two);
    }

    @Test
    void firstPeer_movesRaftToTheEventLoop() {
        assertTrue(one.raftThread().contains("raft-dispatcher"));
        TcpMember.introduceAll(one, two);
        assertTrue(one.raftThread().contains("peer-io"));
    }

    @Test
    void onlyOneSideCanDial_messagesFlowBothWays() throws Exception {
        var proxy = connectThroughProxy();
        one.lost.clear();
        proxy.disconnect();
        one.await(() -> one.lost.contains(2L));
        assertBothDirections(one, two);
    }

    @Test
    void connectionsAreReset_messagesMayBeLostButThePeerIsNotDown() throws Exception {
        var proxy = connectThroughProxy();
        long before = Clock.system().nanoTime();
        assertFalse(one.transport.mayHaveLost(2, before));
        proxy.disconnect();
        one.await(() -> one.transport.mayHaveLost(2, before));
        assertBothDirections(one, two);
        assertTrue(one.down.isEmpty() && two.down.isEmpty());
    }

    @Test
    void processBehindAProxyEnds_isReportedDown() throws Exception {
        connectThroughProxy();
        two.close();
        one.await(() -> one.down.contains(2L));
    }

    @Test
    void firstOfTwoUrlsFails_theOtherIsUsed() throws Exception {
        two.setPeer(1, "not a URL");
        one.setPeer(2, freeUrl(), "::", two.url);
        assertBothDirections(one, two);
    }

    @Test
    void ipv6AndUnixUrls_work(@TempDir Path dir) throws Exception {
        var unix = start(3, "unix://" + dir.resolve("peer:1"));
        unix.setPeer(1, freeUrl());
        one.setPeer(3, unix.url);
        assertBothDirections(one, unix);

        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null, "no IPv6");
        int port = Ports.free();
        var ipv6 = start(4, "http://[::1]:" + port);
        ipv6.setPeer(2, freeUrl());
        two.setPeer(4, "http://[0:0::01]:" + port);
        assertBothDirections(two, ipv6);
    }

    @Test
    void peerIsDown_messagesAreReportedUnsentUntilItReturns() throws Exception {
        TcpMember.introduceAll(one, two);
        one.awaitChannelsTo(two);
        two.close();
        one.await(() -> {
            one.transport.send(heartbeat(1, 2, 2));
            return one.unsent.contains(heartbeat(1, 2, 2)) && one.lost.contains(2L);
        });
        assertTrue(count(one.sendFailures, 2) > 0);
        two = closedLater(two.restart());
        TcpMember.introduceAll(one, two);
        assertBothDirections(one, two);
    }

    /** The old connections stay open, as they do when a pod vanishes. */
    @Test
    void peerReturnsAtANewAddress_itsConnectionsReplaceTheSilentOnes() throws Exception {
        connectThroughProxy().pause();
        var moved = start(2, freeUrl());
        moved.setPeer(1, one.url);
        assertBothDirections(moved, one);
    }

    @Test
    void secondProcessWithSameId_isRejected() throws Exception {
        TcpMember.introduceAll(one, two);
        assertBothDirections(one, two);
        var copy = start(2, freeUrl());
        copy.setPeer(1, one.url);
        copy.transport.send(heartbeat(2, 1, 1));
        copy.await(() -> !copy.unsent.isEmpty());
        assertTrue(one.inbox.isEmpty());
    }

    @Test
    void bothHaveMovedAndOneHasNoUrl_theyConnectAtTheAddressThatWasFound() throws Exception {
        one.setPeer(2, freeUrl());
        two.setPeer(1);
        one.transport.introduce(new PeerAddress(
                2,
                List.of(TcpNetwork.at(
                        "http://gone.invalid" + two.url.substring(two.url.lastIndexOf(':')),
                        InetAddress.getLoopbackAddress()))));
        assertBothDirections(one, two);
    }

    @Test
    void processAtTheMembersUrl_replacesOneThatDialedIn() throws Exception {
        var url = freeUrl();
        one.setPeer(2, url);
        two.setPeer(1, one.url);
        assertBothDirections(two, one);
        var original = start(2, url);
        original.setPeer(1, one.url);
        assertBothDirections(one, original);
        two.await(() -> {
            two.transport.send(heartbeat(2, 1, 1));
            return two.unsent.contains(heartbeat(2, 1, 1));
        });
    }

    @Test
    void peerDoesNotRead_memoryIsBoundedAndOrderKept() throws Exception {
        var proxy = connectThroughProxy();
        one.unsent.clear();
        proxy.pause();
        var append = SampleMessages.hugeAppend(1 << 20);
        for (int i = 0; i < 100; i++) one.transport.send(append);
        for (int i = 0; i < 900; i++) one.transport.send(heartbeat(1, 2, i));
        assertTrue(one.unsent.contains(append));
        assertTrue(one.toPeers.usedBytes() <= one.toPeers.limitBytes() / 2 + (64 << 10));
        proxy.resume();
        for (int i = 0; i < 900; i++) {
            var next = two.receive();
            while (next.equals(append)) next = two.receive();
            assertEquals(heartbeat(1, 2, i), next);
        }
    }

    @Test
    @Tag("slow")
    void connectionIsSilent_isClosedAndDialedAgain() throws Exception {
        var proxy = connectThroughProxy();
        one.lost.clear();
        proxy.pause();
        one.await(() -> one.lost.contains(2L));
        proxy.resume();
        assertBothDirections(one, two);
    }

    @Test
    void wrongIncarnationOrReceiver_isRejectedAndCounted() { // track record M4
        var foreign = closedLater(new TcpMember(0xbad, 2, freeUrl(), false));
        one.setPeer(2, freeUrl());
        foreign.setPeer(1, one.url);
        foreign.transport.send(heartbeat(2, 1, 1));
        one.await(() -> !foreign.unsent.isEmpty() && count(one.receiveFailures, 2) > 0);
        assertEquals(List.of(foreign.url), one.otherIncarnations.peek());

        // After a lost disk, the new member finds the old one in the log with its own URL.
        two.setPeer(3, two.url);
        two.transport.send(heartbeat(2, 3, 1));
        two.await(() -> !two.unsent.isEmpty());
        assertTrue(one.inbox.isEmpty() && two.inbox.isEmpty());
    }

    @Test
    void unknownMember_getsNothingUntilIntroduced() throws Exception {
        two.setPeer(1, one.url);
        two.awaitChannelsTo(one);
        one.transport.send(heartbeat(1, 2, 1));
        assertEquals(1, count(one.sendFailures, 2));
        one.transport.introduce(new PeerAddress(2, List.of(freeUrl())));
        one.transport.send(heartbeat(1, 2, 2));
        assertEquals(heartbeat(1, 2, 2), two.receive());
        one.transport.members(List.of(one.address()));
        one.transport.send(heartbeat(1, 2, 3));
        assertEquals(2, count(one.sendFailures, 2));
    }

    @Test
    void messageBeyondTheLimit_isCountedAndNotSent() throws Exception {
        TcpMember.introduceAll(one, two);
        one.awaitChannelsTo(two);
        long before = count(one.sendFailures, 2);
        one.transport.send(SampleMessages.appendOf(257, 1 << 20));
        one.transport.send(heartbeat(1, 2, 1));
        assertEquals(heartbeat(1, 2, 1), two.receive());
        assertEquals(before + 1, count(one.sendFailures, 2));
    }
}
