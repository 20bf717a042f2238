package io.actd.raft;

import static io.actd.raft.SingleNodeFixture.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** §5.3 and §5.4.2 of the Raft paper, and the durability requirements of Figure 2: one test per statement. */
class ReplicationTest {
    private static UnaryOperator<RaftConfigBuilder> window(int messages, long bytes, int messageBytes) {
        return config -> config.maxInflightMessages(messages)
                .maxInflightBytes(bytes)
                .maxMessageBytes(messageBytes)
                .maxUncommittedBytes(1000);
    }

    /** A follower of member 2. */
    private static SingleNodeFixture follower(long term, long... logTerms) {
        return SingleNodeFixture.inTerm(term, logTerms);
    }

    // §5.3: the leader appends the command to its log, then sends AppendEntries to all peers in parallel.
    // §5.1 says so of all requests. Thesis §10.2.1: the leader writes to its own disk meanwhile.
    @Test
    void proposal_isReplicatedInParallelWithLocalWrite() {
        var node = SingleNodeFixture.leader();
        node.receive(node.ack(3, 1)).clearRecorded();
        node.holdDisk();
        node.propose("a", "b");
        assertEquals(List.of(id(1, 2), id(1, 3)), node.appended());
        assertEquals(2, node.sent(AppendEntries.class).size());
        assertEquals(id(1, 1), node.lastSent(AppendEntries.class).previous());
        assertEquals(2, node.lastSent(AppendEntries.class).entries().size());
    }

    // §5.3: a log entry is committed once the leader that created it has replicated it on a majority.
    // §5.4.2: this holds because the entry is of the leader's own term.
    @Test
    void entryOnMajority_isCommittedOnce() {
        var node = SingleNodeFixture.leader().propose("a", "b");
        node.receive(node.ack(2, 3)).receive(node.ack(3, 3)).receive(node.ack(2, 3));
        assertEquals(List.of(2L, 3L), node.committed());
    }

    // §5.3, thesis §10.2.1: the leader counts itself only for entries that are on its disk.
    @Test
    void localWritePending_leaderDoesNotCountItself() {
        var node = SingleNodeFixture.leader();
        node.holdDisk();
        node.propose("a").receive(node.ack(2, 2));
        assertEquals(1, node.raft.commitIndex());
        node.write();
        assertEquals(2, node.raft.commitIndex());
        assertEquals(List.of(2L), node.committed());
    }

    // Thesis §10.2.1.
    @Test
    void majorityWithoutLeader_commitsAndAppliesBeforeTheLocalWrite() {
        var node = SingleNodeFixture.leader();
        node.holdDisk();
        node.propose("a").receive(node.ack(2, 2)).receive(node.ack(3, 2));
        assertEquals(List.of(2L), node.committed());
        assertEquals(1, node.raft.persistedIndex());
        node.write();
        assertEquals(2, node.raft.persistedIndex());
    }

    // Track record D2.
    @Test
    void loneVoter_appliesOnlyOnceDurable() {
        var node = SingleNodeFixture.of(Membership.of(Set.of(1L), Set.of()), HardState.ZERO, UnaryOperator.identity());
        node.on(new Event.Campaign()).clearRecorded();
        node.holdDisk();
        assertEquals(List.of(), node.propose("a").committed());
        node.write();
        assertEquals(List.of(2L), node.committed());
    }

    // §5.3: the leader includes the highest index it knows to be committed in future AppendEntries.
    @Test
    void commitAdvances_followersAreNotified() {
        var node = SingleNodeFixture.leader().propose("a");
        node.receive(node.ack(2, 2));
        assertEquals(2, node.lastSent(AppendEntries.class).leaderCommit());
    }

    // §5.3: once a follower learns that an entry is committed, it applies it, in log order.
    // §5.4.3: it applies no entry that is not committed.
    @Test
    void followerLearnsCommit_appliesInOrder() {
        var node = follower(1);
        node.receive(node.append(EntryId.ZERO, 0, 1, 1, 1)).receive(node.heartbeat(2));
        assertEquals(List.of(1L, 2L), node.committed());
    }

    // Figure 2: commitIndex = min(leaderCommit, index of last new entry).
    @Test
    void leaderCommitBeyondLastNewEntry_commitsOnlyWhatIsKnownEqual() {
        var node = follower(3, 1, 1, 2);
        node.receive(node.append(id(1, 1), 3, 1));
        assertEquals(2, node.raft.commitIndex());
    }

