package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.assertRejected;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.peer.PeerProto;
import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Spec leases.md: the leader tracks lease expiry, but clients may call any member. */
@Tag("slow")
class ClusterLeaseTest {
    private static final String APPLIER = "actor-applier";
    private static final long UNCHANGED = 1;
    private static final long REVOKED = 2;
    private static final long GRANTED_AGAIN = 3;
    private static final long IMPLICIT = 4;

    @TempDir
    Path dir;

    @Test
    void leaseRenewedThroughFollower_expiresOnce() { // spec L-5, L-10, L-13, L-16
        try (var cluster = TestCluster.withPausedClock(dir)) {
            var follower = cluster.follower();
            ok(follower.grant(7, 2));
            ok(follower.put("leased", "v", 7));
            for (int i = 0; i < 3; i++) {
                var response = follower.keepAlive(7);
                assertEquals(2, response.getTTL());
                assertEquals(follower.id, response.getHeader().getMemberId()); // spec H-1
                assertEquals(2, response.getHeader().getRevision()); // spec H-2
            }
            var left = follower.timeToLive(7);
            assertEquals(2, left.getGrantedTTL());
            assertEquals(1, left.getKeysCount());
            assertEquals(-1, follower.timeToLive(8).getTTL());

            cluster.clock.setPaused(false);
            cluster.awaitAll("expired", m -> m.localValueOf("leased").isEmpty());
            assertEquals(0, follower.keepAlive(7).getTTL()); // spec L-11
            for (var member : cluster.all()) {
                assertEquals(3, member.api().state().store().revision(), "expired once");
                assertTrue(member.api().state().leases().all().isEmpty());
            }
        }
    }

    @Test
    void followerAskedForKeys_listsThemLocally() { // spec L-16
        try (var cluster = TestCluster.withPausedClock(dir)) {
            var follower = cluster.follower();
            ok(follower.grant(7, 60));
            ok(follower.put("k".repeat(2000), "v", 7));
            cluster.network.drop(message -> batchOf(message).getSerializedSize() > 2000);
            assertEquals(2000, follower.timeToLive(7).getKeys(0).size());
        }
    }

    @Test
    void manyKeepAlivesThroughFollower_travelInBatches() {
        try (var cluster = TestCluster.withPausedClock(dir)) {
            var follower = cluster.follower();
            ok(follower.grant(7, 600));
            var sendersOfBatches = ConcurrentHashMap.<Long>newKeySet();
            cluster.network.drop(message -> {
                var batch = batchOf(message);
                if (batch.getRequestsCount() + batch.getResponsesCount() > 1) sendersOfBatches.add(message.from());
                return false;
            });
            TestCluster.await("batches in both directions", () -> {
                var responses = IntStream.range(0, 1000)
                        .mapToObj(i -> follower.keepAliveLater(7 + i % 2))
                        .toList();
                for (int i = 0; i < responses.size(); i++) {
                    assertEquals(
                            i % 2 == 0 ? 600 : 0,
                            ok(LeaseKeepAliveResponse.class, responses.get(i)).getTTL());
                }
                return sendersOfBatches.size() >= 2;
            });
        }
    }

    @Test
    void thousandsOfRequestsAwaitTheLeader_keepAliveIsNotRejected() {
        try (var cluster = TestCluster.withPausedClock(dir)) {
            var follower = cluster.follower();
            ok(follower.grant(7, 600));
            ok(follower.grant(8, 600));
            cluster.network.drop(message -> batchOf(message).getRequestsCount() > 0
                    && batchOf(message).getRequestsList().stream()
                            .allMatch(PeerProto.LeaderRequest::hasLeaseTimeToLive));
            for (int i = 0; i < 15_000; i++) {
                follower.api().forward(LeaseTimeToLiveRequest.newBuilder().setID(8), outcome -> {});
            }
            assertEquals(600, follower.keepAlive(7).getTTL());
        }
    }

    @Test
    void errorOfALaterVersion_isNotCapable() {
        try (var cluster = TestCluster.withPausedClock(dir)) {
            cluster.network.replace(message -> {
                if (batchOf(message).getResponsesCount() == 0) return message;
                var failed = MessageCodec.encode(message).toBuilder();
                failed.getLeaderBatchBuilder().getResponsesBuilder(0).setError(99_999);
                return new PeerMessage.Protobuf(message.from(), message.to(), failed);
            });
            assertEquals(
                    Outcome.failure(EtcdError.NOT_CAPABLE),
                    cluster.follower().keepAliveLater(7).join());
        }
    }

    private static PeerProto.LeaderBatch batchOf(PeerMessage message) {
        return MessageCodec.encode(message).getLeaderBatch();
    }

