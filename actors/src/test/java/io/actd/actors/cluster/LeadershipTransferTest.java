package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.peer.PeerMessage;
import io.actd.raft.Message;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes during a leadership transfer are applied exactly once, and no client waits for a timeout. */
@Tag("slow")
class LeadershipTransferTest {
    /** A transfer fails unless it finishes within the election timeout. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

    @TempDir
    Path dir;

    private static Predicate<PeerMessage> raftMessage(Class<? extends Message> kind) {
        return message -> message instanceof PeerMessage.Raft raft && kind.isInstance(raft.message());
    }

    /** Checks by the revision of the store how often something was written. */
    private static void assertWritten(TestCluster cluster, int writes) {
        cluster.assertAllEqual();
        assertEquals(1 + writes, cluster.leader().api().state().store().revision());
    }

    @Test
    void writeNeverReachedOldLeader_isAppliedByNext() {
        try (var cluster = TestCluster.ofThree(dir, ELECTION_TIMEOUT)) {
            var follower = cluster.follower();
            var lost = new AtomicInteger();
            cluster.network.drop(message ->
                    raftMessage(Message.ForwardedProposal.class).test(message) && lost.incrementAndGet() > 0);
            var write = follower.put("k", "v");
            TestCluster.await("lost", () -> lost.get() == 1);
            cluster.network.heal();
            ok(cluster.leader().transferTo(cluster.follower().id));
            ok(write);
            assertWritten(cluster, 1);
        }
    }

    /** A member that learns late that its write was applied must not propose it again. */
    @Test
    void writeAcceptedByOldLeader_isNotAppliedTwice() {
        try (var cluster = TestCluster.ofThree(dir, ELECTION_TIMEOUT)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            var transferee = cluster.without(leader).stream()
                    .filter(member -> member != follower)
                    .findFirst()
                    .orElseThrow();
            cluster.network.disconnect(leader.id, follower.id);
            var write = follower.put("k", "v");
            TestCluster.await("done", () -> transferee.localValueOf("k").equals("v"));
            ok(leader.transferTo(transferee.id));
            cluster.network.heal();
            ok(write);
            ok(follower.put("l", "v"));
            assertWritten(cluster, 2);
        }
    }

    @Test
    void readsPendingDuringTransfer_succeedOnAllMembers() {
        try (var cluster = TestCluster.ofThree(dir, ELECTION_TIMEOUT)) {
            var leader = cluster.leader();
            var transferee = cluster.follower();
            long term = leader.api().status().term();
            var requests = new AtomicInteger();
            cluster.network.drop(message -> message instanceof PeerMessage.Raft(Message raft)
                    && raft.term() == term
                    && (raft instanceof Message.HeartbeatResponse
                            || (raft instanceof Message.ReadIndexRequest && requests.incrementAndGet() > 0)));
            var reads = cluster.all().stream().map(member -> member.get("k")).toList();
            TestCluster.await("both followers asked", () -> requests.get() >= 2);
            ok(leader.transferTo(transferee.id));
            reads.forEach(TestMember::ok);
        }
    }

    @Test
    void stoppingLeader_avoidsRestartedAndLaggingVotersAndKeepsServing() {
        try (var cluster = TestCluster.ofThree(dir, ELECTION_TIMEOUT)) {
            var first = cluster.leader();
            var restarted = cluster.followers().getFirst();
            var second = cluster.followers().getLast();
            long term = first.api().status().term();
            var peers = first.api().connections();
            // A voter whose last report says that it is starting ranks behind a restarted one.
            TestCluster.await(
                    "started", () -> !peers.healthOf(second.id).measured().getStarting());
            restarted.stop();
            TestCluster.await("disconnected", () -> !peers.isConnected(restarted.id));
            restarted.start();
            ok(restarted.put("k", "v"));

            TestMember.awaitResult(first.prepareStop());
            assertEquals(second, cluster.leader());
            ok(first.put("l", "v"));

            // The voter that has been connected longest now lags.
            cluster.network.drop(message -> message.to() == first.id
                    && raftMessage(Message.AppendEntries.class).test(message));
            ok(second.put("m", "v"));
            TestMember.awaitResult(second.prepareStop());
            assertEquals(restarted, cluster.leader());
            assertEquals(term + 2, restarted.api().status().term());
        }
    }

    @Test
    void transferFails_waitingWritesSucceed() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var orders = new AtomicInteger();
            cluster.network.drop(
                    message -> raftMessage(Message.TimeoutNow.class).test(message) && orders.incrementAndGet() > 0);
            var transfer = leader.transferTo(cluster.follower().id);
            TestCluster.await("ordered", () -> orders.get() > 0);
            var own = leader.put("k", "v");
            var forwarded = cluster.follower().put("l", "v");
            ok(own);
            ok(forwarded);
            TestMember.awaitResult(transfer);
            assertWritten(cluster, 2);
        }
    }
}
