package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.AppendEntries;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Single-server membership changes (thesis chapter 4) and leadership transfer (§3.10): one test per statement. */
class MembershipTest {
    private static DropReason dropped(SingleNodeFixture node) {
        List<Effect.ProposalDropped> all = node.seen(Effect.ProposalDropped.class);
        return all.get(all.size() - 1).reason();
    }

    // Thesis §4.1: a change starts only once the previous one is committed (in actd: applied).
    @Test
    void secondChange_waitsUntilTheFirstIsApplied() {
        var node = SingleNodeFixture.leader().change("learner 4").change("learner 5");
        assertEquals(DropReason.CONF_CHANGE_PENDING, dropped(node));
        node.receive(node.ack(2, 2)).change("learner 5");
        assertEquals(DropReason.CONF_CHANGE_PENDING, dropped(node));
        node.on(new Event.MembershipApplied(2, Memberships.withLearner(SingleNodeFixture.THREE, 4)))
                .clearRecorded();
        assertEquals(1, node.change("learner 5").appended().size());
    }

    // Thesis §4.1: the same holds for a forwarded change. Only the leader's caller knows when to propose it again.
    @Test
    void secondChangeForwarded_isReportedAsPending() {
        var node = SingleNodeFixture.leader().change("learner 4");
        List<Payload> second = List.of(TestStateMachine.payload("learner 5"));
        node.receive(new Message.ForwardedProposal(2, 1, node.raft.currentTerm(), Entry.Type.CONF_CHANGE, second));
        assertEquals(DropReason.CONF_CHANGE_PENDING, dropped(node));
    }

    // Thesis §4.1: the same holds if an earlier leader started the first change.
    @Test
    void newLeaderWithUnappliedChange_rejectsNextChange() {
        var change = new Entry(1, 1, Entry.Type.CONF_CHANGE, TestStateMachine.payload("learner 4"));
        var node = SingleNodeFixture.inTerm(1);
        node.receive(new AppendEntries(2, 1, 1, EntryId.ZERO, List.of(change), 0))
                .elect();
        node.receive(node.ack(2, 2)).change("learner 5");
        assertEquals(2, node.raft.commitIndex());
        assertEquals(DropReason.CONF_CHANGE_PENDING, dropped(node));
        node.on(new Event.MembershipApplied(1, Memberships.withLearner(SingleNodeFixture.THREE, 4)))
                .clearRecorded();
        assertEquals(1, node.change("learner 5").appended().size());
    }

    // Erratum to thesis §4.1 (raft-dev, July 2015): a change must wait until
    // the leader has committed an entry of its own term.
    @Test
    void changeBeforeFirstCommitInTerm_isRejected() {
        var node = SingleNodeFixture.inTerm(0).elect().change("learner 4");
        assertEquals(DropReason.CONF_CHANGE_PENDING, dropped(node));
    }

    // Thesis §4.1: old and new majorities must overlap, so a member does not campaign with a membership that it knows
    // to be outdated.
    @Test
    void committedChangeUnapplied_memberDoesNotCampaign() {
        var node = SingleNodeFixture.inTerm(1);
        var change = new Entry(1, 1, Entry.Type.CONF_CHANGE, TestStateMachine.payload("voter 4"));
        node.receive(new AppendEntries(2, 1, 1, EntryId.ZERO, List.of(change), 1))
                .tick(30);
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(0, node.raft.leader());
        node.on(new Event.MembershipApplied(1, Memberships.withVoter(SingleNodeFixture.THREE, 4)))
                .tick(1);
        assertEquals(RoleName.PRE_CANDIDATE, node.raft.role());
    }

    // Thesis §4.1: a change that another leader has overwritten no longer counts.
    @Test
    void changeOverwritten_isNoLongerPending() {
        var change = new Entry(1, 1, Entry.Type.CONF_CHANGE, TestStateMachine.payload("learner 4"));
        var node = SingleNodeFixture.inTerm(1).receive(new AppendEntries(2, 1, 1, EntryId.ZERO, List.of(change), 0));
        node.receive(new AppendEntries(3, 1, 2, EntryId.ZERO, SingleNodeFixture.entries(1, 2), 0))
                .elect();
        node.receive(node.ack(2, 2)).clearRecorded();
        assertEquals(SingleNodeFixture.THREE, node.raft.membership());
        assertEquals(1, node.change("learner 5").appended().size());
    }

