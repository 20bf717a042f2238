package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.entries;
import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.ReadLog;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.HeartbeatReply;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Entries that a leader has on disk only, and entries that it keeps in memory. */
class WalCatchUpTest {
    private static final int ENTRY_BYTES = entries(1, 1).get(0).sizeBytes();

    /** A leader whose log has entries 1 to 6, all of term 1 and applied. Only the last ones are in memory. */
    private static SingleNodeFixture leader(long keepBytes) {
        var solo = SingleNodeFixture.leader().propose("t1", "t1", "t1", "t1", "t1");
        solo.receive(solo.holds(2, 6));
        solo.on(new Event.Compact(new SnapshotMetadata(6, 1, SingleNodeFixture.THREE), 100, keepBytes));
        solo.forget();
        return solo;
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
    void memory_keepsOnlyTheNewestBytes_howeverManyEntriesMayStay() {
        assertEquals(2 * ENTRY_BYTES, leader(3 * ENTRY_BYTES - 1).raft.logBytes());
        assertEquals(0, leader(0).raft.logBytes());
    }

    @Test
    void conflictHint_skipsWholeTerms_thatAreOnDiskOnly() {
        var log = new RaftLog(EntryId.ZERO);
        log.append(entries(1, 1, 1, 3, 3, 3, 3, 4, 4));
        log.compactTo(3);
        log.compactTo(8);
        assertEquals(id(1, 2), log.lastNotAfter(5, 2));
        assertEquals(id(3, 6), log.lastNotAfter(8, 3));
        assertEquals(id(3, 4), log.lastNotAfter(4, 3));
    }

    @Test
    void largeEntries_stayInMemory_onlyWhileAPeerNeedsThem() {
        var large = "x".repeat(200_000);
        var solo = SingleNodeFixture.leader().propose(large, large, large);
        var compact = new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 100, Long.MAX_VALUE);
        solo.receive(solo.holds(2, 4)).receive(solo.holds(3, 1)).on(compact);
        assertEquals(3, solo.raft.logBytes() / large.length());
        solo.receive(solo.holds(3, 4)).on(compact);
        assertEquals(1, solo.raft.logBytes() / large.length());
    }

    @Test
    void whatIsNotDurableInTheStore_staysInMemory_howeverLarge() {
        var solo = SingleNodeFixture.leader().propose("t1", "t1", "t1");
        solo.receive(solo.holds(2, 4));
        solo.on(new Event.Compact(new SnapshotMetadata(2, 1, SingleNodeFixture.THREE), 100, 0));
        assertEquals(2 * ENTRY_BYTES, solo.raft.logBytes());
    }

    private static UnaryOperator<RaftConfig> longestLog(long bytes) {
        return c -> new RaftConfig(c.self(), 10, 1, true, true, 512, 8 << 20, 1 << 20, 1 << 28, bytes);
    }