    // §5.3: a follower whose log lacks the preceding entry rejects the new entries.
    // Thesis §10.2.2: so pipelined appends that arrive out of order do no harm.
    @Test
    void previousEntryMissing_rejectsWithConflictHint() {
        var node = follower(5, 1, 1, 4, 4);
        node.receive(node.append(id(3, 4), 0, 5));
        assertEquals(new AppendEntriesResponse(1, 2, 5, 4, true, id(1, 2)), node.lastSent(AppendEntriesResponse.class));
        node.receive(node.append(id(5, 9), 0, 5));
        assertEquals(new AppendEntriesResponse(1, 2, 5, 9, true, id(4, 4)), node.lastSent(AppendEntriesResponse.class));
        assertEquals(id(4, 4), node.raft.lastEntry());
    }

    // §5.3: conflicting entries in follower logs are overwritten with entries from the leader's log.
    @Test
    void conflictingEntry_isTruncatedWithAllThatFollow() {
        var node = follower(3, 1, 2, 2, 2);
        node.receive(node.append(id(1, 1), 0, 3));
        assertEquals(id(3, 2), node.raft.lastEntry());
        assertEquals(2, node.lastSent(AppendEntriesResponse.class).matchIndex());
    }

    // Figure 2: only a conflicting entry causes truncation; a delayed message must not remove later entries.
    // §5.4.3: the proof of Leader Completeness relies on this.
    @Test
    void lateAppend_truncatesNothing() {
        var node = follower(3, 1, 3, 3, 3);
        node.receive(node.append(id(1, 1), 0, 3));
        assertEquals(id(3, 4), node.raft.lastEntry());
    }

    // §5.3: the leader decrements nextIndex and retries; the hint lets it bypass all conflicting entries of a term.
    @Test
    void appendRejected_leaderProbesFromHintedTerm() {
        var node = SingleNodeFixture.of(
                        SingleNodeFixture.THREE, new HardState(6, 0, 0), UnaryOperator.identity(), 1, 1, 1, 4, 4, 5, 5)
                .elect();
        assertEquals(id(5, 7), node.lastSent(AppendEntries.class).previous());
        node.receive(node.rejects(3, 7, id(3, 6)));
        assertEquals(id(1, 3), node.lastSent(AppendEntries.class).previous());
        assertEquals(5, node.lastSent(AppendEntries.class).entries().size());
    }

    @Test
    void lateRejection_isIgnored() {
        var node = SingleNodeFixture.of(
                        SingleNodeFixture.THREE, new HardState(6, 0, 0), UnaryOperator.identity(), 1, 1, 1, 4, 4, 5, 5)
                .elect();
        node.receive(node.rejects(3, 7, id(3, 6))).clearRecorded();
        node.receive(node.rejects(3, 7, id(3, 6)));
        assertTrue(node.sent(AppendEntries.class).isEmpty());
    }

    // §5.3: a leader never overwrites or deletes entries in its own log (Leader Append-Only).
    @Test
    void leaderElected_keepsItsLog() {
        var node = SingleNodeFixture.inTerm(2, 1, 2, 2).elect();
        assertEquals(id(3, 4), node.raft.lastEntry());
        assertEquals(
                1,
                node.seen(Effect.Persist.class).stream()
                        .mapToInt(p -> p.entries().size())
                        .sum());
    }

    // §5.4.2: a leader commits only entries of its own term by counting replicas, older ones along with them.
    // §5.3: committing an entry commits all entries before it.
    @Test
    void olderTermEntryOnMajority_commitsOnlyWithCurrentTermEntry() {
        var node = SingleNodeFixture.inTerm(2, 1, 2).elect();
        node.receive(node.ack(2, 2)).receive(node.ack(3, 2));
        assertEquals(0, node.raft.commitIndex());
        node.receive(node.ack(2, 3));
        assertEquals(List.of(1L, 2L, 3L), node.committed());
    }

    // §5.4.3: a committed entry is never overwritten, and a member that has lost acknowledged entries must stop.
    @Test
    void logShorterThanAcknowledged_throwsLogRollback() {
        var node = follower(3, 1, 1);
        node.receive(node.append(id(1, 2), 2));
        node.receive(node.append(id(1, 1), 2, 1)); // ends before the commit index, so the commit index is acknowledged
        assertEquals(2, node.lastSent(AppendEntriesResponse.class).matchIndex());
        var lost = assertThrows(LogRollbackException.class, () -> node.receive(node.heartbeat(7)));
        assertTrue(String.valueOf(lost.getMessage()).endsWith("acknowledged entry 7"), lost::getMessage);
    }