    // Thesis §4.1: a member also serves requests from members outside its membership. Otherwise a new member would
    // never accept the entries that add it.
    @Test
    void leaderOfAnotherMembership_isFollowed() {
        var node = SingleNodeFixture.inTerm(1)
                .receive(new AppendEntries(9, 1, 1, EntryId.ZERO, SingleNodeFixture.entries(1, 1), 1));
        assertEquals(9, node.raft.leader());
        assertEquals(List.of(1L), node.committed());
    }

    // Thesis §4.2.1: a new server first joins as a non-voting member; the leader replicates to it but does not count
    // it.
    // §6 has the same rule.
    @Test
    void learner_receivesLogButDoesNotCountForCommit() {
        var node = SingleNodeFixture.leader().change("learner 4");
        node.receive(node.ack(2, 2));
        node.on(new Event.MembershipApplied(2, Memberships.withLearner(SingleNodeFixture.THREE, 4)));
        assertEquals(4, node.lastSent(AppendEntries.class).to());
        node.propose("a").receive(node.ack(4, 3));
        assertEquals(2, node.raft.commitIndex());
        node.receive(node.ack(3, 3));
        assertEquals(3, node.raft.commitIndex());
    }

    // Thesis §4.2.2: a removed leader steps down once the change is committed, and may transfer leadership.
    @Test
    void leaderRemoved_transfersLeadershipOnceApplied() {
        var node = SingleNodeFixture.leader().change("remove 1");
        node.receive(node.ack(2, 2)).clearRecorded();
        node.on(new Event.MembershipApplied(2, Memberships.without(SingleNodeFixture.THREE, 1)));
        assertEquals(List.of(new Message.TimeoutNow(1, 2, 1)), node.sent(Message.TimeoutNow.class));
        assertEquals(DropReason.NOT_A_MEMBER, dropped(node.propose("a")));
        node.receive(new Message.RequestVote(2, 1, 2, new EntryId(1, 2), false, true, EntryId.ZERO));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertTrue(node.lastSent(Message.RequestVoteResponse.class).granted());
    }

    // §6, thesis §4.2.2: a removed leader steps down once its removal is committed, not earlier.
    // Not in the paper: in a group of two, the other voter must learn that it is alone, and a single message may be
    // lost.
    @Test
    void leaderRemoved_heartbeatsForElectionTimeoutThenStepsDown() {
        var node = SingleNodeFixture.leader().change("remove 1");
        node.receive(node.ack(2, 2));
        node.on(new Event.MembershipApplied(2, Memberships.without(SingleNodeFixture.THREE, 1)))
                .clearRecorded();
        node.tick(9);
        assertEquals(
                9,
                node.sent(Message.Heartbeat.class).stream()
                        .filter(m -> m.to() == 2 && m.commitIndex() == 2)
                        .count());
        assertEquals(RoleName.LEADER, node.raft.role());
        assertEquals(RoleName.FOLLOWER, node.tick(1).raft.role());
    }

    // Thesis §4.1: if a change takes effect only after its commit, that commit must be on disk.
    // If one of two voters is removed, the other must know that durably before the removed one learns of it.
    @Test
    void changeCommitted_leaderPublishesItOnlyOnceCommitIsDurable() {
        var node = SingleNodeFixture.leader().change("remove 3");
        node.holdDisk();
        node.clearRecorded();
        node.receive(node.ack(2, 2)).tick(1);
        assertEquals(2, node.raft.commitIndex());
        assertTrue(node.seen(Effect.Commit.class).isEmpty());
        assertTrue(node.sent(Message.Heartbeat.class).stream().allMatch(m -> m.commitIndex() <= 1));
        assertTrue(node.sent(AppendEntries.class).stream().allMatch(m -> m.leaderCommit() == 1));
        var saved = node.seen(Effect.Persist.class);
        assertTrue(saved.stream()
                .anyMatch(write -> write.mustSync() && write.hardState().commitIndex() == 2));
        node.writeAll();
        assertEquals(1, node.seen(Effect.Commit.class).size());
        assertTrue(node.sent(AppendEntries.class).stream().anyMatch(m -> m.leaderCommit() == 2));
    }

