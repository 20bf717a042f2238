package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Message.Heartbeat;
import io.actd.raft.Message.HeartbeatResponse;
import io.actd.raft.Message.InstallSnapshot;
import io.actd.raft.Message.ReadIndexRequest;
import io.actd.raft.Message.ReadIndexResponse;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** §5.1 of the Raft paper for every role and message: later terms, stale terms, and the leader of the current term. */
class TermTest {
    private static final SnapshotMetadata SNAPSHOT = new SnapshotMetadata(9, 3, SingleNodeFixture.THREE);

    /** A member in term 5, with entries of terms 1 and 2. */
    private static SingleNodeFixture in(RoleName role) {
        var node =
                switch (role) {
                    case FOLLOWER -> SingleNodeFixture.inTerm(5, 1, 2);
                    case PRE_CANDIDATE -> SingleNodeFixture.inTerm(5, 1, 2).on(new Event.Campaign());
                    case CANDIDATE ->
                        SingleNodeFixture.of(
                                        SingleNodeFixture.THREE,
                                        new HardState(4, 0, 0),
                                        SingleNodeFixture::noPreVote,
                                        1,
                                        2)
                                .on(new Event.Campaign());
                    case LEADER -> SingleNodeFixture.inTerm(4, 1, 2).elect();
                };
        assertEquals(role, node.raft.role());
        assertEquals(5, node.raft.currentTerm());
        node.clearRecorded();
        return node;
    }

    private static List<Message> leaderMessages(long term) {
        return List.of(
                new AppendEntries(2, 1, term, id(2, 2), List.of(), 0),
                new Heartbeat(2, 1, term, 0, 0),
                new InstallSnapshot(2, 1, term, SNAPSHOT));
    }

    private static List<Message> otherMessages(long term) {
        return List.of(
                new RequestVote(2, 1, term, id(3, 9), false, true, EntryId.ZERO),
                new RequestVoteResponse(2, 1, term, false, false, EntryId.ZERO),
                new RequestVoteResponse(2, 1, term, true, false, EntryId.ZERO),
                new AppendEntriesResponse(2, 1, term, 0, true, EntryId.ZERO),
                new HeartbeatResponse(2, 1, term, 0, 0),
                new Message.ForwardedProposal(2, 1, term, Entry.Type.NORMAL, List.of(TestStateMachine.payload("a"))),
                new ReadIndexRequest(2, 1, term, 7),
                new ReadIndexResponse(2, 1, term, 7, 1));
    }

    // §5.1: any message with a later term updates the receiver's term; candidates and leaders become followers
    // immediately.
    // §5.2: so a candidate follows a leader of a later term.
    @ParameterizedTest
    @EnumSource
    void laterTermInAnyMessage_makesAFollowerOfThatTerm(RoleName role) {
        for (Message message : leaderMessages(7)) {
            var node = in(role).receive(message);
            assertEquals(List.of(RoleName.FOLLOWER, 7L, 2L), roleTermAndLeader(node), message.toString());
        }
        for (Message message : otherMessages(7)) {
            var node = in(role).receive(message);
            assertEquals(List.of(RoleName.FOLLOWER, 7L, 0L), roleTermAndLeader(node), message.toString());
        }
    }

    private static List<Object> roleTermAndLeader(SingleNodeFixture node) {
        return List.of(node.raft.role(), node.raft.currentTerm(), node.raft.leader());
    }

    // §5.1: a request from an earlier term is rejected with the current term; §5.2: a candidate remains a candidate.
    // §7: this includes a snapshot. §5.4.3: a member that has voted accepts no entries from an earlier leader.
    @ParameterizedTest
    @EnumSource
    void staleLeaderRequest_isRejectedAndChangesNothing(RoleName role) {
        for (Message message : leaderMessages(4)) {
            var node = assertUnchanged(role, message);
            assertEquals(
                    List.of(new AppendEntriesResponse(1, 2, 5, 0, true, EntryId.ZERO)),
                    node.sent(Message.class),
                    message.toString());
        }
    }

    // §5.1.
    @ParameterizedTest
    @EnumSource
    void staleVoteRequest_isDeniedAndChangesNothing(RoleName role) {
        for (boolean preVote : List.of(true, false)) {
            var node = assertUnchanged(role, new RequestVote(2, 1, 4, id(3, 9), preVote, !preVote, EntryId.ZERO));
            assertEquals(
                    List.of(new RequestVoteResponse(1, 2, 5, preVote, false, EntryId.ZERO)), node.sent(Message.class));
        }
    }

    // §5.1: terms show which messages are obsolete. A vote of an earlier term does not count in this one (§5.2).
    @ParameterizedTest
    @EnumSource
    void anythingElseStale_isIgnored(RoleName role) {
        var votes = List.of(
                new RequestVoteResponse(2, 1, 4, false, true, EntryId.ZERO),
                new RequestVoteResponse(2, 1, 4, true, true, EntryId.ZERO));
        for (Message vote : votes) {
            assertTrue(assertUnchanged(role, vote).seen(Effect.class).isEmpty(), vote.toString());
        }
        assertTrue(assertUnchanged(role, new Message.TimeoutNow(2, 1, 4))
                .seen(Effect.class)
                .isEmpty());
        for (Message message : otherMessages(4).subList(1, 8)) {
            assertTrue(assertUnchanged(role, message).seen(Effect.class).isEmpty(), message.toString());
        }
    }

    private static SingleNodeFixture assertUnchanged(RoleName role, Message message) {
        var node = in(role);
        var before = roleTermAndLeader(node);
        var last = node.raft.lastEntry();
        node.receive(message);
        assertEquals(before, roleTermAndLeader(node), message.toString());
        assertEquals(last, node.raft.lastEntry());
        assertTrue(node.seen(Effect.Persist.class).isEmpty(), message.toString());
        return node;
    }

    // §5.2: a candidate follows any leader whose term is at least its own. Thesis §9.6: so does a pre-candidate, which
    // keeps its term.
    @ParameterizedTest
    @EnumSource(names = {"PRE_CANDIDATE", "CANDIDATE"})
    void leaderOfCurrentTerm_isFollowed(RoleName role) {
        for (Message message : leaderMessages(5)) {
            var node = in(role).receive(message);
            assertEquals(List.of(RoleName.FOLLOWER, 5L, 2L), roleTermAndLeader(node), message.toString());
        }
    }

    // §5.1: followers issue no requests on their own.
    @Test
    void follower_sendsOnlyResponses() {
        var node = SingleNodeFixture.inTerm(1).tick(9);
        node.receive(node.heartbeat(0)).tick(9);
        assertEquals(List.of(new HeartbeatResponse(1, 2, 1, 0, 0)), node.sent(Message.class));
    }

    // Thesis §6.2: a member forgets the leader when an election begins or the term changes.
    @Test
    void newTermOrElection_clearsKnownLeader() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0)).receive(new RequestVote(3, 1, 2, EntryId.ZERO, false, true, EntryId.ZERO));
        assertEquals(0, node.raft.leader());
        node.receive(node.heartbeat(0));
        assertEquals(2, node.raft.leader());
        assertEquals(0, node.tick(19).raft.leader());
    }
}
