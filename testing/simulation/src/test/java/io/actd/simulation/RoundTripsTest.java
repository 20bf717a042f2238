package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.NetworkFaults;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks in virtual time how long the requests of three distant voters take, and what they see (ADR 7, ADR 27). */
@Tag("slow")
class RoundTripsTest {
    private static final long MILLI = 1_000_000;
    private static final long ROUND_TRIP_MILLIS = 100;
    private static final long PROCESSING_MILLIS = 25;
    private static final ByteString KEY = ByteString.copyFromUtf8("key");
    private static final Message PUT = PutRequest.newBuilder().setKey(KEY).build();
    private static final Message GET = RangeRequest.newBuilder().setKey(KEY).build();
    private static final Message GRANT =
            LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build();
    private static final Message REVOKE =
            LeaseRevokeRequest.newBuilder().setID(1).build();
    private static final Message KEEP_ALIVE =
            LeaseKeepAliveRequest.newBuilder().setID(1).build();
    private static final Message TIME_TO_LIVE =
            LeaseTimeToLiveRequest.newBuilder().setID(1).build();

    private final OperatedCluster cluster = new OperatedCluster(
            Long.getLong("simulation.seed", 1),
            false,
            3,
            Duration.ofMillis(ROUND_TRIP_MILLIS / 2),
            Duration.ofSeconds(1));
    private Host leader;
    private Host follower;
    private Host other;

    @BeforeEach
    void start() {
        cluster.start();
        cluster.runFor(3);
        leader = cluster.leader();
        follower = cluster.followers().getFirst();
        other = cluster.followers().getLast();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void concurrentRequestsOnFollowers_takeOneRoundTrip() {
        cluster.call(GRANT);
        new TimedClients(cluster, cluster.followers(), PUT, GET, KEEP_ALIVE)
                .assertWaitAtMost(ROUND_TRIP_MILLIS + PROCESSING_MILLIS, 5);
    }

    @Test
    void followerWithSlowDisk_readsInOneRoundTripAndWritesInTwo() {
        follower.disk().slowWalBy(400 * MILLI);
        var writers = new TimedClients(cluster, cluster.hosts, PUT);
        var reader = new TimedClients(cluster, List.of(follower), GET);
        writers.assertWaitAtMost(2 * ROUND_TRIP_MILLIS + PROCESSING_MILLIS, 2);
        reader.assertWaitAtMost(ROUND_TRIP_MILLIS + PROCESSING_MILLIS, 5);
    }

    @Test
    void eitherFollowerFallsSilent_readsOnTheLeaderTakeOneRoundTrip() {
        var reader = new TimedClients(cluster, List.of(leader), GET);
        for (var silent : List.of(follower, other, follower, other)) {
            var link = new Link(leader.address(), silent.address());
            cluster.network.disconnect(link);
            reader.assertWaitAtMost(ROUND_TRIP_MILLIS + PROCESSING_MILLIS, 0.5);
            cluster.network.reconnect(link);
            cluster.runFor(0.5);
        }
    }

    @Test
    void acknowledgementsAreLate_leaderSeesWhatAFollowerHasCommitted() {
        cluster.network.addFaults(NetworkFaults.slowAcks(600 * MILLI), link -> true);
        assertEquals(1, ((RangeResponse) readAfter(PUT, leader, GET)).getCount());
        var list = LeaseLeasesRequest.getDefaultInstance();
        assertEquals(1, ((LeaseLeasesResponse) readAfter(GRANT, leader, list)).getLeasesCount());
        assertEquals(0, ((LeaseKeepAliveResponse) readAfter(REVOKE, other, KEEP_ALIVE)).getTTL());
        assertEquals(600, ((LeaseKeepAliveResponse) readAfter(GRANT, other, KEEP_ALIVE)).getTTL());
        assertEquals(-1, ((LeaseTimeToLiveResponse) readAfter(REVOKE, other, TIME_TO_LIVE)).getTTL());
    }

    @Test
    void leaderIsLostBeforeTheReadIndexIsCommitted_readGoesToTheNextLeader() {
        var narrow = cluster.network.addFaults(NetworkFaults.bandwidth(10_000), link -> true);
        var large = PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFrom(new byte[10_000]));
        for (int i = 0; i < 10; i++) OperatedCluster.send(leader, RpcRequest.of(large.build()));
        cluster.runFor(0.1);
        var read = OperatedCluster.send(follower, RpcRequest.of(GET));
        assertFalse(cluster.runUntil(0.3, read::isDone));
        cluster.followers().forEach(host -> cluster.network.disconnect(new Link(leader.address(), host.address())));
        cluster.network.removeFaults(narrow);
        leader.stop(Host.ExitCause.POWER_LOST);
        cluster.await("the read ends", 4, read::isDone);
        assertEquals(0, ((RangeResponse) read.join()).getCount());
    }

    private Message readAfter(Message write, Host reader, Message read) {
        cluster.callOnce(follower, RpcRequest.of(write));
        return cluster.callOnce(reader, RpcRequest.of(read));
    }
}