    // Thesis §4.1: if a change takes effect only after its commit, that commit must be on disk.
    @Test
    void changeCommitted_followerAppliesItOnlyOnceCommitIsDurable() {
        var change = new Entry(1, 1, Entry.Type.CONF_CHANGE, TestStateMachine.payload("remove 2"));
        var node = SingleNodeFixture.inTerm(1);
        node.receive(new AppendEntries(2, 1, 1, EntryId.ZERO, List.of(change), 0));
        node.holdDisk();
        node.receive(new Message.Heartbeat(2, 1, 1, 1, 0));
        assertTrue(node.seen(Effect.Commit.class).isEmpty());
        node.writeAll();
        assertEquals(1, node.seen(Effect.Commit.class).size());
    }

    // A write without mustSync waits for the next entry, which may never come.
    @Test
    void secondChangeCommittedDuringWrite_isSyncedToo() {
        var changes = List.of(
                new Entry(1, 1, Entry.Type.CONF_CHANGE, TestStateMachine.payload("add 4")),
                new Entry(1, 2, Entry.Type.CONF_CHANGE, TestStateMachine.payload("add 5")));
        var node = SingleNodeFixture.inTerm(1);
        node.receive(new AppendEntries(2, 1, 1, EntryId.ZERO, changes, 0));
        node.holdDisk();
        node.receive(node.heartbeat(1)).receive(node.heartbeat(2)).tick(1);
        node.writeAll();
        var synced = node.seen(Effect.Persist.class).stream()
                .filter(Effect.Persist::mustSync)
                .toList();
        assertEquals(2, synced.getLast().hardState().commitIndex());
    }

    // Thesis §4.1: the new membership applies. An entry may already be on its smaller majority.
    // §6: clients are served during the change.
    @Test
    void memberRemoved_commitIndexIsRecomputed() {
        var node = SingleNodeFixture.leader();
        var four = Memberships.withVoter(SingleNodeFixture.THREE, 4);
        node.change("add 4").receive(node.ack(2, 2));
        node.on(new Event.MembershipApplied(2, four));
        node.change("remove 4");
        node.receive(node.ack(2, 3)).receive(node.ack(3, 3));
        node.propose("a").receive(node.ack(2, 4)).clearRecorded();
        assertEquals(3, node.raft.commitIndex(), "two of four are not a majority");
        node.on(new Event.MembershipApplied(3, Memberships.without(four, 4)));
        assertEquals(4, node.raft.commitIndex(), "two of three are");
        node.tick(1);
        assertTrue(node.sent(Message.Heartbeat.class).stream().noneMatch(m -> m.to() == 4));
    }

    // Thesis §4.2.3: removed servers must not disrupt the group. But an unknown member may still belong to it, so it
    // gets a response.
    // §6 has the first rule, and thesis §4.1 the second.
    @Test
    void voteRequestFromNonMember_isGrantedButDoesNotDisruptLeader() {
        var node = SingleNodeFixture.inTerm(1).receive(SingleNodeFixture.requestVote(9, 2, EntryId.ZERO));
        assertTrue(node.lastSent(Message.RequestVoteResponse.class).granted());
        var leader = SingleNodeFixture.leader().receive(SingleNodeFixture.requestVote(9, 8, new EntryId(7, 7)));
        assertEquals(RoleName.LEADER, leader.raft.role());
    }

    @Test
    void appendResponseFromNonMember_isIgnored() {
        var node = SingleNodeFixture.leader().propose("a");
        node.receive(node.ack(9, 2));
        assertEquals(1, node.raft.commitIndex());
    }

