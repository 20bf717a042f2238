package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.LogMemory;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.raft.Message;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The memory of members is bounded in bytes, not in entries. */
class LargeValuesTest {
    private static final int PUTS = 300;
    private static final int AT_ONCE = 20;
    private static final String VALUE = "v".repeat(200_000);

    @TempDir
    Path dir;

    /** Without the rejection their clients would wait for the request timeout. */
    @Test
    @Tag("slow")
    void leaderIsOverloaded_forwardedProposalsAreRejected() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var reported = new AtomicInteger();
            cluster.network.drop(message -> {
                if (MessageCodec.encode(message).hasProposalsRejected()) reported.incrementAndGet();
                return message instanceof PeerMessage.Raft raft
                        && raft.message() instanceof Message.AppendEntriesResponse;
            });
            var large = "v".repeat(1 << 20);
            var responses = new ArrayList<CompletableFuture<Outcome>>();
            for (int i = 0; i < 20; i++) {
                for (var member : cluster.all()) responses.add(member.put("k" + i, large));
            }
            TestCluster.await("rejected", () -> reported.get() > 0);
            cluster.network.heal();
            var outcomes = responses.stream().map(TestMember::awaitResult).toList();
            assertTrue(outcomes.stream().anyMatch(Outcome.Success.class::isInstance));
            var rejected = Outcome.failure(EtcdError.TOO_MANY_REQUESTS);
            assertTrue(
                    outcomes.stream()
                            .allMatch(outcome -> outcome instanceof Outcome.Success || outcome.equals(rejected)),
                    outcomes::toString);
        }
    }

    @Test
    @Tag("slow")
    void writesExceedLogBudget_logStaysBoundedAndFollowerCatchesUp() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var away = cluster.follower();
            cluster.network.drop(message -> message.from() == away.id || message.to() == away.id);
            var leader = cluster.leaderAmong(cluster.without(away));
            var responses = new ArrayDeque<CompletableFuture<Outcome>>();
            for (int i = 0; i < PUTS; i++) {
                responses.add(leader.put("k" + i, VALUE));
                if (responses.size() == AT_ONCE) ok(responses.remove());
            }
            responses.forEach(TestMember::ok);
            leader.awaitShortLog();
            var log = leader.api().memory().of(LogMemory.ENTRIES);
            TestCluster.await("a log of few bytes", () -> log.usedBytes() <= log.limitBytes());
            cluster.network.heal();
            assertEquals(VALUE, away.valueOf("k" + (PUTS - 1)));
        }
    }
}
