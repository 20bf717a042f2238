package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.statemachine.ConsistentIndex;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member serves its clients while its disk hangs, and its store never gets ahead of its WAL on disk (ADR 24). */
@Tag("slow")
class SlowDiskTest {
    /** More than the leader sends to a peer that does not respond. */
    private static final int MORE_THAN_IN_FLIGHT = 600;

    private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();
    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path dir) {
        cluster = TestCluster.ofThree(dir, Duration.ofSeconds(3));
    }

    @AfterEach
    void stop() {
        repaired.complete(true);
        cluster.close();
    }

    private TestMember hang(TestMember member, String failpoint) {
        member.failpoints.arm(failpoint, name -> repaired.join());
        return member;
    }

    private static long flushedIndex(TestMember member) {
        try (var view = member.api().state().maintenance().flushedView()) {
            return ConsistentIndex.read(view).index();
        }
    }

    @ParameterizedTest
    @CsvSource({"wal-before-write", "backend-before-flush"})
    void followersDiskHangs_itServesWritesAndReads(String failpoint) {
        var follower = hang(cluster.follower(), failpoint);
        for (int i = 0; i < MORE_THAN_IN_FLIGHT; i++) ok(follower.put("k", "v" + i));
        ok(cluster.leader().put("k", "last"));
        assertEquals("last", follower.valueOf("k"));
    }

    @Test
    void leadersWalHangs_itServesWritesAndReads() {
        var leader = hang(cluster.leader(), "wal-before-write");
        ok(leader.put("k", "v"));
        assertEquals("v", leader.valueOf("k"));
    }

    @Test
    void walHangs_flushAndCompactionWaitForIt() {
        var follower = hang(cluster.follower(), "wal-before-write");
        var state = follower.api().state();
        ok(follower.put("k", "v"));
        var flushed = new CompletableFuture<Boolean>();
        follower.api().afterFlush().thenRun(() -> flushed.complete(true));
        ok(follower.put("k", "w"));
        ok(follower.propose(
                request -> request.setCompaction(CompactionRequest.newBuilder().setRevision(3))));
        var records = new CompletableFuture<Long>();
        follower.api()
                .afterCompaction()
                .thenRun(() -> records.complete(state.store().space().recordCount()));
        follower.write(100);
        assertFalse(flushed.isDone());
        assertTrue(flushedIndex(follower) <= follower.api().status().persistedIndex());

        repaired.complete(true);
        awaitResult(flushed);
        assertEquals(101, awaitResult(records));
    }

    @Test
    void walHangs_largeCommandsCancelOnlyOneFlush() {
        var follower = cluster.follower();
        var txn = TxnRequest.newBuilder();
        for (var key : List.of("a", "b", "c", "d")) {
            ok(follower.put(key, "v".repeat(1_100_000)));
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setIgnoreValue(true);
        }
        var flushed = new CompletableFuture<Boolean>();
        follower.api().afterFlush().thenRun(() -> flushed.complete(true));
        awaitResult(flushed);
        var store = hang(follower, "wal-before-write").api().state().store();
        long start = store.revision();

        // The first begins a flush, and the second cancels it.
        for (int i = 0; i < 2; i++) ok(follower.propose(request -> request.setTxn(txn)));
        for (int i = 0; i < 10; i++) ok(cluster.leader().propose(request -> request.setTxn(txn)));
        assertEquals(start + 2, store.revision());

        repaired.complete(true);
        TestCluster.await("the follower applies the rest", () -> store.revision() == start + 12);
    }

    @Test
    void walFailsAfterLaterEntriesWereApplied_memberRestartsWithoutThemAndCatchesUp() {
        var follower = cluster.follower();
        follower.failpoints.arm("wal-before-write", name -> {
            repaired.join();
            throw new IllegalStateException("the disk has failed");
        });
        ok(follower.put("k", "v"));
        repaired.complete(true);
        follower.awaitExit();
        follower.failpoints.disarm("wal-before-write");
        follower.start();
        assertEquals("v", follower.valueOf("k"));
    }
}