    // ---- leadership transfer

    // Thesis §3.10: the prior leader stops accepting requests, brings the target up to date, then sends TimeoutNow.
    @Test
    void transfereeLags_isCaughtUpFirst() {
        var node = SingleNodeFixture.leader().propose("a").on(new Event.TransferLeadership(2));
        assertTrue(node.sent(Message.TimeoutNow.class).isEmpty());
        node.propose("b");
        assertEquals(2, node.raft.lastEntry().index());
        node.receive(node.ack(2, 2));
        assertEquals(2, node.lastSent(Message.TimeoutNow.class).to());
    }

    private static Message.ForwardedProposal forwarded(String command) {
        return new Message.ForwardedProposal(3, 1, 1, Entry.Type.NORMAL, List.of(TestStateMachine.payload(command)));
    }

    /** An attempted transfer does not cause proposals to be rejected. */
    @Test
    void proposalsDuringFailedTransfer_areAppendedInOrder() {
        var node = SingleNodeFixture.leader().on(new Event.TransferLeadership(2));
        node.propose("a").receive(forwarded("b")).propose("c");
        assertEquals(1, node.raft.lastEntry().index());
        node.on(new Event.TransferLeadership(0));
        assertEquals(4, node.raft.lastEntry().index());
        assertEquals(
                List.of(TestStateMachine.payload("a"), TestStateMachine.payload("b"), TestStateMachine.payload("c")),
                node.seen(Effect.Persist.class).stream()
                        .flatMap(persist -> persist.entries().stream())
                        .map(Entry::payload)
                        .toList());
        assertTrue(node.seen(Effect.ProposalDropped.class).isEmpty());
    }

    /**
     * Their proposers may retry them as soon as an entry of the next term is applied, so the old leader must discard
     * them.
     */
    @Test
    void proposalsDuringATransferThatSucceeds_areInNoLog() {
        var node = SingleNodeFixture.leader().on(new Event.TransferLeadership(2));
        node.propose("a").receive(forwarded("b"));
        node.receive(new Message.Heartbeat(2, 1, 2, 1, 0)).receive(forwarded("c"));
        node.elect();
        assertEquals(new EntryId(3, 2), node.raft.lastEntry());
        assertTrue(node.seen(Effect.ProposalDropped.class).isEmpty());
    }

    /** Proposals deferred by a transfer count towards the limit on uncommitted bytes. */
    @Test
    void proposalsDuringATransfer_areBounded() {
        var node = SingleNodeFixture.leader(config -> config.maxUncommittedBytes(100));
        node.on(new Event.TransferLeadership(2)).propose("1234567890").propose("1234567890");
        assertEquals(DropReason.LOG_FULL, dropped(node.propose("1234567890")));
    }

    /** TimeoutNow may be lost, and a target with an unapplied conf change may not campaign yet. */
    @Test
    void transfereeSilent_timeoutNowIsResentEachTick() {
        var node = SingleNodeFixture.leader().propose("a").on(new Event.TransferLeadership(2));
        node.receive(node.ack(2, 2)).tick(2);
        assertEquals(3, node.sent(Message.TimeoutNow.class).size());
    }

    @Test
    void transfereeCatchesUpSlowly_transferLastsUpToFourTimeouts() {
        var node = SingleNodeFixture.leader();
        for (int i = 0; i < 10; i++) node.propose("a");
        node.on(new Event.TransferLeadership(2));
        for (int index = 2; index <= 8; index++) node.tick(5).receive(node.ack(2, index));
        assertEquals(List.of(), node.tick(4).seen(Effect.TransferEnded.class));
        assertEquals(List.of(new Effect.TransferEnded(2, false)), node.tick(1).seen(Effect.TransferEnded.class));
    }