    // The members that elected this leader were rolled back to copies from before entry 2.
    @Test
    void leaderReplacesCommittedEntry_throwsLogRollback() {
        var node = follower(3, 1, 1, 1);
        node.receive(node.append(id(1, 3), 3));
        var lost = assertThrows(LogRollbackException.class, () -> node.receive(node.append(id(1, 1), 1, 3)));
        assertTrue(String.valueOf(lost.getMessage()).contains("replaced entry 2"), lost::getMessage);
    }

    // Otherwise the leader, which resumes from the last durable entry, would resend these entries forever.
    @Test
    void appendOverlapsNonDurableCommit_restIsAccepted() {
        var node = follower(1);
        node.receive(node.heartbeat(0));
        node.holdDisk();
        node.receive(node.append(EntryId.ZERO, 2, 1, 1));
        assertEquals(2, node.raft.commitIndex());
        node.receive(node.append(EntryId.ZERO, 2, 1, 1, 1)).receive(node.append(id(1, 1), 2, 1, 1, 1));
        assertEquals(id(1, 4), node.raft.lastEntry());
        node.writeAll();
        assertEquals(4, node.lastSent(AppendEntriesResponse.class).matchIndex());
    }

    // §5.3: a heartbeat's commit index is never above what the peer is known to hold.
    @Test
    void heartbeat_commitIndexIsCappedAtMatchIndex() {
        var node = SingleNodeFixture.leader().tick(1);
        assertEquals(
                List.of(1L, 0L),
                node.sent(Message.Heartbeat.class).stream()
                        .map(Message.Heartbeat::commitIndex)
                        .toList());
    }

    // Figure 2, persistent state: updated on stable storage before responding.
    // §5.3: so committed entries are durable.
    @Test
    void append_isAcknowledgedOnlyOnceDurable() {
        var node = follower(1);
        node.receive(node.heartbeat(0)).clearRecorded();
        node.holdDisk();
        node.receive(node.append(EntryId.ZERO, 0, 1));
        assertTrue(node.sent(AppendEntriesResponse.class).isEmpty());
        node.write();
        assertEquals(1, node.lastSent(AppendEntriesResponse.class).matchIndex());
    }

    // Figure 2, persistent state.
    @Test
    void vote_isSentOnlyOnceDurable() {
        var node = follower(1);
        node.holdDisk();
        node.receive(SingleNodeFixture.requestVote(2, 2, EntryId.ZERO));
        assertTrue(node.sent(Message.RequestVoteResponse.class).isEmpty());
        Effect.Persist persist = node.seen(Effect.Persist.class).get(0);
        assertEquals(new HardState(2, 2, 0), persist.hardState());
        assertTrue(persist.mustSync());
        node.write();
        assertTrue(node.lastSent(Message.RequestVoteResponse.class).granted());
    }

    // Figure 2, persistent state.
    @Test
    void termNotYetDurable_sendsNoMessage() {
        var node = follower(1);
        node.holdDisk();
        node.receive(new Message.Heartbeat(2, 1, 5, 0, 0)).receive(new Message.Heartbeat(2, 1, 5, 0, 0));
        assertTrue(node.sent(Message.HeartbeatResponse.class).isEmpty());
        node.writeAll();
        assertEquals(2, node.sent(Message.HeartbeatResponse.class).size());
    }

    @Test
    void loneVoter_leadsOnlyOnceItsVoteIsDurable() {
        var lone = Membership.of(Set.of(1L), Set.of());
        var node = SingleNodeFixture.of(lone, HardState.ZERO, UnaryOperator.identity());
        node.holdDisk();
        node.on(new Event.Campaign());
        assertEquals(Effect.RoleName.CANDIDATE, node.raft.role());
        node.write();
        assertEquals(Effect.RoleName.LEADER, node.raft.role());
    }

