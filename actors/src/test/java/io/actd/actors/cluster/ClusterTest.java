package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.assertRejected;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.ReadTask;
import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.raft.Message;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members: their clients, and the requests of these clients when the leader is lost. */
class ClusterTest {
    @TempDir
    Path dir;

    @Test
    void commandsApplied_areRecordedWithPeerRoundTrips() { // spec operations.md §8.1, §8.3
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            ok(follower.put("k", "v"));
            assertRejected(EtcdError.LEASE_NOT_FOUND, follower.put("k", "v", 77));
            cluster.assertAllEqual();
            cluster.awaitAll("both puts", m -> m.metrics.count("Put") == 1 && m.metrics.count("Put failed") == 1);
            var leader = cluster.leader();
            var peers = cluster.without(leader).stream().map(m -> m.id).collect(Collectors.toSet());
            TestCluster.await("both timed", () -> leader.metrics.timedPeers.equals(peers));
        }
    }

    /** A completed read refers to its response, which no memory budget counts any longer. */
    @Test
    void readOfBatchHasRun_isCollectedWhileTheOthersRun() {
        record Read(Runnable body) implements ReadTask {
            @Override
            public void run() {
                body.run();
            }

            @Override
            public void reject(EtcdError error) {}
        }
        try (var cluster = TestCluster.ofThree(dir, Duration.ofSeconds(3))) {
            var api = cluster.leader().api();
            var mayFinish = new CompletableFuture<Void>();
            var started = new CompletableFuture<Void>();
            // Created first, so that no delay separates it from the batch of the others.
            var last = new Read(() -> {
                started.complete(null);
                mayFinish.join();
            });
            var earlier = new ArrayList<WeakReference<Read>>();
            for (int i = 0; i < 100; i++) earlier.add(submit(api, new Read(() -> {})));
            api.linearizableRead(last);
            try {
                awaitResult(started);
                TestCluster.await("the earlier reads are collected", () -> {
                    System.gc();
                    return earlier.stream().allMatch(read -> read.refersTo(null));
                });
            } finally {
                mayFinish.complete(null);
            }
        }
    }

    @Test
    void readOnItsEventLoop_runsAtOnceOnlyIfTheMemberIsTheOnlyVoter() {
        try (var cluster = TestCluster.ofThree(dir, Duration.ofSeconds(3))) {
            var leader = cluster.leader();
            for (var other : cluster.without(leader)) {
                assertFalse(runsReadAtOnce(leader));
                ok(leader.change(new MemberChange.Remove(other.id)));
                other.kill();
            }
            TestCluster.await("a read needs no other thread", () -> runsReadAtOnce(leader));
        }
    }

    private static boolean runsReadAtOnce(TestMember member) {
        var reader = new CompletableFuture<Thread>();
        member.api().linearizableRead(new ReadTask() {
            @Override
            public void run() {
                reader.complete(Thread.currentThread());
            }

            @Override
            public void reject(EtcdError error) {
                reader.completeExceptionally(new AssertionError(error));
            }

            @Override
            public EventLoop eventLoop() {
                return new EventLoop(Runnable::run, () -> true);
            }
        });
        return awaitResult(reader) == Thread.currentThread();
    }

    private static <T extends ReadTask> WeakReference<T> submit(MemberApi api, T read) {
        api.linearizableRead(read);
        return new WeakReference<>(read);
    }

    @Test
    @Tag("slow")
    void transfereeStops_nextIsTriedWithoutWaiting() { // spec OP-62
        try (var cluster = TestCluster.ofThree(dir, Duration.ofSeconds(5))) {
            var leader = cluster.leader();
            var asked = new CopyOnWriteArrayList<Long>();
            cluster.network.drop(message -> {
                boolean order =
                        message instanceof PeerMessage.Raft raft && raft.message() instanceof Message.TimeoutNow;
                if (order && message.from() == leader.id) asked.addIfAbsent(message.to());
                return order;
            });
            var stopped = leader.stopLater();
            TestCluster.await("first transferee", () -> asked.size() == 1);
            cluster.member(asked.getFirst()).stop();
            TestCluster.await("second transferee", () -> asked.size() == 2);
            cluster.member(asked.getLast()).stop();
            awaitResult(stopped);
            cluster.all().forEach(TestMember::start);
        }
    }

    @Test
    void publishProposalIsLost_isRetriedBeforeRequestTimeout() { // spec M-2
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            follower.stop();
            var lost = new AtomicBoolean();
            cluster.network.drop(message -> message.from() == follower.id
                    && message instanceof PeerMessage.Raft raft
                    && raft.message() instanceof Message.ForwardedProposal
                    && !lost.getAndSet(true));
            follower.start();
            awaitResult(follower.ready());
            assertTrue(lost.get());
            assertEquals(0, follower.metrics.count("proposal failed"));
        }
    }

    /** Messages are lost as in a connection that breaks. */
    @Test
    @Tag("slow")
    void forwardedProposalIsLost_isResentAndAppliedOnce() {
        try (var cluster = TestCluster.ofThree(dir)) {

            var follower = cluster.follower();
            ok(follower.put("k", "first"));
            long revision = follower.api().state().store().revision();
            var lost = new AtomicInteger();
            cluster.network.drop(message -> message.from() == follower.id
                    && (message instanceof PeerMessage.RepeatedProposal
                            || message instanceof PeerMessage.Raft raft
                                    && raft.message() instanceof Message.ForwardedProposal)
                    && lost.incrementAndGet() <= 2);
            ok(follower.put("k", "second"));
            assertTrue(lost.get() > 2);
            assertEquals(revision + 1, follower.api().state().store().revision());
        }
    }

    @Test
    void unsentProposal_isProposedAgain() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            ok(follower.put("k", "first"));
            long revision = follower.api().state().store().revision();
            var rejected = new AtomicInteger();
            cluster.network.reject(message -> message.from() == follower.id
                    && message instanceof PeerMessage.Raft raft
                    && raft.message() instanceof Message.ForwardedProposal
                    && rejected.incrementAndGet() <= 3);
            ok(follower.put("k", "second"));
            assertTrue(rejected.get() > 3);
            assertEquals(0, follower.metrics.count("proposal failed"));
            assertEquals(revision + 1, follower.api().state().store().revision());
        }
    }

    @Test
    void newCluster_electsPublishesAndSetsVersion() { // spec M-2, MT-17, OP-31
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            assertTrue(leader.api().status().isLeader());
            cluster.awaitAll("published", m -> m.api().state().members().all().stream()
                    .allMatch(member -> member.getClientURLsCount() == 1));
            cluster.awaitAll(
                    "version",
                    m -> ServerVersion.CURRENT.equals(m.api().state().members().version()));
        }
    }

    // §5.3: the leader applies a replicated entry and responds. Thesis §6.2: other members forward requests to it.
    @Test
    void putAtAnyMember_isVisibleToLinearizableReadsEverywhere() { // spec RG-1
        try (var cluster = TestCluster.ofThree(dir)) {
            for (var writer : cluster.all()) {
                for (var reader : cluster.all()) {
                    var key = "k" + writer.id;
                    var value = "for " + reader.id;
                    var response = ok(PutResponse.class, writer.put(key, value));
                    assertEquals(writer.id, response.getHeader().getMemberId()); // spec H-1
                    assertEquals(value, reader.valueOf(key));
                }
            }
            var responses = new ArrayList<CompletableFuture<Outcome>>();
            for (int i = 0; i < 3000; i++) {
                responses.add(cluster.member(1 + i % 3).put("many" + i % 50, "v" + i));
            }
            for (var response : responses) ok(response);
        }
    }

    // Thesis §6.4: no read returns a state older than that of an acknowledged write.
    @Test
    void leaderIsPartitioned_servesNoStaleRead() { // spec RG-1, RG-3
        try (var cluster = TestCluster.ofThree(dir)) {
            var old = cluster.leader();
            var others = cluster.without(old);
            ok(old.put("k", "before"));
            cluster.isolate(old);
            var lateRead = old.get("k");
            var next = cluster.leaderAmong(others);
            ok(next.put("k", "after"));
            TestCluster.await(
                    "the old leader steps down", () -> !old.api().status().hasLeader());
            var heldWrite = old.put("k", "held");
            assertFalse(lateRead.isDone(), "a partitioned leader cannot confirm a read");

            cluster.network.heal();
            assertNotEquals(
                    "before",
                    ((RangeResponse) ((Outcome.Success) lateRead.join()).response())
                            .getKvs(0)
                            .getValue()
                            .toStringUtf8());
            ok(heldWrite); // it was never forwarded to a leader
            assertEquals("held", old.valueOf("k"));
        }
    }

    // §5.3: a command that is not on a majority is not acknowledged.
    @Test
    @Tag("slow")
    void leaderStaysPartitioned_failsRequestsAfterTimeout() { // spec LM-1, RG-3, errors.md §6
        try (var cluster = TestCluster.ofThree(dir)) {
            var old = cluster.leader();
            cluster.isolate(old);
            var appended = old.put("k", "appended but never committed");
            TestCluster.await(
                    "the old leader steps down", () -> !old.api().status().hasLeader());
            var states = old.put("k", "never proposed");
            var read = old.get("k");
            var keepAlive = old.keepAliveLater(7);
            assertRejected(EtcdError.TIMEOUT, appended);
            assertRejected(EtcdError.NO_LEADER, keepAlive);
            assertRejected(EtcdError.DEADLINE_EXCEEDED, states);
            assertRejected(EtcdError.TIMEOUT, read);
            cluster.network.heal();
            cluster.leader();
            assertEquals("", old.valueOf("k")); // failed writes are not proposed later
        }
    }

    @Test
    void partitionedFollower_catchesUp() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            cluster.isolate(follower);
            for (int i = 0; i < 100; i++) ok(leader.put("k" + i, "v"));
            cluster.network.heal();
            assertEquals("v", follower.valueOf("k99"));
        }
    }

    /** Over TCP: a message that overflows the queue to a peer is lost, and the leader resends its entries. */
    @Test
    @Tag("slow")
    void peerQueueOverflows_isCountedAndNothingIsLost() {
        try (var cluster = TestCluster.ofThreeOverSockets(dir, 2)) {
            cluster.assertAllEqual();
            var leader = cluster.leader();
            int before = leader.metrics.count("send failed"); // failures from before the peers had started
            TestCluster.await("overflow", () -> {
                var responses = new ArrayList<CompletableFuture<Outcome>>();
                for (int i = 0; i < 500; i++) responses.add(leader.put("k" + i % 50, "v" + i));
                responses.forEach(TestMember::ok);
                return leader.metrics.count("send failed") > before;
            });
            for (var member : cluster.all()) assertEquals("v499", member.valueOf("k49"));
        }
    }

    @Test
    void allMembersRestart_keepTheirData() {
        try (var cluster = TestCluster.ofThree(dir)) {
            ok(cluster.follower().put("k", "v"));
            for (var member : cluster.all()) {
                member.stop();
                cluster.network.close(member.id);
            }
            for (var member : cluster.all()) member.start();
            for (var member : cluster.all()) assertEquals("v", member.valueOf("k"));
            ok(cluster.follower().put("k", "again"));
        }
    }

    @Test
    void memberStops_itsWaitingReadFails() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var follower = cluster.follower();
            cluster.isolate(follower);
            var read = follower.get("k");

            follower.stop();

            assertEquals(Outcome.failure(EtcdError.STOPPED), TestMember.awaitResult(read));
        }
    }
}