    @Test
    void logIsFull_leaderRefusesProposals_untilTheStoreHasSome() {
        var solo = SingleNodeFixture.leader(longestLog(2 * ENTRY_BYTES)).propose("t1", "t1");
        solo.receive(solo.holds(2, 3)).propose("t1");
        assertEquals(
                Effect.DropReason.LOG_FULL,
                solo.seen(Effect.ProposalDropped.class).get(0).reason());
        solo.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 0, 0))
                .forget();
        solo.propose("t1");
        assertEquals(List.of(), solo.seen(Effect.ProposalDropped.class));
    }

    @Test
    void logIsFull_followerTakesNoEntries_butHearsItsLeader() {
        var solo = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), longestLog(2 * ENTRY_BYTES));
        solo.receive(solo.append(EntryId.ZERO, 3, 1, 1, 1)).forget();
        solo.receive(solo.append(id(1, 3), 4, 1));
        assertEquals(3, solo.raft.lastEntry().index());
        assertEquals(List.of(), solo.sent(Message.AppendEntriesReply.class));
        solo.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 0, 0));
        solo.receive(solo.append(id(1, 3), 4, 1));
        assertEquals(4, solo.lastSent(Message.AppendEntriesReply.class).matchIndex());
    }

    @Test
    void peerNeedsOldEntries_theyAreRead_once_thenSent() {
        var solo = leader(2 * ENTRY_BYTES);
        solo.receive(solo.holds(3, 1)).receive(new HeartbeatReply(3, 1, 1, 0));
        assertEquals(List.of(new ReadLog(3, 2, 4, 1 << 20)), solo.seen(ReadLog.class));
        solo.on(read(2, 2));
        assertEquals(id(1, 1), solo.lastSent(AppendEntries.class).previous());
        assertEquals(List.of(2L), indices(solo.lastSent(AppendEntries.class)));
        solo.receive(solo.holds(3, 2));
        assertEquals(new ReadLog(3, 3, 4, 1 << 20), solo.seen(ReadLog.class).get(1));
        solo.on(read(3, 4)); // and what follows is in memory
        assertEquals(List.of(5L, 6L), indices(solo.lastSent(AppendEntries.class)));
        assertTrue(solo.seen(Effect.SendSnapshot.class).isEmpty());
    }

    @Test
    void onceThePeerFollows_theNextAreReadWhileTheLastAreUnderWay() {
        var solo = leader(0);
        solo.receive(solo.holds(3, 1)).on(read(2, 2)).receive(solo.holds(3, 2));
        solo.on(read(3, 3)).on(read(4, 5));
        assertEquals(List.of(2L, 3L, 4L, 6L), fromIndices(solo));
        assertEquals(List.of(4L, 5L), indices(solo.lastSent(AppendEntries.class)));
    }

    private static List<Long> fromIndices(SingleNodeFixture solo) {
        return solo.seen(ReadLog.class).stream().map(ReadLog::fromIndex).toList();
    }

    @Test
    void windowIsFull_nothingIsRead_andALossBehindItShows() {
        var solo = SingleNodeFixture.leader(
                c -> new RaftConfig(c.self(), 10, 1, true, true, 1, 8 << 20, 1 << 20, 1 << 28));
        solo.propose("t1", "t1", "t1").receive(solo.holds(2, 4));
        solo.on(new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 0, 0))
                .forget();
        solo.receive(solo.holds(3, 1)).on(read(2, 2)).receive(solo.holds(3, 2));
        solo.on(read(3, 3)); // lost
        assertEquals(List.of(2L, 3L), fromIndices(solo));
        solo.receive(new HeartbeatReply(3, 1, 1, 0));
        assertEquals(id(1, 3), solo.lastSent(AppendEntries.class).previous());
        assertEquals(List.of(), solo.lastSent(AppendEntries.class).entries());
        solo.receive(solo.rejects(3, 3, id(1, 2)));
        assertEquals(List.of(2L, 3L, 3L), fromIndices(solo));
    }

    /** To apply the whole history takes longer than to send the store. */
    @Test
    void peerHasNothing_theStoreIsSent() {
        var solo = leader(0);
        solo.receive(solo.rejects(3, 0, EntryId.ZERO));
        assertEquals(List.of(new Effect.SendSnapshot(3)), solo.seen(Effect.SendSnapshot.class));
        assertEquals(List.of(), solo.seen(ReadLog.class));
    }

    @Test
    void readTooLate_isNotSent() {
        var solo = leader(2 * ENTRY_BYTES);
        solo.receive(solo.holds(3, 1)).receive(solo.holds(3, 5)).forget();
        solo.on(read(2, 4));
        assertTrue(solo.sent(AppendEntries.class).isEmpty());
    }

    @Test
    void diskHasThemNoMore_theStoreIsSent() {
        var solo = leader(0).purge();
        solo.receive(solo.holds(3, 1));
        assertEquals(List.of(new Effect.SendSnapshot(3)), solo.seen(Effect.SendSnapshot.class));
    }

    @Test
    void storeIsInstalled_whatFollowsIsReadFromDisk() {
        var solo = leader(0).purge();
        solo.receive(solo.rejects(3, 0, EntryId.ZERO));
        solo.on(new Event.SnapshotSent(3, new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), true))
                .forget();
        solo.receive(solo.holds(3, 4));
        assertEquals(List.of(new ReadLog(3, 5, 6, 1 << 20)), solo.seen(ReadLog.class));
    }
}