    // A write that was overwritten while in flight does not count, even if an identical entry returns (Figure 8).
    @Test
    void overwrittenSuffixPersistedLate_doesNotCountAsDurable() {
        var node = follower(1);
        node.receive(node.heartbeat(0));
        node.holdDisk();
        node.receive(node.append(EntryId.ZERO, 0, 1)); // write A: 1/1
        node.receive(new AppendEntries(3, 1, 2, EntryId.ZERO, SingleNodeFixture.entries(1, 2), 0)); // write B: 2/1
        node.receive(new AppendEntries(
                2, 1, 3, EntryId.ZERO, SingleNodeFixture.entries(1, 1), 1)); // write C: 1/1 again, committed
        assertEquals(id(1, 1), node.raft.lastEntry());
        node.write();
        assertEquals(0, node.raft.persistedIndex());
        node.write();
        assertEquals(0, node.raft.persistedIndex());
        node.write();
        assertEquals(1, node.raft.persistedIndex());
    }

    // The commit index is a hint (Figure 2: volatile). It is saved with other writes, or alone without a sync.
    @Test
    void onlyCommitIndexChanged_isSavedOnNextTickWithoutSync() {
        var node = SingleNodeFixture.leader().propose("a");
        node.receive(node.ack(2, 2)).clearRecorded();
        node.tick(1);
        Effect.Persist persist = node.seen(Effect.Persist.class).get(0);
        assertFalse(persist.mustSync());
        assertEquals(new HardState(1, 1, 2), persist.hardState());
        node.clearRecorded();
        assertTrue(node.tick(1).seen(Effect.Persist.class).isEmpty());
    }

    // After a restart the committed entries that were not applied come first, and only once.
    @Test
    void restarted_emitsCommittedButUnappliedEntries() {
        var recovered = new RecoveredState(
                new HardState(1, 0, 3),
                SnapshotMetadata.NONE,
                SingleNodeFixture.entries(1, 1, 1, 1, 1),
                SingleNodeFixture.THREE,
                1);
        var raft = new Raft(new RaftConfigBuilder(1).build(), recovered, new Random(1));
        var commit = (Effect.Commit) raft.on(new Event.Tick()).get(0);
        assertEquals(
                List.of(2L, 3L), commit.entries().stream().map(Entry::index).toList());
        assertEquals(List.of(), raft.on(new Event.Tick()));
    }

    // Spec FM-23: after a crash the saved commit index may be lower than what was applied.
    @Test
    void restartedWithAppliedAboveSavedCommit_raisesCommitIndex() {
        var recovered = new RecoveredState(
                new HardState(1, 0, 0),
                SnapshotMetadata.NONE,
                SingleNodeFixture.entries(1, 1, 1),
                SingleNodeFixture.THREE,
                2);
        assertEquals(2, new Raft(new RaftConfigBuilder(1).build(), recovered, new Random(1)).commitIndex());
    }

    // ---- flow control

    // Figure 2: a leader that has entries from a follower's nextIndex on sends them.
    @Test
    void probing_oneMessageAtATime() {
        var node = SingleNodeFixture.leader().propose("a").propose("b");
        assertTrue(node.sent(AppendEntries.class).stream().noneMatch(m -> m.to() == 3));
        node.receive(node.ack(3, 1)).propose("c");
        assertEquals(
                List.of(2, 1),
                node.sent(AppendEntries.class).stream()
                        .filter(m -> m.to() == 3 && !m.notice())
                        .map(m -> m.entries().size())
                        .toList());
    }

    // Figure 2, thesis §10.2.2: the leader sends the next append before the last one is acknowledged.
    @Test
    void windowFull_waitsForAcknowledgement() {
        var node = SingleNodeFixture.leader(window(2, 1 << 20, 1 << 20));
        node.propose("a").propose("b").propose("c");
        assertEquals(List.of(2L, 3L), indices(node, 2));
        node.clearRecorded();
        node.receive(node.ack(2, 2));
        assertEquals(List.of(4L), indices(node, 2));
    }

    @Test
    void windowByteLimitReached_stopsSending() {
        var node = SingleNodeFixture.leader(window(100, 60, 1 << 20)); // an entry counts 33 bytes
        node.propose("a").propose("b").propose("c");
        assertEquals(List.of(2L, 3L), indices(node, 2));
    }

    @Test
    void peerRespondsOnlyToHeartbeats_getsEntriesUpToTheByteLimit() {
        var node = SingleNodeFixture.leader(window(1, 90, 1 << 20)); // an entry counts 33 bytes
        for (int i = 0; i < 5; i++) node.propose("a").receive(new Message.HeartbeatResponse(2, 1, 1, 0, 0));
        assertEquals(List.of(2L, 3L, 4L), indices(node, 2));
    }

