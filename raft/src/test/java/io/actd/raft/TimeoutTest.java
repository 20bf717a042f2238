package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.id;
import static io.actd.raft.SingleNodeFixture.preVote;
import static io.actd.raft.SingleNodeFixture.requestVote;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Election timeouts and outcomes (§5.2), and timing requirements (§5.6): one test per statement. */
class TimeoutTest {
    /** With a base election timeout of 10 ticks, the randomized timeouts are 10 to 16 ticks. */
    private static final int MAX_TIMEOUT_TICKS = 16;

    private static SingleNodeFixture candidate(Membership membership) {
        return SingleNodeFixture.of(membership, HardState.ZERO, SingleNodeFixture::noPreVote)
                .on(new Event.Campaign());
    }

    // §5.2, Figure 2: messages of a leader and a granted vote restart the election timeout.
    @Test
    void appendsKeepComing_staysFollower() {
        var node = SingleNodeFixture.inTerm(1);
        for (int i = 0; i < 20; i++) {
            assertEquals(RoleName.FOLLOWER, node.tick(9).raft.role());
            node.receive(node.append(EntryId.ZERO, 0));
        }
    }

    // §5.2, Figure 2.
    @Test
    void voteGiven_restartsTheElectionTimeout() {
        var node = SingleNodeFixture.inTerm(2).tick(9).receive(requestVote(2, 2, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
        assertEquals(RoleName.FOLLOWER, node.tick(9).raft.role());
    }

    // §5.2.
    @Test
    void voteDenied_doesNotRestartTheElectionTimeout() {
        var node = SingleNodeFixture.inTerm(2, 1).tick(9).receive(requestVote(2, 2, EntryId.ZERO));
        assertFalse(node.lastSent(RequestVoteResponse.class).granted());
        assertEquals(
                RoleName.PRE_CANDIDATE, node.tick(MAX_TIMEOUT_TICKS - 9).raft.role());
    }

    // Thesis §9.6: a granted pre-vote is not a vote.
    @Test
    void preVoteGiven_doesNotRestartTheElectionTimeout() {
        var node = SingleNodeFixture.inTerm(2).tick(9).receive(preVote(2, 3, EntryId.ZERO));
        assertTrue(node.lastSent(RequestVoteResponse.class).granted());
        assertEquals(
                RoleName.PRE_CANDIDATE, node.tick(MAX_TIMEOUT_TICKS - 9).raft.role());
    }

    // §5.2.
    @Test
    void oldLeader_doesNotRestartTheElectionTimeout() {
        var node = SingleNodeFixture.inTerm(2).tick(9).receive(new Message.Heartbeat(2, 1, 1, 0, 0));
        assertEquals(
                RoleName.PRE_CANDIDATE, node.tick(MAX_TIMEOUT_TICKS - 9).raft.role());
    }

    // §5.2: each candidate draws a timeout when its election starts, and waits for it before it starts the next.
    // §5.1: the terms of its elections are consecutive.
    @Test
    void eachElection_drawsNewTimeout() {
        var node = candidate(SingleNodeFixture.THREE);
        Set<Integer> seen = new HashSet<>();
        for (long term = 1; term <= 40; term++) {
            int ticks = 0;
            while (node.raft.currentTerm() == term) {
                node.tick(1);
                ticks++;
            }
            assertEquals(term + 1, node.raft.currentTerm());
            assertTrue(ticks >= 10 && ticks < 20, "ticks " + ticks);
            seen.add(ticks);
        }
        assertTrue(seen.size() > 5, "timeouts " + seen);
    }

    // §5.2: the next election sends requests again; thesis §9.6: with a pre-vote first.
    @Test
    void splitVote_retriesWithPreVoteFirst() {
        var node = candidate(SingleNodeFixture.THREE);
        node.clearRecorded();
        node.tick(MAX_TIMEOUT_TICKS);
        assertTrue(node.sent(RequestVote.class)
                .contains(new RequestVote(1, 3, 2, EntryId.ZERO, false, false, EntryId.ZERO)));
        var withPreVote = SingleNodeFixture.inTerm(4).on(new Event.Campaign());
        withPreVote
                .receive(new RequestVoteResponse(2, 1, 5, true, true, EntryId.ZERO))
                .tick(MAX_TIMEOUT_TICKS);
        assertEquals(RoleName.PRE_CANDIDATE, withPreVote.raft.role());
        assertEquals(5, withPreVote.raft.currentTerm());
    }

    // §5.2: a majority of the full cluster is needed, not of the responders. Each voter counts once, and learners
    // never.
    // Thesis §4.2.1 has the rule for learners.
    @Test
    void fiveVoters_electionNeedsThreeDistinctVoters() {
        var node = candidate(Membership.of(Set.of(1L, 2L, 3L, 4L, 5L), Set.of(6L)));
        for (long voter : List.of(2L, 2L, 6L)) {
            node.receive(new RequestVoteResponse(voter, 1, 1, false, true, EntryId.ZERO));
        }
        assertEquals(RoleName.CANDIDATE, node.raft.role());
        node.receive(new RequestVoteResponse(5, 1, 1, false, true, EntryId.ZERO));
        assertEquals(RoleName.LEADER, node.raft.role());
    }

    // Not in §5.2: a candidate that can no longer win abandons the election.
    @Test
    void votesDeniedByMajority_becomesFollower() {
        var node = candidate(SingleNodeFixture.THREE);
        node.receive(new RequestVoteResponse(2, 1, 1, false, false, EntryId.ZERO))
                .receive(new RequestVoteResponse(3, 1, 1, false, false, EntryId.ZERO));
        assertEquals(RoleName.FOLLOWER, node.raft.role());
        assertEquals(1, node.raft.currentTerm());
    }

    // §5.2: one vote per term, even if the voter restarts in between.
    @Test
    void votedThenRestarted_deniesAnotherOfThatTerm() {
        var group = TestGroup.tuned(SingleNodeFixture::noPreVote, 1, 2, 3);
        group.isolate(2);
        group.lose(message -> message instanceof RequestVoteResponse);
        group.elect(1);
        group.heal();
        group.isolate(1);
        group.restart(3);
        group.elect(2);
        assertEquals(1, group.node(3).disk().hardState().votedFor());
        assertEquals(1, group.raft(2).currentTerm());
        assertEquals(RoleName.CANDIDATE, group.raft(2).role());
    }

    // §5.6: with messages much faster than the election timeout a leader is kept.
    // §5.1, §5.2: the winner leads for the rest of its term, which its heartbeats maintain.
    @Test
    void messagesArriveInTime_leaderIsKept() {
        var group = TestGroup.tuned(SingleNodeFixture::noPreVote, 1, 2, 3).elect(1);
        group.clearRecorded();
        group.tickAll(1000);
        assertEquals(List.of(), group.roleChanges());
    }

    // §5.6: after a leader crash, the group is unavailable for about one election timeout.
    // §6: the rule that ignores vote requests while there is a leader does not delay this election.
    @Test
    void leaderGone_anotherLeadsAfterOneElectionTimeout() {
        LongStream.range(0, 50).forEach(seed -> {
            var group = TestGroup.of(1, 2, 3);
            group.node(2).restart(seed, true);
            group.node(3).restart(seed + 100, true);
            group.elect(1).isolate(1);
            int ticks = 0;
            while (group.raft(2).role() != RoleName.LEADER && group.raft(3).role() != RoleName.LEADER) {
                group.tick(2, 1);
                group.tick(3, 1);
                ticks++;
            }
            assertEquals(10, ticks);
        });
    }

    // §5.6: a heartbeat has to come before the election timeout.
    @Test
    void electionTimeoutNotAboveHeartbeat_isRejected() {
        assertThrows(
                IllegalArgumentException.class,
                () -> new RaftConfigBuilder(1).electionTicks(1).build());
    }

    // §5.1: a member that was down may miss whole terms.
    @Test
    void termsMissed_areSkipped() {
        var node = SingleNodeFixture.inTerm(1, 1)
                .receive(new Message.AppendEntries(3, 1, 8, id(1, 1), SingleNodeFixture.entries(2, 8), 0));
        assertEquals(id(8, 2), node.raft.lastEntry());
        assertEquals(8, node.raft.currentTerm());
    }
}
