package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.entries;
import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.ReadLog;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.HeartbeatResponse;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Which entries a leader keeps in memory, and how it catches up a peer from the WAL. */
class WalCatchUpTest {
    private static final int ENTRY_BYTES = entries(1, 1).get(0).sizeBytes();

    /** A leader whose log has entries 1 to 6, all of term 1 and applied. Only the last ones are in memory. */
    private static SingleNodeFixture leader(long keepBytes) {
        var node = SingleNodeFixture.leader().propose("t1", "t1", "t1", "t1", "t1");
        node.receive(node.ack(2, 6));
        node.on(new Event.Compact(new SnapshotMetadata(6, 1, SingleNodeFixture.THREE), 100, keepBytes));
        node.clearRecorded();
        return node;
    }

    private static Event.LogRead read(long from, long to) {
        var ones = new long[(int) (to - from + 1)];
        Arrays.fill(ones, 1);
        return new Event.LogRead(3, from == 1 ? EntryId.ZERO : id(1, from - 1), entries(from, ones));
    }

    private static List<Long> indices(AppendEntries append) {
        return append.entries().stream().map(Entry::index).toList();
    }

    @Test
    void compaction_byteLimitOverridesEntryCount() {
        assertEquals(2 * ENTRY_BYTES, leader(3 * ENTRY_BYTES - 1).raft.logBytes());
        assertEquals(0, leader(0).raft.logBytes());
    }

    @Test
    void conflictHint_skipsCompactedTerms() {
        var log = new RaftLog(EntryId.ZERO);
        log.append(entries(1, 1, 1, 3, 3, 3, 3, 4, 4));
        log.compactTo(3);
        log.compactTo(8);
        assertEquals(id(1, 2), log.lastNotAfter(5, 2));
        assertEquals(id(3, 6), log.lastNotAfter(8, 3));
        assertEquals(id(3, 4), log.lastNotAfter(4, 3));
    }

