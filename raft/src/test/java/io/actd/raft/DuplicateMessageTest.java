package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Message.HeartbeatResponse;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lost messages are resent (§5.3), and duplicates change nothing (§5.5): one test per statement. */
class DuplicateMessageTest {
    private static AppendEntriesResponse ack(long index) {
        return new AppendEntriesResponse(1, 2, 1, index, false, EntryId.ZERO);
    }

    private static long appendsToThree(SingleNodeFixture node) {
        return node.sent(AppendEntries.class).stream().filter(m -> m.to() == 3).count();
    }

    // §5.3: appends are retried indefinitely, even after the commit, until every follower has all entries.
    // §5.5: this includes a follower that has crashed.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void peerLacksCommittedEntry_appendIsRetriedIndefinitely(boolean respondedBefore) {
        var node = SingleNodeFixture.leader();
        if (respondedBefore) node.receive(node.ack(3, 1));
        node.propose("a").receive(node.ack(2, 2));
        assertEquals(List.of(2L), node.committed());
        for (int round = 0; round < 200; round++) {
            node.clearRecorded();
            node.tick(1).receive(new HeartbeatResponse(2, 1, 1, 0, 0)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
            assertEquals(1, appendsToThree(node), "round " + round);
        }
        node.receive(node.ack(3, 2)).clearRecorded();
        node.tick(1).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(0, appendsToThree(node));
    }

    // §5.3, §5.5: a silent peer keeps getting heartbeats. Its first response reveals which entries it lacks.
    @Test
    void peerSilentForLong_catchesUpWhenItResponds() {
        var group = TestGroup.of(1, 2, 3).elect(1);
        group.isolate(3);
        group.propose(1, "a").tick(1, 1);
        for (int i = 0; i < 300; i++) group.tick(1, 1);
        group.heal();
        group.tick(1, 1);
        assertEquals(List.of("a"), group.commands(3));
    }

    // §5.5: entries that are already in the log are ignored.
    @Test
    void appendReceivedTwice_changesNothing() {
        var node = SingleNodeFixture.inTerm(1);
        var append = node.append(EntryId.ZERO, 1, 1, 1);
        node.receive(append).clearRecorded();
        node.receive(append);
        assertNothingWritten(node, id(1, 2), 2);
        assertEquals(List.of(), node.committed());
    }

    // §5.3, §5.5: a successful append shows that the logs are equal only up to its last entry.
    @Test
    void duplicateAppendAfterLaterOnes_acknowledgesOnlyItsEntries() {
        var node = SingleNodeFixture.inTerm(1);
        var first = node.append(EntryId.ZERO, 0, 1);
        node.receive(first).receive(node.append(id(1, 1), 0, 1, 1)).clearRecorded();
        node.receive(first);
        assertNothingWritten(node, id(1, 3), 1);
    }

    // §5.5: the follower crashed between writing and responding, so the request is resent.
    @Test
    void appendReceivedAgainAfterARestart_isOnlyAcknowledged() {
        var node =
                SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), UnaryOperator.identity(), 1, 1);
        node.receive(node.append(EntryId.ZERO, 0, 1, 1));
        assertNothingWritten(node, id(1, 2), 2);
    }

    private static void assertNothingWritten(SingleNodeFixture node, EntryId last, long acknowledged) {
        assertTrue(node.seen(Effect.Persist.class).isEmpty());
        assertEquals(last, node.raft.lastEntry());
        assertEquals(List.of(ack(acknowledged)), node.sent(Message.class));
    }

    // §5.5: a request that arrives twice has no effect the second time.
    @Test
    void duplicateVoteRequest_isPersistedOnce() {
        var node = SingleNodeFixture.inTerm(1).receive(SingleNodeFixture.requestVote(2, 2, EntryId.ZERO));
        node.clearRecorded();
        node.receive(SingleNodeFixture.requestVote(2, 2, EntryId.ZERO));
        assertEquals(
                List.of(new Message.RequestVoteResponse(1, 2, 2, false, true, EntryId.ZERO)), node.sent(Message.class));
        assertTrue(node.seen(Effect.Persist.class).isEmpty());
    }

    // Figure 2: matchIndex never decreases.
    @Test
    void duplicateOrLateAcks_changeNothing() {
        var node = SingleNodeFixture.leader().propose("a", "b");
        node.receive(node.ack(2, 3)).clearRecorded();
        node.receive(node.ack(2, 3)).receive(node.ack(2, 1));
        assertEquals(OptionalLong.of(3), node.raft.matchIndex(2));
        assertTrue(node.seen(Effect.class).isEmpty());
    }

    // §5.3, Leader Append-Only: the leader overwrites diverging peer logs, never its own.
    @Test
    void peerLogsDiverge_leaderOnlyAppends() {
        var node = SingleNodeFixture.inTerm(2, 1, 2, 2).elect();
        node.receive(new AppendEntries(2, 1, 2, id(1, 1), SingleNodeFixture.entries(2, 1, 1), 3));
        node.receive(node.rejects(2, 3, id(1, 1))).receive(node.rejects(3, 3, EntryId.ZERO));
        node.receive(node.ack(2, 4)).propose("a");
        assertEquals(List.of(id(3, 4), id(3, 5)), written(node));
    }

    private static List<EntryId> written(SingleNodeFixture node) {
        return node.seen(Effect.Persist.class).stream()
                .flatMap(persist -> persist.entries().stream())
                .map(Entry::id)
                .toList();
    }
}
