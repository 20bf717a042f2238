package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.THREE;
import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.RoleName;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Demotions, promotions and removals of which not every member knows. */
class VoterChangeTest {
    private static Entry change(long index, String text) {
        return new Entry(1, index, Entry.Type.CONF_CHANGE, TestStateMachine.payload(text));
    }

    private static TestGroup pair() {
        return TestGroup.tuned(config -> config.removedMember(TestStateMachine::retiredBy), 1, 2);
    }

    /** A learner in term 1 whose log has its uncommitted promotion and one more entry. */
    private static SingleNodeFixture unawareLearner() {
        var node = SingleNodeFixture.of(
                Memberships.withLearner(THREE, 1), new HardState(1, 0, 0), UnaryOperator.identity());
        node.receive(new Message.AppendEntries(2, 1, 1, EntryId.ZERO, List.of(change(1, "voter 1")), 0));
        return node.receive(node.append(id(1, 1), 0, 1)).tick(20);
    }

    @Test
    void leaderDemoted_appendsNothingAndRejectsNoCommand() {
        var node = SingleNodeFixture.leader().change("learner 1");
        node.receive(node.ack(2, 2)).on(new Event.MembershipApplied(2, Memberships.withLearner(THREE, 1)));
        assertEquals(List.of(), node.propose("a").seen(Effect.ProposalDropped.class));
        assertEquals(2, node.change("voter 1").raft.lastEntry().index());
    }

    // Thesis §4.2.2: a demoted leader transfers leadership, as a removed one does.
    @Test
    void electedWithOwnDemotionInLog_stepsDownServesAndCanLeadAgain() {
        var group = TestGroup.of(1, 2, 3).elect(1);
        group.lose(message -> message instanceof Message.AppendEntriesResponse);
        group.change(1, "learner 2").heal();
        group.node(2).on(new Event.Receive(new Message.TimeoutNow(1, 2, 1)));
        group.settle().tickAll(3);
        assertTrue(group.roleChanges().contains(new TestNode.Status(RoleName.LEADER, 2, 2)));
        assertEquals(RoleName.FOLLOWER, group.raft(2).role());

        group.propose(2, "a").change(2, "voter 2");
        group.node(group.raft(2).leader()).on(new Event.TransferLeadership(2));
        assertEquals(RoleName.LEADER, group.settle().raft(2).role());
        assertEquals(List.of("learner 2", "a", "voter 2"), group.commands(3));
    }

    // Not in thesis §4.1: a vote response names the last entry that its sender knows to be committed.
    @Test
    void voterUnawareOfLeadersDemotion_learnsItFromVoteResponse() {
        var group = pair().elect(1);
        group.lose(message -> message.from() == 1 && group.raft(1).commitIndex() >= 2);
        group.change(1, "learner 1").restart(1);
        group.lose(message -> message instanceof Message.RequestVote request && !request.preVote());
        group.tickAll(60);
        assertEquals(RoleName.LEADER, group.raft(2).role());
    }

    // Not in thesis §4.1: a vote request names the last entry that its sender knows to be committed.
    @Test
    void learnerUnawareOfPromotion_learnsItFromVoteRequestAndCampaigns() {
        var node = unawareLearner().receive(new Message.RequestVote(3, 1, 5, id(1, 1), true, false, id(1, 1)));
        assertFalse(node.lastSent(Message.RequestVoteResponse.class).granted());
        assertEquals(List.of(1L), node.committed());
        assertEquals(4, node.raft.currentTerm(), "an earlier leader may lack the entry");
        assertEquals(
                RoleName.PRE_CANDIDATE,
                node.on(new Event.MembershipApplied(1, THREE)).tick(20).raft.role());
    }

    @Test
    void committedEntryIsBeyondTheLog_commitsOnlyIfItsTermIsHeld() {
        var node = unawareLearner().receive(new Message.RequestVote(3, 1, 3, id(2, 9), true, false, id(2, 9)));
        assertEquals(0, node.raft.commitIndex());
        node.receive(new Message.RequestVote(3, 1, 3, id(2, 9), true, false, id(1, 5)));
        assertEquals(2, node.raft.commitIndex());
    }

    // Thesis §4.1: a second change in the log shows that the first is committed.
    // Otherwise 3 and 2 could elect one leader, and 1 and 4 another.
    @Test
    void restartWithTwoChangesAndLostCommitIndex_appliesTheFirstInsteadOfCampaigning() {
        var group = TestGroup.of(1, 2);
        group.add(
                3,
                THREE,
                TestDisk.holding(new HardState(1, 0, 0), List.of(change(1, "learner 3"), change(2, "voter 4"))));
        group.elect(3);
        assertEquals(1, group.raft(3).currentTerm());
        assertEquals(Memberships.withLearner(THREE, 3), group.raft(3).membership());
    }

    // Unlike in thesis §4.2.2, the leader of two voters transfers leadership before its removal is committed.
    @Test
    void leaderOfTwoRemoved_otherVoterCommitsThat() {
        var group = pair().elect(1);
        group.lose(message -> message.from() == 1 && group.raft(1).commitIndex() >= 2);
        assertTrue(group.change(1, "retire 1").node(1).hasExited());
        group.restart(2);
        group.tick(2, 40);
        assertEquals(List.of("retire 1", "a"), group.propose(2, "a").commands(2));
    }

    @Test
    void electedWithOwnRemovalFromPairInLog_staysUntilTransferSucceeds() {
        var group = pair().elect(2);
        group.lose(message -> message instanceof Message.AppendEntriesResponse);
        group.change(2, "retire 1").restart(2);
        group.lose(message -> message instanceof Message.TimeoutNow);
        group.elect(1).tickAll(30);
        assertEquals(RoleName.LEADER, group.raft(1).role());
        assertFalse(group.node(1).hasExited());
        group.heal();
        group.tickAll(3);
        assertTrue(group.node(1).hasExited());
        assertEquals(RoleName.LEADER, group.raft(2).role());
    }
}
