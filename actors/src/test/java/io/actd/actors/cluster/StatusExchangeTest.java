package io.actd.actors.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.common.collect.Iterables;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test answers the requests of a real member itself, in place of a peer. */
class StatusExchangeTest {
    @Test
    void responseArrivesAfterItsTimeout_doesNotCompleteTheNextRequest(@TempDir Path dir) throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            var asking = cluster.leader().api();
            long peer = cluster.follower().id;
            TestCluster.await(
                    "the peer responds",
                    () -> MemberApi.hasResponded(
                            asking.statusOf(peer).toCompletableFuture().join()));
            var responses = new LinkedBlockingQueue<PeerMessage.Protobuf>();
            var replay = cluster.network.open(9, new PeerListener() {
                @Override
                public void onMessage(PeerMessage message) {}

                @Override
                public void onUnreachable(long unreachable) {}
            });
            replay.introduce(new PeerAddress(asking.memberId(), List.of()));
            cluster.network.drop(message -> message instanceof PeerMessage.Protobuf response
                    && response.envelope().hasStatusResponse()
                    && response.envelope().getStatusResponse().getZone().isEmpty()
                    && responses.add(response));

            assertFalse(MemberApi.hasResponded(
                    asking.statusOf(peer).toCompletableFuture().join()));
            var late = responses.take();
            TestCluster.await("a request is answered before its timeout", () -> {
                var next = asking.statusOf(peer).toCompletableFuture();
                replay.send(withZone(late, "late"));
                var current = Iterables.getLast(responses, late);
                if (!current.equals(late)) replay.send(withZone(current, "current"));
                var zone = next.join().getZone();
                assertNotEquals("late", zone);
                return zone.equals("current");
            });
        }
    }

    private static PeerMessage withZone(PeerMessage.Protobuf response, String zone) {
        var changed = response.envelope().toBuilder();
        changed.getStatusResponseBuilder().setZone(zone);
        return new PeerMessage.Protobuf(response.from(), response.to(), changed);
    }
}