    // Thesis §10.2.2: a message has a maximum number of bytes.
    @Test
    void largeBatch_isSplitIntoMessages() {
        var node = SingleNodeFixture.leader(window(100, 1 << 20, 70)).propose("a", "b", "c", "d", "e");
        assertEquals(
                List.of(2, 2, 1),
                node.sent(AppendEntries.class).stream()
                        .filter(m -> !m.notice())
                        .map(m -> m.entries().size())
                        .toList());
    }

    // §5.1, thesis §10.2.2: after a loss, the leader resends from the last entry on which both logs agree.
    @Test
    void fullWindowLost_heartbeatResponseTriggersResend() {
        var node = SingleNodeFixture.leader(window(1, 1, 1 << 20)).propose("a");
        node.clearRecorded();
        node.receive(new Message.HeartbeatResponse(2, 1, 1, 0, 0));
        assertEquals(List.of(), node.lastSent(AppendEntries.class).entries());
        node.receive(node.rejects(2, 2, id(1, 1)));
        assertEquals(List.of(2L), indices(node, 2));
    }

    // Thesis §10.2.2: after a loss, the leader goes back to the last entry on which both logs are known to agree.
    @Test
    void peerUnreachable_isProbedFromMatchIndex() {
        var node = SingleNodeFixture.leader().propose("a").propose("b");
        node.clearRecorded();
        node.on(new Event.PeerUnreachable(2)).propose("c");
        assertEquals(List.of(2L, 3L, 4L), indices(node, 2));
    }

    private static List<Long> indices(SingleNodeFixture node, long peer) {
        return node.sent(AppendEntries.class).stream()
                .filter(m -> m.to() == peer)
                .flatMap(m -> m.entries().stream())
                .map(Entry::index)
                .toList();
    }

    // ---- proposals

    // §5.1, thesis §6.2: only the leader handles requests and manages the log.
    @Test
    void proposalOnFollower_isForwardedOnlyIfLeaderIsKnown() {
        var node = follower(1);
        node.propose("a");
        assertEquals(
                Effect.DropReason.NO_LEADER,
                node.seen(Effect.ProposalDropped.class).get(0).reason());
        node.receive(node.heartbeat(0)).propose("b");
        var forwarded = node.sent(Message.ForwardedProposal.class);
        assertEquals(
                List.of(2L),
                forwarded.stream()
                        .map(Message::to)
                        .toList()); // only once, because each copy would be executed (track record C1)
    }

    @Test
    void forwardedProposalOverLimit_isReportedAsDropped() {
        var node = SingleNodeFixture.leader(window(100, 1 << 20, 1 << 20)).propose("x".repeat(900));
        var forwarded = List.of(TestStateMachine.payload("y".repeat(900)));
        node.receive(new Message.ForwardedProposal(3, 1, node.raft.currentTerm(), Entry.Type.NORMAL, forwarded));
        assertEquals(
                List.of(new Effect.ProposalDropped(3, Effect.DropReason.LOG_FULL, forwarded)),
                node.seen(Effect.ProposalDropped.class));
    }

    @Test
    void uncommittedLimitReached_dropsProposalsUntilCommit() {
        var node = SingleNodeFixture.leader(window(100, 1 << 20, 1 << 20)).propose("x".repeat(900));
        node.propose("y".repeat(900));
        assertEquals(
                Effect.DropReason.LOG_FULL,
                node.seen(Effect.ProposalDropped.class).get(0).reason());
        node.receive(node.ack(2, 2)).clearRecorded();
        assertEquals(1, node.propose("y".repeat(900)).appended().size());
    }

    @Test
    void probeIsSlow_itsEntriesAreSentOnce() {
        var node = SingleNodeFixture.leader().on(new Event.PeerUnreachable(2)).propose("large");
        for (int i = 0; i < 3; i++) node.receive(new Message.HeartbeatResponse(2, 1, 1, 0, 0));
        node.receive(node.ack(2, 1)); // the follower has the entry, but has not synced it
        assertEquals(
                1,
                node.sent(Message.AppendEntries.class).stream()
                        .filter(sent -> sent.to() == 2 && !sent.entries().isEmpty())
                        .count());
    }
}
