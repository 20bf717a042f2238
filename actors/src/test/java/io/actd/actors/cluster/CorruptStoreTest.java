package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.TxnRequest;
import io.actd.raft.Message;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members with damaged records, unusable stores, or stores that differ from the majority's (ADR 25). */
@Tag("slow")
class CorruptStoreTest {
    private static final Duration OFTEN = Duration.ofMillis(100);
    private static final CorruptionCheckSettings STORES = new CorruptionCheckSettings(false, OFTEN, Duration.ZERO);
    private static final CorruptionCheckSettings COMPACTIONS = new CorruptionCheckSettings(false, Duration.ZERO, OFTEN);
    private static final CorruptionCheckSettings BEFORE_SERVING =
            new CorruptionCheckSettings(true, Duration.ZERO, Duration.ZERO);

    @TempDir
    Path dir;

    /** Stops a member that has all entries, so that it needs nothing from its peers when it restarts. */
    private static void stopAndCorrupt(TestCluster cluster, TestMember member, String value) {
        TestCluster.await("it has the key", () -> member.localValueOf("k").equals("v"));

        member.stop();
        cluster.network.close(member.id);
        member.corrupt("k", value);
    }

    private static void awaitRepair(TestMember member) {
        TestCluster.await("the right value", () -> member.localValueOf("k").equals("v"));
        assertFalse(member.isCorrupt());
    }