    @Test
    void responseIsLost_requestIsResent() { // spec L-13
        try (var cluster = TestCluster.withPausedClock(dir)) {
            var follower = cluster.follower();
            ok(follower.grant(7, 60));
            var lost = new AtomicInteger();
            cluster.network.drop(message -> batchOf(message).getResponsesCount() > 0 && lost.getAndIncrement() == 0);
            var response = follower.keepAliveLater(7);
            TestCluster.await("the response is lost", () -> lost.get() == 1);
            cluster.clock.advance(TestCluster.ELECTION_TIMEOUT);
            assertEquals(60, ok(LeaseKeepAliveResponse.class, response).getTTL());
            assertEquals(2, lost.get());
        }
    }

    @Test
    void leaderHasUnappliedEntries_keepAliveWaitsOnlyForChangesOfItsLease() { // spec L-13, track record L3, L7
        try (var cluster = TestCluster.withoutLeaseCheckpoints(dir)) {
            cluster.all().forEach(member -> member.failpoints.arm(APPLIER, name -> {}));
            cluster.all().forEach(TestMember::start);
            var follower = cluster.follower();
            var leader = cluster.leader();
            var key = ByteString.copyFromUtf8("with a TTL");
            for (long lease : List.of(UNCHANGED, REVOKED, GRANTED_AGAIN)) ok(leader.grant(lease, 60));
            ok(leader.propose(request -> request.setPut(PutRequest.newBuilder().setKey(key))
                    .setPutOptions(PutOptions.newBuilder().setLeaseId(IMPLICIT).setTtlSeconds(60))));
            assertEquals(60, leader.keepAlive(IMPLICIT).getTTL());

            var paused = new CompletableFuture<Void>();
            var resumed = new CompletableFuture<Void>();
            leader.failpoints.arm(APPLIER, name -> {
                paused.complete(null);
                resumed.join();
            });
            List<CompletableFuture<Outcome>> waiting;
            try {
                // The applier pauses after its next message, and an idle one receives none.
                ok(follower.propose(request ->
                        request.setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("without a TTL")))));
                TestMember.awaitResult(paused);
                for (long lease : List.of(REVOKED, GRANTED_AGAIN)) {
                    ok(follower.propose(request -> request.setLeaseRevoke(
                            LeaseRevokeRequest.newBuilder().setID(lease))));
                }
                ok(follower.grant(GRANTED_AGAIN, 30));
                ok(follower.propose(request ->
                        request.setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))));
                waiting = Stream.of(REVOKED, GRANTED_AGAIN, IMPLICIT)
                        .map(leader::keepAliveLater)
                        .toList();

                assertEquals(60, leader.keepAlive(UNCHANGED).getTTL());
                assertEquals(60, follower.keepAlive(UNCHANGED).getTTL());
            } finally {
                resumed.complete(null);
            }
            assertEquals(
                    List.of(0L, 30L, 0L),
                    waiting.stream()
                            .map(response ->
                                    ok(LeaseKeepAliveResponse.class, response).getTTL())
                            .toList());
        }
    }

    @Test
    void revocationOutsideLeadersTerm_isRejectedNotForwarded() { // track record L1
        try (var cluster = TestCluster.withPausedClock(dir)) {
            var leader = cluster.leader();
            ok(leader.grant(7, 60));
            long term = leader.api().status().term();
            assertRejected(EtcdError.LEADER_CHANGED, leader.revoke(term - 1, 7));
            assertRejected(EtcdError.LEADER_CHANGED, cluster.follower().revoke(term, 7));
            assertEquals(1, leader.metrics.count("proposal failed"));
            assertEquals(60, leader.keepAlive(7).getTTL());
            ok(leader.revoke(term, 7));
            assertEquals(0, cluster.follower().keepAlive(7).getTTL());
        }
    }

    @Test
    void leaderChanges_nextContinuesFromRemainingTtl() { // spec L-6, L-7
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            ok(cluster.follower().grant(7, 60));
            cluster.awaitAll("recorded twice", m -> remaining(m) > 0 && remaining(m) < 58);
            long most = remaining(leader);
            long stopped = System.nanoTime();
            leader.stop();
            var next = cluster.leader();
            long least = remaining(next); // another checkpoint may have been recorded meanwhile
            long left = next.timeToLive(7).getTTL();
            long gone = Duration.ofNanos(System.nanoTime() - stopped).toSeconds() + 2; // rounded
            assertTrue(left <= most + 1, left + " s left of " + most + " and an election timeout");
            assertTrue(left >= least - gone, left + " s left of " + least + ", " + gone + " s later");
            leader.start();
            cluster.assertAllEqual();
        }
    }

    /** The lease's last checkpointed TTL in that member's state, in seconds; 0 if there is none. */
    private static long remaining(TestMember member) {
        return member.api().state().leases().all().stream()
                .mapToLong(LeaseInfo::remainingSeconds)
                .findFirst()
                .orElse(0);
    }

    @Test
    void keepAliveDuringLeaderChange_isServedByNextLeader() { // spec L-6, L-12
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            ok(follower.grant(7, 60));
            cluster.isolate(leader);
            var response = follower.keepAliveLater(7); // sent to a leader that does not get it
            ok(response);
            cluster.network.heal();
            assertEquals(60, leader.keepAlive(7).getTTL());
        }
    }
}