    // Thesis §3.10: the target starts an election at once, without a pre-vote, and may be elected despite stickiness.
    @Test
    void timeoutNow_campaignsAtOnce() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0)).receive(new Message.TimeoutNow(2, 1, 1));
        assertEquals(RoleName.CANDIDATE, node.raft.role());
        assertTrue(node.lastSent(Message.RequestVote.class).leadershipTransfer());
    }

    // Thesis §3.10: if it does not complete after about an election timeout, the prior leader resumes.
    @Test
    void transferTimesOut_leaderResumes() {
        var node =
                SingleNodeFixture.leader().on(new Event.TransferLeadership(3)).tick(5);
        node.receive(new Message.HeartbeatResponse(2, 1, 1, 0, 0)).tick(5);
        assertEquals(List.of(new Effect.TransferEnded(3, false)), node.seen(Effect.TransferEnded.class));
        assertEquals(1, node.propose("a").appended().size());
    }

    // Thesis §3.10: the target may still campaign after the transfer was aborted, which only costs an election.
    @Test
    void transfereeCampaignsAfterAbort_groupKeepsCommitting() {
        var group = TestGroup.of(1, 2, 3).elect(1);
        group.lose(message -> message instanceof Message.TimeoutNow);
        group.node(1).on(new Event.TransferLeadership(2));
        group.tickAll(10);
        assertEquals(List.of(new Effect.TransferEnded(2, false)), group.seen(Effect.TransferEnded.class));
        group.propose(1, "a").heal();
        group.node(2).on(new Event.Receive(new Message.TimeoutNow(1, 2, 1)));
        group.settle().propose(1, "b");
        assertEquals(2, group.raft(1).leader());
        assertEquals(List.of("a", "b"), group.commands(3));
    }

    // Thesis §3.10: the old leader steps down because of the new term, which ends the transfer.
    @Test
    void transfereeBecomesLeader_transferIsReportedComplete() {
        var node = SingleNodeFixture.leader().on(new Event.TransferLeadership(2));
        node.receive(new Message.RequestVote(2, 1, 2, node.raft.lastEntry(), false, true, EntryId.ZERO));
        assertTrue(node.seen(Effect.TransferEnded.class).isEmpty());
        node.receive(node.heartbeat(0));
        assertEquals(List.of(new Effect.TransferEnded(2, true)), node.seen(Effect.TransferEnded.class));
    }

    @Test
    void otherMemberBecomesLeader_transferIsReportedFailed() {
        var node = SingleNodeFixture.leader().on(new Event.TransferLeadership(2));
        node.receive(new Message.Heartbeat(3, 1, 2, 0, 0));
        assertEquals(List.of(new Effect.TransferEnded(2, false)), node.seen(Effect.TransferEnded.class));
    }

    @Test
    void transferToNonVoterOrOnFollower_failsImmediately() {
        var withLearner = SingleNodeFixture.of(
                        Memberships.withLearner(SingleNodeFixture.THREE, 4), HardState.ZERO, UnaryOperator.identity())
                .elect();
        assertEquals(RoleName.LEADER, withLearner.raft.role());
        assertEquals(
                List.of(new Effect.TransferEnded(4, false)),
                withLearner.on(new Event.TransferLeadership(4)).seen(Effect.TransferEnded.class));
        assertEquals(
                List.of(new Effect.TransferEnded(9, false)),
                SingleNodeFixture.leader().on(new Event.TransferLeadership(9)).seen(Effect.TransferEnded.class));
        assertEquals(
                List.of(new Effect.TransferEnded(2, false)),
                SingleNodeFixture.inTerm(1).on(new Event.TransferLeadership(2)).seen(Effect.TransferEnded.class));
    }

    @Test
    void transferAborted_proposalsResume() {
        var node =
                SingleNodeFixture.leader().on(new Event.TransferLeadership(3)).on(new Event.TransferLeadership(0));
        assertEquals(1, node.propose("a").appended().size());
    }

    // A removed member drops its clients' proposals instead of forwarding them.
    @Test
    void removedFollower_dropsProposals() {
        var node =
                SingleNodeFixture.of(Membership.of(Set.of(2L, 3L), Set.of()), HardState.ZERO, UnaryOperator.identity());
        assertEquals(DropReason.NOT_A_MEMBER, dropped(node.propose("a")));
    }
}
