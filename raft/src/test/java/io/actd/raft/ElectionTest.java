package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.id;
import static io.actd.raft.SingleNodeFixture.preVote;
import static io.actd.raft.SingleNodeFixture.requestVote;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import io.actd.raft.invariant.Invariant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** §5.1, §5.2 and §5.4.1 of the Raft paper, and pre-vote and check-quorum from the thesis: one test per statement. */
class ElectionTest {
    // §5.1: if one server's current term is smaller than the other's, it updates its term to the larger value.
    @Test
    void laterTermSeen_isAdopted() {
        var node = SingleNodeFixture.inTerm(3).receive(new Message.Heartbeat(2, 1, 5, 0, 0));
        assertEquals(5, node.raft.currentTerm());
        assertEquals(2, node.raft.leader());
    }

    // §5.1: if a candidate or leader discovers that its term is out of date, it reverts to follower at once.
    @Test
    void leaderSeesLaterTerm_becomesFollower() {
        var node = SingleNodeFixture.leader().receive(new AppendEntriesResponse(3, 1, 9, 0, true, EntryId.ZERO));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(9, node.raft.currentTerm());
    }

    // §5.1: a server that receives a request with a stale term number rejects it.
    @Test
    void staleAppend_isRejectedWithCurrentTerm() {
        var node = SingleNodeFixture.inTerm(5).receive(new Message.AppendEntries(2, 1, 4, EntryId.ZERO, List.of(), 0));
        assertEquals(5, node.lastSent(AppendEntriesResponse.class).term());
        assertTrue(node.lastSent(AppendEntriesResponse.class).rejected());
        assertEquals(0, node.raft.leader());
    }

    @Test
    void staleVoteRequest_isDenied() {
        var node = SingleNodeFixture.inTerm(5).receive(requestVote(2, 4, id(4, 9)));
        assertFalse(node.lastSent(RequestVoteResponse.class).granted());
        assertEquals(5, node.lastSent(RequestVoteResponse.class).term());
    }

    // §5.1: current terms are exchanged whenever servers communicate; stale responses change nothing.
    @Test
    void staleResponse_isIgnored() {
        var node = SingleNodeFixture.leader().receive(new AppendEntriesResponse(2, 1, 0, 77, false, EntryId.ZERO));
        assertTrue(node.seen(Effect.class).isEmpty());
    }

    // §5.2: when servers start up, they begin as followers.
    @Test
    void started_isFollower() {
        assertEquals(RoleName.FOLLOWER, SingleNodeFixture.inTerm(3).raft.role());
    }

    // §5.2: a server remains follower as long as it receives valid RPCs from a leader.
    @Test
    void heartbeatsKeepComing_staysFollower() {
        var node = SingleNodeFixture.inTerm(1);
        for (int i = 0; i < 20; i++) {
            assertEquals(RoleName.FOLLOWER, node.tick(9).raft.role());
            node.receive(node.heartbeat(0));
        }
    }

    // §5.2: leaders send periodic heartbeats to all followers.
    @Test
    void leaderTick_sendsHeartbeatsToAll() {
        var node = SingleNodeFixture.leader().tick(1);
        assertEquals(2, node.sent(Message.Heartbeat.class).size());
    }

