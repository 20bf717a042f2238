package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member whose state machine is corrupt keeps its log and its vote, and gets an ordinary snapshot. */
final class LostStoreTest {
    private TestGroup group = TestGroup.of(1, 2, 3).elect(1).propose(1, "a");

    private void loseStore(long id) {
        group.node(id).loseStore();
    }

    private void flushAndTick(long leader) {
        group.node(leader).compact(100);
        group.tickAll(3);
    }

    @Test
    void idleGroup_leaderAppendsAnEntryAndSendsOneSnapshot() {
        loseStore(2);
        flushAndTick(1);
        assertEquals(List.of(), group.seen(Effect.SendSnapshot.class));
        flushAndTick(1);
        group.propose(1, "b");
        flushAndTick(1);
        assertEquals(List.of(new Effect.SendSnapshot(2)), group.seen(Effect.SendSnapshot.class));
        assertEquals(List.of("a", "b"), group.commands(2));
    }

    @Test
    void bothFollowersAwaitSnapshots_leaderKeepsCommitting() {
        group.holdSnapshots();
        loseStore(2);
        loseStore(3);
        group.propose(1, "b");
        flushAndTick(1);
        group.propose(1, "c");
        assertEquals(2, group.seen(Effect.SendSnapshot.class).size());
        assertEquals(List.of("a", "b", "c"), group.commands(1));
        assertEquals(List.of("a"), group.commands(2));
    }

    @Test
    void leaderAndAFollowerLoseTheirStores_thirdLeadsAfterOneElection() {
        loseStore(1);
        loseStore(2);
        group.tickAll(100);
        assertEquals(3, group.raft(1).leader());
        assertEquals(2, group.raft(1).currentTerm());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyMemberWithAStoreHasTheShortestLog_getsTheLogAndLeads(boolean preVote) {
        group = TestGroup.tuned(config -> config.preVote(preVote), 1, 2, 3)
                .elect(1)
                .propose(1, "a");
        group.isolate(3);
        group.propose(1, "b");
        for (long id = 1; id <= 2; id++) {
            group.restart(id);
            loseStore(id);
        }
        group.heal();
        group.tickAll(100);
        flushAndTick(3);
        group.propose(3, "c");
        for (long id = 1; id <= 3; id++) assertEquals(List.of("a", "b", "c"), group.commands(id));
    }

    @Test
    void allLoseTheirStores_nothingIsSentAndTheTermStays() {
        for (long id = 1; id <= 3; id++) loseStore(id);
        group.tickAll(100);
        assertEquals(List.of(), group.seen(Effect.SendSnapshot.class));
        assertEquals(1, group.raft(1).currentTerm());
    }

    @Test
    void followersLoseTheirStoresWithFullLogs_acceptTheEntryThatASnapshotNeeds() {
        var full = TestGroup.tuned(config -> config.maxLogBytes(1000), 1, 2, 3)
                .elect(1)
                .propose(1, "a".repeat(1000));
        full.node(2).loseStore();
        full.node(3).loseStore();
        for (int i = 0; i < 3; i++) {
            full.node(1).compact(0);
            full.tickAll(3);
        }
        assertEquals(
                List.of(),
                full.nodes().stream()
                        .filter(TestNode::hasLostStore)
                        .map(TestNode::id)
                        .toList());
    }

    @Test
    void reportAboutAReplacedStore_isIgnored() {
        var late = new Event.StoreLost(group.raft(2).commitIndex());
        loseStore(2);
        group.propose(1, "b");
        flushAndTick(1);
        group.node(2).on(late);
        group.propose(1, "c");
        assertEquals(List.of("a", "b", "c"), group.commands(2));
    }
}
