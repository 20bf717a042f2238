package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Message.Heartbeat;
import io.actd.raft.Message.HeartbeatResponse;
import io.actd.raft.invariant.Invariant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** §7 and §8 of the Raft paper, and thesis §6.4: one test per statement. */
class SnapshotAndReadTest {
    private static final long ALL = Long.MAX_VALUE;

    private static final SnapshotMetadata SNAPSHOT =
            new SnapshotMetadata(5, 2, Memberships.withLearner(SingleNodeFixture.THREE, 4));

    private static SingleNodeFixture leaderWithCompactedLog() {
        var node = SingleNodeFixture.leader().purge().propose("a", "b");
        node.receive(node.ack(2, 3));
        node.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 0, ALL))
                .clearRecorded();
        return node;
    }

    private static Message.InstallSnapshot install(SingleNodeFixture node, SnapshotMetadata snapshot) {
        return new Message.InstallSnapshot(2, 1, node.raft.currentTerm(), snapshot);
    }

    // §7: the leader sends a snapshot when it has already discarded the next entry a follower needs.
    @Test
    void peerNeedsDiscardedEntries_isSentOneSnapshot() {
        var node = leaderWithCompactedLog();
        node.receive(node.rejects(3, 0, EntryId.ZERO)); // rejects the first probe
        assertEquals(List.of(new Effect.SendSnapshot(3)), node.seen(Effect.SendSnapshot.class));
        node.receive(new HeartbeatResponse(3, 1, 1, 0, 0)).propose("c").tick(1);
        assertEquals(1, node.seen(Effect.SendSnapshot.class).size());
        assertTrue(node.sent(AppendEntries.class).stream().noneMatch(m -> m.to() == 3));
    }

    // §7: afterwards the follower continues with the entries after the snapshot.
    @Test
    void snapshotDelivered_installIsResentUntilAckThenLogFollows() {
        var node = leaderWithCompactedLog();
        node.receive(node.rejects(3, 0, EntryId.ZERO)).propose("c");
        var snapshot = new SnapshotMetadata(3, 1, SingleNodeFixture.THREE);
        node.on(new Event.SnapshotSent(3, snapshot, true)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(2, node.sent(Message.InstallSnapshot.class).size());
        node.receive(node.ack(3, 3));
        assertEquals(id(1, 3), node.lastSent(AppendEntries.class).previous());
        assertEquals(1, node.lastSent(AppendEntries.class).entries().size());
    }

    // Not in the paper: a leadership transfer blocks appends, and a peer that is receiving a snapshot cannot take over
    // soon.
    @Test
    void transfereeReceivingSnapshot_transferFailsImmediately() {
        var node = leaderWithCompactedLog();
        node.receive(node.rejects(3, 0, EntryId.ZERO)).on(new Event.TransferLeadership(3));
        assertEquals(List.of(new Effect.TransferEnded(3, false)), node.seen(Effect.TransferEnded.class));
        node.propose("c");
        assertEquals(List.of(), node.seen(Effect.ProposalDropped.class));
    }

    @Test
    void snapshotSendFailed_isRetriedWhenPeerResponds() {
        var node = leaderWithCompactedLog();
        node.receive(node.rejects(3, 0, EntryId.ZERO));
        node.on(new Event.SnapshotSent(3, new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), false));
        assertEquals(1, node.seen(Effect.SendSnapshot.class).size());
        node.receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(2, node.seen(Effect.SendSnapshot.class).size());
    }

    @Test
    void compaction_keepsCatchUpEntries() {
        var node = SingleNodeFixture.leader().purge().propose("a", "b");
        node.receive(node.ack(2, 3));
        node.on(new Event.Compact(new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), 2, ALL))
                .clearRecorded();
        node.receive(node.rejects(3, 0, EntryId.ZERO));
        assertEquals(List.of(new Effect.SendSnapshot(3)), node.seen(Effect.SendSnapshot.class));
        node.on(new Event.SnapshotSent(3, new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), true));
        node.receive(node.ack(3, 1)); // the peer has entry 1 after all, so the two retained entries suffice
        assertEquals(2, node.lastSent(AppendEntries.class).entries().size());
    }

    // §7: each member compacts its log independently.
    // It keeps the index and term of the last discarded entry, for the check of the next append.
    @Test
    void followerCompactsLog_acceptsLaterEntries() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.append(EntryId.ZERO, 2, 1, 1, 1));
        node.on(new Event.Compact(new SnapshotMetadata(2, 1, SingleNodeFixture.THREE), 0, ALL))
                .receive(node.append(id(1, 2), 4, 1, 1));
        assertEquals(List.of(1L, 2L, 3L, 4L), node.committed());
    }

    // §7: only committed entries (in actd: applied entries) are ever discarded.
    @Test
    void compactingUnappliedEntries_violatesInvariant() {
        var node = SingleNodeFixture.leader().propose("a");
        assertThrows(
                Invariant.ViolationError.class,
                () -> node.on(new Event.Compact(new SnapshotMetadata(2, 1, SingleNodeFixture.THREE), 0, ALL)));
    }

    // §7: entries that a peer needs are retained, up to a byte limit.
    @Test
    void compaction_retainsEntriesForActivePeer() {
        var node = SingleNodeFixture.leader().purge();
        node.receive(node.ack(3, 1)).propose("a", "b", "c");
        node.receive(node.ack(2, 4));
        node.on(new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 0, 1000))
                .clearRecorded();
        node.on(new Event.PeerUnreachable(3)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(List.of(), node.seen(Effect.SendSnapshot.class));
        assertEquals(3, node.lastSent(AppendEntries.class).entries().size());
        node.on(new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 0, 2))
                .clearRecorded(); // over the limit
        node.on(new Event.PeerUnreachable(3)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(List.of(new Effect.SendSnapshot(3)), node.seen(Effect.SendSnapshot.class));
    }

    @Test
    void compaction_doesNotWaitForASilentPeer() {
        var node = SingleNodeFixture.leader().purge().propose("a", "b", "c");
        for (int tick = 0; tick < 30; tick++) node.tick(1).receive(new HeartbeatResponse(2, 1, 1, 0, 0));
        node.receive(node.ack(2, 4));
        node.on(new Event.Compact(new SnapshotMetadata(4, 1, SingleNodeFixture.THREE), 0, 1000))
                .clearRecorded();
        node.receive(node.rejects(3, 0, EntryId.ZERO)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertEquals(List.of(new Effect.SendSnapshot(3)), node.seen(Effect.SendSnapshot.class));
    }

    // Otherwise the peer would need another snapshot as soon as this one is installed, and so on.
    @Test
    void snapshotInFlight_laterEntriesAreRetained() {
        var node = leaderWithCompactedLog();
        node.receive(node.rejects(3, 0, EntryId.ZERO)).propose("c", "d");
        node.receive(node.ack(2, 5));
        node.on(new Event.Compact(new SnapshotMetadata(5, 1, SingleNodeFixture.THREE), 0, 1000));
        node.on(new Event.SnapshotSent(3, new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), true));
        node.receive(node.ack(3, 3));
        assertEquals(2, node.lastSent(AppendEntries.class).entries().size());
    }

    // etcd#5317: a large store takes longer to load than any fixed timeout.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void snapshotNotAcknowledgedForLong_isSentAgainUnlessThePeerIsInstallingIt(boolean installing) {
        var node = leaderWithCompactedLog();
        node.receive(node.rejects(3, 0, EntryId.ZERO));
        node.on(new Event.SnapshotSent(3, new SnapshotMetadata(3, 1, SingleNodeFixture.THREE), true));
        for (int tick = 0; tick < 150; tick++) {
            node.tick(1).receive(new HeartbeatResponse(2, 1, 1, 0, 0)).receive(new HeartbeatResponse(3, 1, 1, 0, 0));
            if (installing) node.receive(node.ack(3, 0));
        }
        assertEquals(installing ? 1 : 2, node.seen(Effect.SendSnapshot.class).size());
    }

    // §7: the follower replaces its state with the snapshot and discards its log, which lacks the snapshot's last
    // entry.
    // It adopts the snapshot's membership. §5.5: a request that arrives twice has no effect the second time.
    @Test
    void snapshotNewerThanLog_isInstalledThenAcknowledged() {
        var node = SingleNodeFixture.inTerm(3, 1, 1);
        node.receive(install(node, SNAPSHOT)).receive(install(node, SNAPSHOT));
        assertEquals(List.of(new Effect.InstallSnapshot(SNAPSHOT, 2)), node.seen(Effect.InstallSnapshot.class));
        assertEquals(
                List.of(0L),
                node.sent(AppendEntriesResponse.class).stream()
                        .map(AppendEntriesResponse::matchIndex)
                        .toList());
        node.on(new Event.SnapshotInstalled(SNAPSHOT));
        assertEquals(id(2, 5), node.raft.lastEntry());
        assertEquals(5, node.raft.commitIndex());
        assertEquals(SNAPSHOT.membership(), node.raft.membership());
        assertEquals(5, node.lastSent(AppendEntriesResponse.class).matchIndex());
        node.receive(node.append(id(2, 5), 6, 3));
        assertEquals(List.of(6L), node.committed());
    }

    // §7: entries after the snapshot are retained if the log has the snapshot's last entry.
    @Test
    void snapshotCoversLogPrefix_keepsLaterEntries() {
        var node = SingleNodeFixture.inTerm(3, 1, 2, 2, 2, 2, 2);
        node.receive(install(node, SNAPSHOT));
        assertTrue(node.seen(Effect.InstallSnapshot.class).isEmpty());
        assertEquals(id(2, 6), node.raft.lastEntry());
        assertEquals(List.of(1L, 2L, 3L, 4L, 5L), node.committed());
        assertEquals(5, node.lastSent(AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void snapshotOlderThanCommit_isIgnored() {
        var node = SingleNodeFixture.of(
                SingleNodeFixture.THREE, new HardState(3, 0, 6), UnaryOperator.identity(), 1, 2, 2, 2, 2, 2);
        node.receive(install(node, SNAPSHOT));
        assertTrue(node.seen(Effect.InstallSnapshot.class).isEmpty());
        assertEquals(6, node.lastSent(AppendEntriesResponse.class).matchIndex());
    }

    @Test
    void whileInstalling_neitherAppliesNorCampaigns() {
        var node = SingleNodeFixture.inTerm(3, 1, 1);
        node.receive(install(node, SNAPSHOT)).receive(node.heartbeat(2)).tick(30);
        assertEquals(List.of(), node.committed());
        assertEquals(Effect.RoleName.FOLLOWER, node.raft.role());
        node.on(new Event.SnapshotAbandoned(SNAPSHOT));
        assertEquals(List.of(1L, 2L), node.committed());
    }

    @Test
    void snapshotLostInARestart_repeatedRequestsDoNotKeepTheLeaderWaiting() {
        var node = SingleNodeFixture.inTerm(3, 1, 1);
        node.receive(install(node, SNAPSHOT)).on(new Event.SnapshotAbandoned(SNAPSHOT));
        node.receive(install(node, SNAPSHOT)).receive(install(node, SNAPSHOT));
        assertEquals(List.of(), node.sent(AppendEntriesResponse.class));
    }

    // ---- reads

    // Thesis §6.4: the leader records its commit index, confirms its leadership with a majority, then serves the read.
    @Test
    void read_isServedAfterMajorityConfirms() {
        var node = SingleNodeFixture.leader().on(new Event.ReadIndex(7));
        assertTrue(node.seen(Effect.ReadReady.class).isEmpty());
        node.receive(
                new HeartbeatResponse(3, 1, 1, node.lastSent(Heartbeat.class).readRound(), 0));
        assertEquals(List.of(new Effect.ReadReady(7, 1)), node.seen(Effect.ReadReady.class));
    }

    // Thesis §6.4: only heartbeats sent after the read arrived confirm it.
    @Test
    void responseToOlderHeartbeat_confirmsNothing() {
        var node = SingleNodeFixture.leader()
                .tick(1)
                .on(new Event.ReadIndex(7))
                .receive(new HeartbeatResponse(3, 1, 1, 0, 0));
        assertTrue(node.seen(Effect.ReadReady.class).isEmpty());
    }

    // Thesis §6.4: reads that arrive together share one round.
    @Test
    void readsDuringARound_shareTheNext() {
        var node = SingleNodeFixture.leader().on(new Event.ReadIndex(1));
        node.on(new Event.ReadIndex(2)).on(new Event.ReadIndex(3)).propose("a");
        node.receive(node.ack(2, 2)); // committed after round one began
        node.receive(new HeartbeatResponse(2, 1, 1, 1, 0));
        assertEquals(List.of(new Effect.ReadReady(1, 1)), node.seen(Effect.ReadReady.class));
        assertEquals(2, node.lastSent(Heartbeat.class).readRound());
        node.receive(new HeartbeatResponse(2, 1, 1, 2, 0));
        assertEquals(
                List.of(new Effect.ReadReady(1, 1), new Effect.ReadReady(2, 2), new Effect.ReadReady(3, 2)),
                node.seen(Effect.ReadReady.class));
    }

    @Test
    void roundLost_nextHeartbeatRepeatsIt() {
        var node = SingleNodeFixture.leader().on(new Event.ReadIndex(1)).tick(1);
        assertEquals(1, node.lastSent(Heartbeat.class).readRound());
    }

    // §8: a leader must know the latest committed entries; it does once an entry of its own term is committed.
    // Thesis §6.4: until then, reads wait.
    @Test
    void readBeforeFirstCommitInTerm_waits() {
        var node = SingleNodeFixture.inTerm(0).elect().on(new Event.ReadIndex(7));
        assertTrue(node.sent(Heartbeat.class).isEmpty());
        node.receive(node.ack(2, 1)).receive(new HeartbeatResponse(2, 1, 1, 1, 0));
        assertEquals(List.of(new Effect.ReadReady(7, 1)), node.seen(Effect.ReadReady.class));
    }

    // Thesis §6.4, without the round: in a group of three, the leader and the requester are already a majority.
    @Test
    void followerReadInGroupOfThree_isServedImmediately() {
        var node = SingleNodeFixture.leader().receive(new Message.ReadIndexRequest(3, 1, 1, 99));
        assertTrue(node.sent(Heartbeat.class).isEmpty());
        assertEquals(
                List.of(new Message.ReadIndexResponse(1, 3, 1, 99, 1)), node.sent(Message.ReadIndexResponse.class));
    }

    // A request from an earlier term confirms nothing in this one.
    @Test
    void readRequestFromEarlierTerm_isIgnored() {
        var node = SingleNodeFixture.inTerm(2).elect();
        node.receive(node.ack(2, 1)).receive(new Message.ReadIndexRequest(3, 1, 2, 99));
        assertTrue(node.sent(Message.ReadIndexResponse.class).isEmpty());
        node.receive(new Message.ReadIndexRequest(3, 1, 3, 100));
        assertEquals(1, node.sent(Message.ReadIndexResponse.class).size());
    }

    @Test
    void followerReadBeforeFirstCommitInTerm_waits() {
        var node = SingleNodeFixture.inTerm(0).elect().receive(new Message.ReadIndexRequest(3, 1, 1, 99));
        assertTrue(node.sent(Message.ReadIndexResponse.class).isEmpty());
        node.receive(node.ack(2, 1)).receive(new HeartbeatResponse(2, 1, 1, 1, 0));
        assertEquals(
                List.of(new Message.ReadIndexResponse(1, 3, 1, 99, 1)), node.sent(Message.ReadIndexResponse.class));
    }

    @Test
    void learnerRead_isServedAfterMajorityConfirms() {
        var node = SingleNodeFixture.leader().change("learner 4");
        node.receive(node.ack(2, 2))
                .on(new Event.MembershipApplied(2, Memberships.withLearner(SingleNodeFixture.THREE, 4)));
        node.receive(new Message.ReadIndexRequest(4, 1, 1, 99));
        assertTrue(node.sent(Message.ReadIndexResponse.class).isEmpty());
        node.receive(new HeartbeatResponse(2, 1, 1, 1, 0));
        assertEquals(
                List.of(new Message.ReadIndexResponse(1, 4, 1, 99, 2)), node.sent(Message.ReadIndexResponse.class));
    }

    @Test
    void followerReadInGroupOfFour_isServedAfterMajorityConfirms() {
        var node = SingleNodeFixture.leader().change("voter 4");
        node.receive(node.ack(2, 2))
                .on(new Event.MembershipApplied(2, Memberships.withVoter(SingleNodeFixture.THREE, 4)));
        node.receive(new Message.ReadIndexRequest(4, 1, 1, 99)).receive(new HeartbeatResponse(2, 1, 1, 1, 0));
        assertTrue(node.sent(Message.ReadIndexResponse.class).isEmpty());
        node.receive(new HeartbeatResponse(3, 1, 1, 1, 0));
        assertEquals(
                List.of(new Message.ReadIndexResponse(1, 4, 1, 99, 2)), node.sent(Message.ReadIndexResponse.class));
    }

    @Test
    void loneVoter_servesReadImmediately() {
        var lone = Membership.of(Set.of(1L), Set.of());
        var node = SingleNodeFixture.of(lone, HardState.ZERO, UnaryOperator.identity())
                .on(new Event.Campaign());
        assertEquals(
                List.of(new Effect.ReadReady(7, 1)),
                node.on(new Event.ReadIndex(7)).seen(Effect.ReadReady.class));
    }

    @Test
    void learnerConfirms_doesNotCount() {
        var node = SingleNodeFixture.leader().change("learner 4");
        node.receive(node.ack(2, 2))
                .on(new Event.MembershipApplied(2, Memberships.withLearner(SingleNodeFixture.THREE, 4)));
        node.on(new Event.ReadIndex(7)).receive(new HeartbeatResponse(4, 1, 1, 1, 0));
        assertTrue(node.seen(Effect.ReadReady.class).isEmpty());
    }

    @Test
    void leaderDeposed_itsReadsAreDropped() {
        var node = SingleNodeFixture.leader().on(new Event.ReadIndex(1)).on(new Event.ReadIndex(2));
        node.receive(new Message.Heartbeat(3, 1, 2, 0, 0));
        assertEquals(
                List.of(new Effect.ReadDropped(1), new Effect.ReadDropped(2)), node.seen(Effect.ReadDropped.class));
    }

    // Thesis §6.4: followers can serve reads by asking the leader for a read index.
    @Test
    void followerRead_requestsReadIndexFromLeader() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0)).on(new Event.ReadIndex(7));
        long number = node.lastSent(Message.ReadIndexRequest.class).readId();
        node.receive(new Message.ReadIndexResponse(2, 1, 1, number, 42));
        node.receive(new Message.ReadIndexResponse(2, 1, 1, number, 42)); // duplicate
        assertEquals(List.of(new Effect.ReadReady(7, 42)), node.seen(Effect.ReadReady.class));
    }

    @Test
    void followerRead_isDroppedOnNoLeaderOrLeaderChange() {
        assertEquals(
                1,
                SingleNodeFixture.inTerm(1)
                        .on(new Event.ReadIndex(7))
                        .seen(Effect.ReadDropped.class)
                        .size());
        var changed = SingleNodeFixture.inTerm(1);
        changed.receive(changed.heartbeat(0)).on(new Event.ReadIndex(7)).receive(new Message.Heartbeat(3, 1, 2, 0, 0));
        assertEquals(1, changed.seen(Effect.ReadDropped.class).size());
    }

    @Test
    void responseTakesManyElectionTimeouts_requestIsRepeatedAndAllEarlierReadsComplete() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0)).on(new Event.ReadIndex(7)).on(new Event.ReadIndex(8));
        var request = node.lastSent(Message.ReadIndexRequest.class);
        for (int i = 0; i < 30; i++) node.tick(1).receive(node.heartbeat(0));
        assertEquals(4, Collections.frequency(node.sent(Message.ReadIndexRequest.class), request));

        node.on(new Event.ReadIndex(9)).receive(new Message.ReadIndexResponse(2, 1, 1, request.readId(), 42));
        assertEquals(
                List.of(new Effect.ReadReady(7, 42), new Effect.ReadReady(8, 42)), node.seen(Effect.ReadReady.class));
    }

    @Test
    void leaderNeverResponds_oldestReadsAreDropped() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0));
        for (int id = 0; id <= ForwardedReads.MAX_PENDING; id++) node.on(new Event.ReadIndex(id));
        assertEquals(List.of(new Effect.ReadDropped(0)), node.seen(Effect.ReadDropped.class));
    }

    // Read ids restart with each process. A response for the previous process must not complete a new read.
    @Test
    void readResponseForEarlierProcess_isIgnored() {
        var node = SingleNodeFixture.inTerm(1);
        node.receive(node.heartbeat(0))
                .on(new Event.ReadIndex(1))
                .receive(new Message.ReadIndexResponse(2, 1, 1, 1, 42));
        assertTrue(node.seen(Effect.ReadReady.class).isEmpty());
    }
}