    // §5.2: a follower that receives no communication over the election timeout begins an election.
    @Test
    void silenceForElectionTimeout_campaigns() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, HardState.ZERO, SingleNodeFixture::noPreVote)
                .tick(9);
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(RoleName.CANDIDATE, node.tick(10).raft.role());
    }

    // §5.2: to begin an election, a follower increments its term, votes for itself and requests votes.
    // §5.1: terms are consecutive, and each begins with an election. §5.4.1: a request describes the candidate's log.
    @Test
    void electionStarts_incrementsTermAndRequestsVotes() {
        var node = SingleNodeFixture.of(
                        SingleNodeFixture.THREE, new HardState(4, 2, 0), SingleNodeFixture::noPreVote, 1, 4)
                .on(new Event.Campaign());
        assertEquals(
                new HardState(5, 1, 0), node.seen(Effect.Persist.class).get(0).hardState());
        assertEquals(
                List.of(
                        new RequestVote(1, 2, 5, id(4, 2), false, false, EntryId.ZERO),
                        new RequestVote(1, 3, 5, id(4, 2), false, false, EntryId.ZERO)),
                node.sent(RequestVote.class));
    }

    // §5.2: a candidate wins if it receives votes from a majority in the same term.
    @Test
    void majorityOfVoters_winsElection() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, HardState.ZERO, SingleNodeFixture::noPreVote)
                .on(new Event.Campaign());
        node.receive(new RequestVoteResponse(9, 1, 1, false, true, EntryId.ZERO)); // not a member
        assertEquals(RoleName.CANDIDATE, node.raft.role());
        node.receive(new RequestVoteResponse(3, 1, 1, false, true, EntryId.ZERO));
        assertEquals(RoleName.LEADER, node.raft.role());
    }

    // §5.2: once a candidate wins, it sends heartbeat messages to all to establish its authority (here: its first
    // entry, §8).
    // Thesis §6.4: that entry is empty, and a new leader appends it at once.
    @Test
    void elected_sendsAppendToAllPeers() {
        var node = SingleNodeFixture.inTerm(0).elect();
        assertEquals(2, node.sent(Message.AppendEntries.class).size());
        assertEquals(1, node.lastSent(Message.AppendEntries.class).entries().size());
    }

    // §5.2: each server votes for at most one candidate in a given term, first come first served.
    // Figure 2: a candidate that asks again gets the same vote again.
    @Test
    void alreadyVotedInTerm_grantsOnlySameCandidate() {
        var node = SingleNodeFixture.inTerm(1).receive(requestVote(2, 2, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
        node.receive(requestVote(3, 2, EntryId.ZERO));
        assertFalse(node.lastSent(RequestVoteResponse.class).granted());
        node.receive(requestVote(2, 2, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
    }

    @Test
    void voteBeforeCrash_stillBinds() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(2, 2, 0), UnaryOperator.identity());
        node.receive(requestVote(3, 2, EntryId.ZERO));
        assertFalse(node.lastSent(RequestVoteResponse.class).granted());
    }

    // §5.2: AppendEntries of a leader whose term is at least as large: the candidate returns to follower.
    @Test
    void candidateHearsLeaderOfItsTerm_follows() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, HardState.ZERO, SingleNodeFixture::noPreVote)
                .on(new Event.Campaign());
        node.receive(node.append(EntryId.ZERO, 0, 1));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(2, node.raft.leader());
        assertEquals(id(1, 1), node.raft.lastEntry());
    }

    // §5.2: if the term in the RPC is smaller, the candidate rejects it and continues in candidate state.
    @Test
    void candidateHearsOldLeader_staysCandidate() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(4, 0, 0), SingleNodeFixture::noPreVote)
                .on(new Event.Campaign());
        node.receive(new Message.Heartbeat(2, 1, 4, 0, 0));
        assertEquals(RoleName.CANDIDATE, node.raft.role());
    }

    // §5.2: with a split vote each candidate will time out and start a new election in a later term.
    // §5.1: the term of the split vote ends without a leader.
    @Test
    void splitVote_newElectionInLaterTerm() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, HardState.ZERO, SingleNodeFixture::noPreVote)
                .on(new Event.Campaign());
        node.tick(9);
        assertEquals(1, node.raft.currentTerm());
        assertEquals(2, node.tick(10).raft.currentTerm());
    }

    // Not in §5.2: a denial indicates a split vote, so the next attempt starts early.
    @Test
    void voteDenied_retriesWithinHalfAnElectionTimeout() {
        var node = SingleNodeFixture.inTerm(0).on(new Event.Campaign());
        node.receive(new RequestVoteResponse(2, 1, 1, true, true, EntryId.ZERO));
        node.receive(new RequestVoteResponse(2, 1, 1, false, false, EntryId.ZERO))
                .tick(5);
        assertEquals(2, node.lastSent(RequestVote.class).term());
        assertEquals(RoleName.PRE_CANDIDATE, node.raft.role());
    }

    // §5.1: servers retry RPCs if they do not receive a response in a timely manner.
    // §5.5: this includes requests to a server that has crashed.
    @Test
    void voteResponseMissing_retriesOnceSelfVoteIsDurable() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, HardState.ZERO, SingleNodeFixture::noPreVote);
        node.holdDisk();
        node.on(new Event.Campaign()).tick(1);
        assertTrue(node.sent(RequestVote.class).isEmpty());
        node.write();
        assertEquals(2, node.sent(RequestVote.class).size());
        node.receive(new RequestVoteResponse(2, 1, 1, false, false, EntryId.ZERO))
                .clearRecorded();
        node.tick(1);
        assertEquals(
                List.of(new RequestVote(1, 3, 1, EntryId.ZERO, false, false, EntryId.ZERO)),
                node.sent(RequestVote.class));
    }

    // §5.2: election timeouts are chosen randomly from a fixed interval.
    @Test
    void differentSeeds_electionTimeoutsVaryWithinRange() {
        Set<Integer> seen = new HashSet<>();
        for (long id = 1; id <= 30; id++) {
            var group = TestGroup.of(1, 2, 3);
            group.isolate(1);
            group.node(1).restart(id, true);
            int ticks = 0;
            while (group.raft(1).role() == RoleName.FOLLOWER) {
                group.tick(1, 1);
                ticks++;
            }
            assertTrue(ticks >= 10 && ticks < 20, "ticks " + ticks);
            seen.add(ticks);
        }
        assertTrue(seen.size() > 5, "timeouts " + seen);
    }

    // Figure 3, Election Safety: at most one leader can be elected in a given term.
    // §5.1, §5.2: a leader that hears of another one in its term has found a bug.
    @Test
    void twoLeadersInOneTerm_violatesInvariant() {
        var node = SingleNodeFixture.leader();
        assertThrows(Invariant.ViolationError.class, () -> node.receive(node.append(EntryId.ZERO, 0)));
    }

    // §5.4.1: the voter denies its vote if its own log is more up-to-date: later last term, then longer.
    @Test
    void candidateWithOlderLog_isDenied() {
        assertFalse(voteFor(id(1, 9)));
        assertFalse(voteFor(id(2, 1)));
        assertTrue(voteFor(id(2, 2)));
        assertTrue(voteFor(id(2, 3)));
        assertTrue(voteFor(id(3, 1)));
    }

    private static boolean voteFor(EntryId last) {
        return SingleNodeFixture.inTerm(3, 1, 2)
                .receive(requestVote(2, 4, last))
                .lastSent(RequestVoteResponse.class)
                .granted();
    }

    // §6: servers disregard RequestVote when they believe a current leader exists, within the minimum election timeout.
    // Thesis §4.2.3 has the same rule. Normal elections begin after that timeout, so they are not affected.
    @Test
    void recentLeaderContact_voteRequestIsIgnored() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0)).tick(9).receive(requestVote(3, 7, id(5, 5)));
        assertEquals(1, node.raft.currentTerm());
        assertTrue(node.sent(RequestVoteResponse.class).isEmpty());
        node.tick(1).receive(requestVote(3, 7, id(5, 5)));
        assertEquals(7, node.raft.currentTerm());
    }

    // Thesis §4.2.3: unless the leader requested the election (leadership transfer).
    @Test
    void recentLeaderContact_transferVoteIsGranted() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0)).receive(new RequestVote(3, 1, 2, EntryId.ZERO, false, true, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
    }

    // Thesis §9.6: a candidate first checks whether it could win, and increments its term only if a majority agrees.
    @Test
    void timeoutWithPreVote_keepsTermUntilPreVoteIsWon() {
        var node = SingleNodeFixture.inTerm(4).tick(19);
        assertEquals(RoleName.PRE_CANDIDATE, node.raft.role());
        assertEquals(4, node.raft.currentTerm());
        assertTrue(node.lastSent(RequestVote.class).preVote());
        assertEquals(5, node.lastSent(RequestVote.class).term());
        assertTrue(node.seen(Effect.Persist.class).isEmpty());
        node.receive(new RequestVoteResponse(3, 1, 5, true, true, EntryId.ZERO));
        assertEquals(RoleName.CANDIDATE, node.raft.role());
        assertEquals(5, node.raft.currentTerm());
    }

    // Not in the paper: a voter that still hears the old leader does not respond, but that may change soon.
    @Test
    void preVoteResponseMissing_requestIsRetried() {
        var node = SingleNodeFixture.inTerm(4).on(new Event.Campaign());
        node.receive(new RequestVoteResponse(2, 1, 4, true, false, EntryId.ZERO))
                .clearRecorded();
        node.tick(1);
        assertEquals(
                List.of(new RequestVote(1, 3, 5, EntryId.ZERO, true, false, EntryId.ZERO)),
                node.sent(RequestVote.class));
    }

    // Thesis §9.6.
    @Test
    void preVoteDeniedByMajority_staysInTerm() {
        var node = SingleNodeFixture.inTerm(4).on(new Event.Campaign());
        node.receive(new RequestVoteResponse(2, 1, 4, true, false, EntryId.ZERO))
                .receive(new RequestVoteResponse(3, 1, 4, true, false, EntryId.ZERO));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(4, node.raft.currentTerm());
    }

    // Thesis §9.6: a server grants a pre-vote if it would vote: the log is up-to-date and it has no recent leader
    // contact.
    @Test
    void preVoteRequest_changesNeitherTermNorVote() {
        var node =
                SingleNodeFixture.inTerm(4).receive(preVote(2, 5, EntryId.ZERO)).receive(preVote(3, 5, EntryId.ZERO));
        assertEquals(
                List.of(true, true),
                node.sent(RequestVoteResponse.class).stream()
                        .map(RequestVoteResponse::granted)
                        .toList());
        assertEquals(4, node.raft.currentTerm());
        assertTrue(node.seen(Effect.Persist.class).isEmpty());
        node.receive(node.heartbeat(0)).clearRecorded();
        node.receive(preVote(3, 5, EntryId.ZERO));
        assertTrue(node.sent(RequestVoteResponse.class).isEmpty());
    }

    // Not in the paper: two simultaneous pre-candidates would both win the pre-vote and then split the vote.
    @Test
    void preVoteGrantedToHigherId_abortsCampaign() {
        var node = SingleNodeFixture.inTerm(4).tick(19).receive(preVote(3, 5, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(4, node.raft.currentTerm());
        node.receive(new RequestVoteResponse(3, 1, 5, true, true, EntryId.ZERO));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
    }

    // Thesis §9.6: a pre-vote is denied to a candidate whose log is not up-to-date.
    @Test
    void preVoteDeniedToHigherId_continuesCampaign() {
        var node = SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(4, 0, 0), config -> config, 1, 4)
                .tick(19);
        assertEquals(RoleName.PRE_CANDIDATE, node.raft.role());
        node.receive(preVote(3, 5, new EntryId(1, 3)));
        assertFalse(node.lastSent(RequestVoteResponse.class).granted());
        assertEquals(RoleName.PRE_CANDIDATE, node.raft.role());
    }

    // Thesis §6.2: a leader steps down if an election timeout elapses without a successful round of heartbeats.
    @Test
    void leaderHearsNoMajority_stepsDown() {
        var node = SingleNodeFixture.leader().tick(3).receive(new Message.HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(RoleName.LEADER, node.tick(9).raft.role());
        assertEquals(RoleName.FOLLOWER, node.tick(1).raft.role());
        assertEquals(1, node.raft.currentTerm());
    }

    // Not in thesis §6.2: a leader that steps down also asks another member to campaign.
    // Members that still hear the leader would otherwise wait for an election timeout.
    @Test
    void leaderLosesQuorum_sendsTimeoutNowToMostAdvancedVoter() {
        var node = SingleNodeFixture.leader().propose("x");
        node.receive(node.ack(3, 2)).tick(10);
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(List.of(new Message.TimeoutNow(1, 3, 1)), node.sent(Message.TimeoutNow.class));
    }

    // Two members that campaign in one term would split the votes.
    @Test
    void leaderLosesQuorumDuringTransfer_sendsTimeoutNowToTransferee() {
        var node = SingleNodeFixture.leader().propose("x");
        node.receive(node.ack(2, 2)).receive(node.ack(3, 2)).tick(5);
        node.on(new Event.TransferLeadership(3)).tick(5);
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(
                List.of(3L),
                node.sent(Message.TimeoutNow.class).stream()
                        .map(Message::to)
                        .distinct()
                        .toList());
    }

    // Thesis §6.2.
    @Test
    void leaderHearsMajority_staysLeader() {
        var node = SingleNodeFixture.leader();
        for (int i = 0; i < 50; i++) node.tick(1).receive(new Message.HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(RoleName.LEADER, node.raft.role());
    }

    // Thesis §4.2.1: a learner is not counted in majorities and does not campaign.
    @Test
    void learner_neverCampaigns() {
        var node = SingleNodeFixture.of(
                Membership.of(Set.of(2L, 3L), Set.of(1L)), HardState.ZERO, UnaryOperator.identity());
        node.tick(100).on(new Event.Campaign()).receive(new Message.TimeoutNow(2, 1, 0));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(0, node.raft.currentTerm());
    }

    // A learner may have been promoted without knowing it yet, so it responds to vote requests (§5.2).
    @Test
    void learner_votes() {
        var node = SingleNodeFixture.of(
                Membership.of(Set.of(2L, 3L), Set.of(1L)), HardState.ZERO, UnaryOperator.identity());
        node.receive(requestVote(2, 1, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
    }

    // A stale heartbeat gets a response (§5.1). Otherwise a leader and a follower with a later term would ignore each
    // other forever.
    @Test
    void staleHeartbeat_respondsWithCurrentTerm() {
        var node = SingleNodeFixture.inTerm(5).receive(new Message.Heartbeat(2, 1, 4, 0, 0));
        assertEquals(5, node.lastSent(AppendEntriesResponse.class).term());
        assertNotEquals(2, node.raft.leader());
    }

    @Test
    void shortLogCampaignsWithoutPreVote_doesNotStarveTheOtherVoter() {
        var group = TestGroup.tuned(SingleNodeFixture::noPreVote, 1, 2, 3).elect(1);
        group.isolate(3);
        group.propose(1, "a").heal();
        group.isolate(1);
        group.restart(2);
        group.elect(3).tickAll(200);
        assertEquals(RoleName.LEADER, group.raft(2).role());
    }

    // Not in thesis §4.1: a member that denies a vote only because of its own term postpones its next election.
    // Member 3 knows only the voters 1, 2 and 3, so member 4 hears of its terms only in denials.
    @ParameterizedTest
    @ValueSource(ints = {0, 15, 20, 25, 30, 35, 40, 45, 50, 55, 60})
    void outdatedMembershipWithoutPreVote_unknownVoterWinsItsSecondElection(int ticksAhead) {
        var group = TestGroup.tuned(SingleNodeFixture::noPreVote, 1, 2, 3).elect(1);
        group.add(4, Membership.of(Set.of(1L, 2L, 3L), Set.of()), new TestDisk());
        group.isolate(3);
        group.change(1, "voter 4").tickAll(2);
        group.change(1, "remove 2").tickAll(2);
        group.heal();
        group.isolate(1);
        group.isolate(2);
        group.tick(3, ticksAhead);

        group.elect(4).tickAll(20);

        assertEquals(RoleName.LEADER, group.raft(4).role());
    }

    // Not in thesis §4.1: a member postpones its election for an unknown candidate, but only once in a term.
    @Test
    void unknownCandidateKeepsAsking_postponesOnlyOneElection() {
        var group = TestGroup.tuned(SingleNodeFixture::noPreVote, 1, 2, 3).elect(1);
        group.isolate(1);
        var request = new RequestVote(4, 2, 1, id(1, 9), false, false, EntryId.ZERO);
        for (int i = 0; i < 20; i++) {
            assertEquals(RoleName.FOLLOWER, group.raft(2).role());
            group.node(2).on(new Event.Receive(request));
            group.tick(2, 1);
        }
        assertEquals(2, group.raft(2).currentTerm());
    }
}
