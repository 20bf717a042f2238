package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** When a follower commits before its leader, which is member 1 (ADR 27). Entry 1 is the leader's no-op. */
class FollowerCommitTest {
    private final TestGroup group = TestGroup.of(1, 2, 3).elect(1);

    private static TestGroup withoutAcknowledgements(TestGroup group) {
        group.lose(Message.AppendEntriesResponse.class::isInstance);
        return group;
    }

    private static List<Long> commitIndices(TestGroup group) {
        return group.nodes().stream().map(node -> node.raft().commitIndex()).toList();
    }

    @Test
    void threeVoters_followersCommitOnceTheLeaderAndTheyHaveSynced() {
        group.holdDisk(1);
        group.holdDisk(3);
        assertEquals(
                List.of(1L, 1L, 1L),
                commitIndices(withoutAcknowledgements(group).propose(2, "a")));
        group.releaseDisk(1);
        assertEquals(List.of(1L, 2L, 1L), commitIndices(group.settle()));
        group.releaseDisk(3);
        assertEquals(List.of(1L, 2L, 2L), commitIndices(group.settle()));
    }

    @Test
    void twoVotersAndLearner_onlyTheVoterCommits() {
        withoutAcknowledgements(group.change(1, "learner 3")).propose(1, "a");
        assertEquals(List.of(2L, 3L, 2L), commitIndices(group));
    }

    @Test
    void fourVoters_followersWaitForTheLeader() {
        var four = withoutAcknowledgements(TestGroup.of(1, 2, 3, 4).elect(1)).propose(2, "a");
        assertEquals(List.of(1L, 1L, 1L, 1L), commitIndices(four));
    }

    @Test
    void pendingConfChange_followersWaitForTheLeader() {
        withoutAcknowledgements(group).change(1, "remove 3").propose(2, "a");
        assertEquals(List.of(1L, 1L, 1L), commitIndices(group));
    }

    @Test
    void entryOfEarlierTerm_isCommittedOnlyWithOneOfTheCurrentTerm() { // §5.4.2
        var node = SingleNodeFixture.inTerm(3, 1, 2);
        node.holdDisk();
        node.receive(
                new Message.AppendEntries(2, 1, 3, new EntryId(2, 2), SingleNodeFixture.entries(3, 3), 0, 3, false));
        assertEquals(List.of(), node.committed());
        node.write();
        assertEquals(List.of(1L, 2L, 3L), node.committed());
    }

    @Test
    void notice_getsAResponseOnlyIfItIsRejected() {
        var node = SingleNodeFixture.inTerm(1, 1);
        for (int index = 1; index <= 2; index++) {
            node.receive(new Message.AppendEntries(2, 1, 1, new EntryId(1, index), List.of(), 0, index, true));
        }
        assertEquals(
                List.of(new Message.AppendEntriesResponse(1, 2, 1, 2, true, new EntryId(1, 1))),
                node.sent(Message.class));
    }

    @Test
    void followerHasCommittedFirst_everyReadIndexCoversTheEntry() {
        withoutAcknowledgements(group).propose(2, "a");
        group.nodes().forEach(node -> node.on(new Event.ReadIndex(node.id())));
        var reads = group.settle().seen(Effect.ReadReady.class);
        assertEquals(
                List.of(2L, 2L, 2L),
                reads.stream().map(Effect.ReadReady::readIndex).toList());
        assertEquals(OptionalLong.of(2), group.raft(1).confirmedReadIndex(3, 1));
    }

    @Test
    void forwardedRequestOfAnotherTermOrOfALearner_confirmsNothing() { // ADR 7
        group.change(1, "learner 3");
        assertEquals(OptionalLong.empty(), group.raft(1).confirmedReadIndex(2, 2));
        assertEquals(OptionalLong.empty(), group.raft(1).confirmedReadIndex(3, 1));
    }

    @Test
    void voterWithSlowDiskReads_announcementsPauseForAnElectionTimeout() {
        group.holdDisk(3);
        group.propose(1, "a").tick(1, 2);
        group.node(3).on(new Event.ReadIndex(1));
        assertEquals(2, group.settle().propose(1, "b").raft(1).announcedIndex());
        group.tick(1, 10);
        assertEquals(4, group.propose(1, "c").raft(1).announcedIndex());
    }

    @Test
    void largeEntry_isNotAnnounced() {
        assertEquals(
                1,
                withoutAcknowledgements(group)
                        .propose(1, "a".repeat(200_000))
                        .raft(1)
                        .announcedIndex());
    }

    @Test
    void entryThatMustNotBeAnnounced_followersCommitOnlyTheEarlierOnes() {
        withoutAcknowledgements(group)
                .propose(2, "a")
                .propose(2, RaftConfigBuilder.UNANNOUNCED)
                .propose(2, "b");
        assertEquals(List.of(1L, 2L, 2L), commitIndices(group));
    }
}