    @Test
    void largeEntries_stayInMemoryOnlyWhileAPeerNeedsThem() {
        var large = "x".repeat(200_000);
        var node = SingleNodeFixture.leader().propose(large, large, large);
        var compact = new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 100, Long.MAX_VALUE);
        node.receive(node.ack(2, 4)).receive(node.ack(3, 1)).on(compact);
        assertEquals(3, node.raft.logBytes() / large.length());
        node.receive(node.ack(3, 4)).on(compact);
        assertEquals(1, node.raft.logBytes() / large.length());
    }

    @Test
    void entriesNotDurableInStore_stayInMemory() {
        var node = SingleNodeFixture.leader().propose("t1", "t1", "t1");
        node.receive(node.ack(2, 4));
        node.on(new Event.Compact(new SnapshotMetadata(2, 1, SingleNodeFixture.THREE), 100, 0));
        assertEquals(2 * ENTRY_BYTES, node.raft.logBytes());
    }

    private static UnaryOperator<RaftConfigBuilder> maxLogBytes(long bytes) {
        return config -> config.maxLogBytes(bytes);
    }

    @Test
    void logIsFull_leaderDropsProposalsUntilCompaction() {
        var node = SingleNodeFixture.leader(maxLogBytes(2 * ENTRY_BYTES)).propose("t1", "t1");
        node.receive(node.ack(2, 3)).propose("t1");
        assertEquals(
                Effect.DropReason.LOG_FULL,
                node.seen(Effect.ProposalDropped.class).get(0).reason());
        node.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 0, 0))
                .clearRecorded();
        node.propose("t1");
        assertEquals(List.of(), node.seen(Effect.ProposalDropped.class));
    }

    @Test
    void logIsFull_followerIgnoresEntriesUntilCompaction() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), maxLogBytes(2 * ENTRY_BYTES));
        node.receive(node.append(EntryId.ZERO, 3, 1, 1, 1)).clearRecorded();
        node.receive(node.append(id(1, 3), 4, 1));
        assertEquals(3, node.raft.lastEntry().index());
        assertEquals(List.of(), node.sent(Message.AppendEntriesResponse.class));
        node.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 0, 0));
        node.receive(node.append(id(1, 3), 4, 1));
        assertEquals(4, node.lastSent(Message.AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void followerReplaysFasterThanItApplies_acknowledgesOnlyAfterTheStoreHasCaughtUp() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), maxLogBytes(4 * ENTRY_BYTES));
        node.receive(node.append(EntryId.ZERO, 100, 1, 1));
        node.receive(node.append(id(1, 2), 100, 1)).receive(node.append(id(1, 3), 100));
        assertEquals(List.of(1L, 2L, 3L), node.committed());
        assertEquals(2, node.lastSent(Message.AppendEntriesResponse.class).matchIndex());
        node.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 0, 0));
        assertEquals(3, node.lastSent(Message.AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void storeOfAReplayingFollowerHangs_acknowledgesAfterAWhile() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), maxLogBytes(4 * ENTRY_BYTES));
        node.receive(node.append(EntryId.ZERO, 100, 1, 1, 1));
        for (int tick = 0; tick < 30; tick++) {
            assertEquals(List.of(), node.sent(Message.AppendEntriesResponse.class));
            node.tick(1).receive(node.append(id(1, 3), 100));
        }
        assertEquals(3, node.lastSent(Message.AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void onlyUncommittedEntriesAreInMemory_followerAcknowledgesAProbe() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), maxLogBytes(4 * ENTRY_BYTES));
        node.receive(node.append(EntryId.ZERO, 1, 1, 1, 1, 1));
        node.on(new Event.Compact(new SnapshotMetadata(1, 1, SingleNodeFixture.THREE), 0, 0))
                .clearRecorded();
        node.receive(node.append(id(1, 1), 100));
        assertEquals(1, node.lastSent(Message.AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void followerWithABacklog_acknowledgesEntriesThatTheCommitNeeds() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), maxLogBytes(4 * ENTRY_BYTES));
        node.receive(node.append(EntryId.ZERO, 3, 1, 1, 1, 1));
        assertEquals(4, node.lastSent(Message.AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void peerNeedsOldEntries_areReadOnceAndSent() {
        var node = leader(2 * ENTRY_BYTES);
        node.receive(node.ack(3, 1)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(List.of(new ReadLog(3, 2, 4, 1 << 20)), node.seen(ReadLog.class));
        node.on(read(2, 2));
        assertEquals(id(1, 1), node.lastSent(AppendEntries.class).previous());
        assertEquals(List.of(2L), indices(node.lastSent(AppendEntries.class)));
        node.receive(node.ack(3, 2));
        assertEquals(new ReadLog(3, 3, 4, 1 << 20), node.seen(ReadLog.class).get(1));
        node.on(read(3, 4)); // the remaining entries are in memory
        assertEquals(List.of(5L, 6L), indices(node.lastSent(AppendEntries.class)));
        assertTrue(node.seen(Effect.SendSnapshot.class).isEmpty());
    }

    @Test
    void peerBehindMemory_mayNeedSnapshotUnlessItIsServedFromWal() {
        var node = leader(0);
        node.receive(node.ack(3, 1));
        assertFalse(node.raft.mayNeedSnapshot(2));
        assertTrue(node.raft.mayNeedSnapshot(3));

        node.on(read(2, 2));
        assertFalse(node.raft.mayNeedSnapshot(3));

        for (int i = 0; i < 100; i++) node.on(new Event.Tick()).receive(node.ack(2, 6));
        assertTrue(node.raft.mayNeedSnapshot(3), "the WAL may have released the entries of a silent peer");
    }

    @Test
    void peerReplicating_diskReadsArePipelined() {
        var node = leader(0);
        node.receive(node.ack(3, 1)).on(read(2, 2)).receive(node.ack(3, 2));
        node.on(read(3, 3)).on(read(4, 5));
        assertEquals(List.of(2L, 3L, 4L, 6L), fromIndices(node));
        assertEquals(List.of(4L, 5L), indices(node.lastSent(AppendEntries.class)));
    }

    private static List<Long> fromIndices(SingleNodeFixture node) {
        return node.seen(ReadLog.class).stream().map(ReadLog::fromIndex).toList();
    }

    @Test
    void windowIsFull_readsNothingUntilLossIsDetected() {
        var node = SingleNodeFixture.leader(config -> config.maxInflightBytes(1));
        node.propose("t1", "t1", "t1").receive(node.ack(2, 4));
        node.on(new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 0, 0))
                .clearRecorded();
        node.receive(node.ack(3, 1)).on(read(2, 2)).receive(node.ack(3, 2));
        node.on(read(3, 3)); // lost
        assertEquals(List.of(2L, 3L), fromIndices(node));
        node.receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(id(1, 3), node.lastSent(AppendEntries.class).previous());
        assertEquals(List.of(), node.lastSent(AppendEntries.class).entries());
        node.receive(node.rejects(3, 3, id(1, 2)));
        assertEquals(List.of(2L, 3L, 3L), fromIndices(node));
    }

    /** Applying the whole log takes longer than sending a snapshot. */
    @Test
    void peerLogIsEmpty_snapshotIsSent() {
        var node = leader(0);
        node.receive(node.rejects(3, 0, EntryId.ZERO));
        assertEquals(List.of(new Effect.SendSnapshot(3)), node.seen(Effect.SendSnapshot.class));
        assertEquals(List.of(), node.seen(ReadLog.class));
    }

    @Test
    void readTooLate_isNotSent() {
        var node = leader(2 * ENTRY_BYTES);
        node.receive(node.ack(3, 1)).receive(node.ack(3, 5)).clearRecorded();
        node.on(read(2, 4));
        assertTrue(node.sent(AppendEntries.class).isEmpty());
    }

    @Test
    void entriesPurgedFromWal_snapshotIsSent() {
        var node = leader(0).purge();
        node.receive(node.ack(3, 1));
        assertEquals(List.of(new Effect.SendSnapshot(3)), node.seen(Effect.SendSnapshot.class));
    }

    @Test
    void peerSilentAfterItsSnapshot_entriesAreRetainedUntilItHasCaughtUp() {
        var node = leader(0);
        node.receive(node.rejects(3, 0, EntryId.ZERO));
        node.on(new Event.SnapshotSent(3, new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), true));
        for (long match : new long[] {4, 6}) {
            node.receive(node.ack(3, match)).propose("a").receive(node.ack(2, 7));
            for (int tick = 0; tick < 30; tick++) node.tick(1).receive(new HeartbeatResponse(2, 1, 1, 0, 0));
            assertEquals(match == 4 ? 4 : 7, node.raft.retainAfterIndex());
        }
    }

    private static void tickWithoutThirdPeer(SingleNodeFixture node, int ticks) {
        for (int tick = 0; tick < ticks; tick++) node.tick(1).receive(new HeartbeatResponse(2, 1, 1, 0, 0));
    }

    @Test
    void peerIsDown_itsIndexIsReportedForALimitedTime() {
        var node = leader(0);
        node.receive(node.ack(3, 4));
        assertEquals(List.of(), node.raft.absentPeerIndices(100));
        tickWithoutThirdPeer(node, 99);
        assertEquals(List.of(4L), node.raft.absentPeerIndices(100));
        tickWithoutThirdPeer(node, 1);
        assertEquals(List.of(), node.raft.absentPeerIndices(100));
    }

    @Test
    void snapshotInstalled_laterEntriesAreReadFromDisk() {
        var node = leader(0).purge();
        node.receive(node.rejects(3, 0, EntryId.ZERO));
        node.on(new Event.SnapshotSent(3, new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), true))
                .clearRecorded();
        node.receive(node.ack(3, 4));
        assertEquals(List.of(new ReadLog(3, 5, 6, 1 << 20)), node.seen(ReadLog.class));
    }
}