    @Test
    void corruptFollowerDuringWrites_isRepairedFromLeader() { // spec OP-102
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            var writer = cluster.without(follower).getFirst();
            TestCluster.await("the right value", () -> {
                ok(writer.put("other", "value"));
                return follower.localValueOf("k").equals("v");
            });
            assertEquals("v", follower.valueOf("k"));
            ok(follower.put("k", "by the one that was corrupt"));
        }
    }

    @Test
    void corruptLeaderWithoutWrites_transfersLeadershipAndIsRepaired() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var member = cluster.leader();
            ok(member.put("k", "v"));
            member.api().state().maintenance().markCorrupt("a test says so");
            member.awaitEvents(1, MemberEvent.SnapshotInstalled.class);
            awaitRepair(member);
        }
    }

    @Test
    void restartBeforeRepair_staysCorruptUntilRepaired() {
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            cluster.network.drop(message -> message instanceof SnapshotChunk);
            follower.start();
            TestCluster.await("found", follower::isCorrupt);
            follower.stop();
            cluster.network.close(follower.id);
            var asked = new AtomicBoolean();
            cluster.network.drop(message -> {
                if (message instanceof SnapshotChunk) asked.set(true);
                return message instanceof SnapshotChunk;
            });
            follower.start();
            TestCluster.await("it asks for a store again", asked::get);
            assertFalse(follower.isReady());
            cluster.network.heal();
            awaitRepair(follower);
        }
    }

    @Test
    void compactionHashesDiffer_followerIsRepaired() { // spec OP-103
        try (var cluster = TestCluster.ofThree(dir, COMPACTIONS)) {
            var leader = cluster.leader();
            ok(leader.put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            ok(leader.put("other", "value"));
            assertEquals("wrong", follower.valueOf("k"));
            compact(leader);
            awaitRepair(follower);
        }
    }

    @Test
    void defragmentationReadsCorruptValue_recordIsRepaired() throws Exception {
        try (var cluster = TestCluster.ofThree(dir, CorruptionCheckSettings.NONE)) {
            var follower = cluster.follower();
            var state = follower.api().state();
            flush(follower);
            var value = "v".repeat(4096);
            for (int i = 0; i < 2; i++) ok(follower.put("k", value));
            flush(follower);
            compact(follower);
            TestCluster.await(
                    "the first value is garbage", () -> state.store().space().recordCount() == 1);
            flush(follower);
            follower.corruptBlobFiles();
            state.maintenance().defragment(true, nanos -> {});
            follower.awaitEvents(1, MemberEvent.RecordsRepaired.class);
            assertEquals(value, follower.valueOf("k"));
        }
    }

    private static String large(String key) {
        return marker(key).repeat(100);
    }

    /** Compression keeps the first occurrence of this text as it is, provided that it does not repeat the key. */
    private static String marker(String key) {
        return "value of " + key.toUpperCase(Locale.ROOT) + ";";
    }

    private static void stop(TestCluster cluster, List<TestMember> members) {
        cluster.assertAllEqual();
        // A stopping member does not flush if it has applied more than its WAL has, as it may after a handover.
        for (var member : members) awaitResult(member.api().afterFlush().toCompletableFuture());
        for (var member : members) {
            member.stop();
            cluster.network.close(member.id);
        }
    }

    /** Writes "done" if the key has this value. */
    private static CompletableFuture<Outcome> compare(TestMember member, String key, String value) {
        var txn = TxnRequest.newBuilder();
        txn.addCompareBuilder()
                .setTarget(Compare.CompareTarget.VALUE)
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value));
        txn.addSuccessBuilder()
                .getRequestPutBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("done"));
        return member.propose(request -> request.setTxn(txn));
    }

    @Test
    void eachMemberHasAnotherDamagedValue_scrubsRepairAllWithoutASnapshot() throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            for (var member : cluster.all()) ok(member.put("k" + member.id, large("k" + member.id)));
            stop(cluster, cluster.all());
            for (var member : cluster.all()) member.flipBitIn(marker("k" + member.id));
            cluster.all().forEach(TestMember::start);
            for (var member : cluster.all()) {
                member.awaitEvents(1, MemberEvent.RecordsRepaired.class);
                assertEquals(large("k" + member.id), member.localValueOf("k" + member.id));
                assertEquals(List.of(StoreDirectories.INITIAL_NAME), member.stores());
            }
        }
    }

    @Test
    void sameValueDamagedEverywhere_onlyItsReadsAndWatchesFail() throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            cluster.awaitAll(
                    "compression", member -> member.api().state().members().allows(Feature.COMPRESSED_VALUES));
            for (var key : List.of("lost", "kept")) ok(cluster.leader().put(key, large(key)));
            stop(cluster, cluster.all());
            for (var member : cluster.all()) member.flipBitIn(marker("lost"));
            cluster.all().forEach(TestMember::start);
            var leader = cluster.leader();
            leader.awaitEvents(1, MemberEvent.RecordsLost.class);
            assertTrue(assertThrows(DamagedRecordException.class, () -> leader.localValueOf("lost"))
                    .isLost());
            assertEquals(large("kept"), leader.valueOf("kept"));
            var seen = leader.watch("lost", 1);
            TestCluster.await("the watch has failed", () -> seen.toString().contains(EtcdError.RECORD_LOST.name()));
            ok(leader.put("lost", "again"));
            compact(leader);
            cluster.awaitAll(
                    "no damage", member -> member.api().state().store().damage().recordCount() == 0);
        }
    }

    private static void compact(TestMember member) {
        long revision = member.api().state().store().revision();
        ok(member.propose(
                request -> request.setCompaction(CompactionRequest.newBuilder().setRevision(revision))));
    }

    @Test
    void entryNeedsARecordThatThePeersHaveCompacted_memberGetsOneSnapshot() throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            ok(cluster.leader().put("k", large("k")));
            var lagging = cluster.follower();
            stop(cluster, List.of(lagging));
            lagging.flipBitIn(marker("k"));
            ok(compare(cluster.leader(), "k", large("k")));
            compact(cluster.leader());
            cluster.awaitAll(
                    "compacted", member -> member.api().state().store().space().recordCount() == 1);
            lagging.start();
            assertEquals("done", lagging.valueOf("k"));
            assertEquals(1, lagging.metrics.count("SnapshotInstalled"));
            assertEquals(0, lagging.metrics.count("RecordsLost"));
        }
    }

    private static boolean isAppendTo(TestMember member, PeerMessage message) {
        return message instanceof PeerMessage.Raft(Message.AppendEntries append) && append.to() == member.id;
    }

    @Test
    void onlyALaggingMemberWillHaveACopy_recordIsNotReportedLost() throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            var lagging = cluster.follower();
            var damaged = cluster.without(lagging);
            var requests = new AtomicInteger();
            cluster.network.drop(message -> {
                if (MessageCodec.encode(message).hasRecordRequest()) requests.incrementAndGet();
                return isAppendTo(lagging, message) && requests.get() <= 4;
            });
            ok(cluster.leader().put("k", large("k")));
            for (var member : damaged) assertEquals(large("k"), member.valueOf("k"));
            for (var member : damaged) {
                member.stop();
                cluster.network.close(member.id);
                member.flipBitIn(marker("k"));
            }
            damaged.forEach(TestMember::start);
            for (var member : damaged) {
                member.awaitEvents(1, MemberEvent.RecordsRepaired.class);
                assertEquals(0, member.metrics.count("RecordsLost"));
            }
        }
    }

    @Test
    void copiesAreLateOnLiveConnections_areRequestedAgainOnlyAfterALoss() throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            var damaged = cluster.follower();
            var value = large("k") + "v".repeat(200_000);
            ok(cluster.leader().put("k", value));
            assertEquals(value, damaged.valueOf("k"));
            damaged.stop();
            cluster.network.close(damaged.id);
            damaged.flipBitIn(marker("k"));
            var checks = new AtomicInteger();
            var late = ConcurrentHashMap.<Long>newKeySet();
            cluster.network.drop(
                    message -> MessageCodec.encode(message).hasRecordResponse() && late.add(message.from()));
            cluster.network.reportLoss(() -> late.isEmpty() || checks.incrementAndGet() > 5);
            damaged.start();
            damaged.awaitEvents(1, MemberEvent.RecordsRepaired.class);
            assertTrue(checks.get() > 5, "a request was repeated before the loss");
        }
    }

    @Test
    void onlyIntactVoterLags_othersKeepTheirDamagedTables() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var lagging = cluster.follower();
            var damaged = cluster.without(lagging);
            cluster.network.drop(message ->
                    isAppendTo(lagging, message) || MessageCodec.encode(message).hasAlive());
            for (var member : damaged) {
                ok(member.put("k", "v"));
                member.api().state().store().damage().reportTableDamage("a test says so");
            }
            var responses = new AtomicInteger();
            cluster.network.drop(message -> {
                if (MessageCodec.encode(message).hasAlive()) responses.incrementAndGet();
                return isAppendTo(lagging, message);
            });
            TestCluster.await("they have reported repeatedly", () -> responses.get() > 36);
            for (var member : damaged) assertFalse(member.isCorrupt());
        }
    }

    @Test
    void longestLogsLoseTheirStoresAfterAMembershipChange_leaderIsElected() throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            leader.write(TestCluster.MORE_THAN_KEPT);
            cluster.all().forEach(TestMember::awaitShortLog);
            ok(leader.change(new MemberChange.Update(leader.id, List.of(TestCluster.urlOf(leader.id)))));
            var lagging = cluster.follower();
            var damaged = cluster.without(lagging);
            stop(cluster, List.of(lagging));
            for (var member : damaged) {
                flush(member);
                ok(member.put("k", "v"));
            }
            stop(cluster, damaged);
            for (var member : damaged) member.deleteManifestName();
            cluster.all().forEach(TestMember::start);
            cluster.all().forEach(CorruptStoreTest::awaitRepair);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, TestCluster.MORE_THAN_KEPT})
    void twoStoresCannotBeOpened_areRebuiltFromTheWalOrReplacedUnderTheSameIds(int puts) throws Exception {
        try (var cluster = TestCluster.ofThree(dir)) {
            ok(cluster.leader().put("k", "v"));
            cluster.leader().write(puts);
            cluster.all().forEach(TestMember::awaitShortLog);
            var damaged = List.of(cluster.leader(), cluster.follower());
            stop(cluster, cluster.all());
            for (var member : damaged) member.deleteManifestName();
            cluster.all().forEach(TestMember::start);
            for (var member : damaged) {
                awaitRepair(member);
                assertEquals(puts > 1 ? 1 : 0, member.metrics.count("SnapshotInstalled"));
                TestCluster.await("one store", () -> member.stores().size() == 1);
            }
        }
    }

    @Test
    void allMembersFindADamagedTable_noneGivesUpItsStore() {
        try (var cluster = TestCluster.ofThree(dir)) {
            cluster.network.drop(message -> MessageCodec.encode(message).hasAlive());
            for (var member : cluster.all()) {
                member.api().state().store().damage().reportTableDamage("a test says so");
            }
            var responses = new AtomicInteger();
            cluster.network.drop(message -> MessageCodec.encode(message).hasAlive() && responses.incrementAndGet() < 0);
            TestCluster.await("they have reported repeatedly", () -> responses.get() > 36);
            for (var member : cluster.all()) ok(member.put("k", "v"));
        }
    }

    @Test
    void lastVoterFindsDamageDuringTheRepair_othersServeAgain() {
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var followers = cluster.without(leader);
            cluster.network.drop(message -> message instanceof SnapshotChunk);
            for (var member : followers) {
                member.api().state().store().damage().reportTableDamage("a test says so");
                TestCluster.await("it awaits a snapshot", member::isCorrupt);
            }
            ok(leader.put("k", "v"));
            leader.api().state().store().damage().reportTableDamage("a test says so");
            followers.forEach(CorruptStoreTest::awaitRepair);
            assertFalse(leader.isCorrupt());
        }
    }

    @Test
    void txnWritesOnlyOnTheMajority_revisionsRevealTheOtherMember() {
        try (var cluster = TestCluster.ofThree(dir, CorruptionCheckSettings.NONE)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            ok(compare(cluster.leader(), "k", "v"));
            follower.awaitEvents(1, MemberEvent.SnapshotInstalled.class);
            assertEquals("done", follower.valueOf("k"));
        }
    }

    private static void flush(TestMember member) {
        var flushed = new CompletableFuture<Boolean>();
        member.api().afterFlush().thenRun(() -> flushed.complete(true));
        awaitResult(flushed);
    }

    @Test
    void noTwoMembersAgree_alarmStopsWrites() { // spec OP-102, MT-8
        try (var cluster = TestCluster.ofThree(dir, STORES)) {
            cluster.allowDivergence("nobody knows who is right");
            ok(cluster.leader().put("k", "v"));
            var followers = cluster.followers();
            // While both followers are away there is no majority, and so no verdict about the first one.
            stopAndCorrupt(cluster, followers.get(0), "wrong");
            stopAndCorrupt(cluster, followers.get(1), "wrong, too");
            followers.forEach(TestMember::start);
            var leader = cluster.leader();
            TestCluster.await("alarm", () -> leader.api().state().alarms().any(AlarmType.CORRUPT));
            assertEquals(Outcome.failure(EtcdError.CORRUPT), awaitResult(leader.put("k", "v2")));
        }
    }

    @Test
    void corruptStoreAtStart_isReplacedBeforeServing() { // spec OP-101
        try (var cluster = TestCluster.ofThree(dir, BEFORE_SERVING)) {
            ok(cluster.leader().put("k", "v"));
            var follower = cluster.follower();
            stopAndCorrupt(cluster, follower, "wrong");
            follower.start();
            follower.api();
            assertEquals("v", follower.localValueOf("k"));
        }
    }

    @Test
    void noMajorityAtStart_memberDoesNotServe() { // spec OP-101
        try (var cluster = TestCluster.ofThree(dir, BEFORE_SERVING)) {
            cluster.allowDivergence("nobody knows who is right");
            ok(cluster.leader().put("k", "v"));
            var followers = cluster.followers();
            stopAndCorrupt(cluster, followers.get(0), "wrong");
            stopAndCorrupt(cluster, followers.get(1), "wrong, too");
            followers.forEach(TestMember::start);
            var failure = assertThrows(
                    CompletionException.class,
                    () -> awaitResult(followers.get(0).ready()));
            assertTrue(String.valueOf(failure.getMessage()).contains("found data inconsistency with peers"));
        }
    }
}
