package io.actd.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Member 1 learns that the process of its leader, member 2, is gone, or hears nothing from it. */
class LeaderDownTest {
    private static final Event DOWN = new Event.PeerDown(2, false);

    private static SingleNodeFixture follower(Long... voters) {
        var node = SingleNodeFixture.of(
                Membership.of(Set.of(voters), Set.of()), new HardState(1, 0, 0), config -> config, 1, 1);
        return node.receive(node.heartbeat(1));
    }

    @Test
    void firstInOrder_campaignsAtOnce() {
        assertEquals(
                Effect.RoleName.PRE_CANDIDATE,
                follower(1L, 2L, -3L).on(DOWN).raft.role());
    }

    @Test
    void laterInOrder_waitsForItsTurn() {
        var node = follower(1L, 2L, 3L, 4L, 5L).on(DOWN);
        assertEquals(Effect.RoleName.FOLLOWER, node.tick(5).raft.role());
        assertEquals(Effect.RoleName.PRE_CANDIDATE, node.tick(1).raft.role());
    }

    @Test
    void firstInOrderIsSlow_campaignsAfterTheOthers() {
        var node = follower(1L, 2L, -3L).on(new Event.PeerDown(2, true));
        assertEquals(Effect.RoleName.FOLLOWER, node.tick(3).raft.role());
        assertEquals(Effect.RoleName.PRE_CANDIDATE, node.tick(1).raft.role());
    }

    @Test
    void preVoteArrivedFirst_isGrantedThen() {
        var node = follower(1L, 2L, 3L).receive(SingleNodeFixture.preVote(3, 2, new EntryId(1, 2)));
        assertEquals(List.of(), node.sent(Message.RequestVoteResponse.class));
        assertTrue(node.on(DOWN).lastSent(Message.RequestVoteResponse.class).granted());
    }

    @Test
    void firstInOrderHasAShorterLog_campaignsInstead() {
        var node = follower(1L, 2L, 3L).on(DOWN).receive(SingleNodeFixture.preVote(3, 2, new EntryId(1, 1)));
        assertEquals(Effect.RoleName.PRE_CANDIDATE, node.raft.role());
    }

    @Test
    void leaderIsHeardAgain_getsTheWholeTimeout() {
        var node = follower(1L, 2L, 3L).on(DOWN);
        assertEquals(2, node.receive(node.heartbeat(1)).tick(9).raft.leader());
    }

    @Test
    void anotherFollowerIsDownOrPreVoteIsOff_keepsItsLeader() {
        assertEquals(
                2, follower(1L, 2L, 3L).on(new Event.PeerDown(3, false)).raft.leader());
        var node =
                SingleNodeFixture.of(SingleNodeFixture.THREE, new HardState(1, 0, 0), SingleNodeFixture::noPreVote, 1);
        assertEquals(2, node.receive(node.heartbeat(1)).on(DOWN).raft.leader());
    }

    // Unlike in §5.2, the first timeout is not random: with pre-vote, followers campaign in the order of their IDs.
    @Test
    void leaderIsSilent_campaignsInItsTurnAfterTheElectionTimeout() {
        var node = follower(1L, 2L, 3L, 4L, 5L);
        assertEquals(Effect.RoleName.FOLLOWER, node.tick(15).raft.role());
        assertEquals(Effect.RoleName.PRE_CANDIDATE, node.tick(1).raft.role());
    }

    @Test
    void preVoteArrivesBeforeOwnTimeout_isGrantedOnceAtThatTimeout() {
        var node = follower(1L, 2L, 3L).tick(8).receive(SingleNodeFixture.preVote(3, 2, new EntryId(1, 2)));
        assertEquals(List.of(), node.tick(1).sent(Message.RequestVoteResponse.class));
        assertTrue(node.tick(1).lastSent(Message.RequestVoteResponse.class).granted());
        assertEquals(1, node.tick(1).sent(Message.RequestVoteResponse.class).size());
    }

    @Test
    void leaderIsSilentAndFirstInOrderHasAShorterLog_secondLeadsWithoutDelay() {
        var group = TestGroup.of(1, 2, 3).elect(2);
        group.cut(2, 3);
        group.propose(2, "x").isolate(2);
        group.tickAll(10);
        assertEquals(Effect.RoleName.LEADER, group.raft(1).role());
    }

    @Test
    void leaderAndFirstInOrderAreSilent_secondLeadsTwoTicksLater() {
        var group = TestGroup.of(1, 2, 3, 4, 5).elect(2);
        group.isolate(2);
        group.isolate(5);
        group.tickAll(12);
        assertEquals(Effect.RoleName.LEADER, group.raft(4).role());
    }
}
