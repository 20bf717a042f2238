package io.actd.raft;

import java.util.List;

/** An input to the Raft core. */
public sealed interface Event {
    /** One unit of logical time has passed. Heartbeat intervals and election timeouts are measured in ticks. */
    record Tick() implements Event {}

    /** A message from a peer has arrived. */
    record Receive(Message message) implements Event {}

    /**
     * Proposes commands for the log. Results in an {@link Effect.Persist}, an {@link Effect.Send} of a
     * {@link Message.ForwardedProposal}, or {@link Effect.ProposalDropped}. During a leadership transfer the result is
     * deferred: it follows if the transfer fails, and never if it succeeds.
     *
     * @param type a conf change must be proposed alone, and is accepted only while no other is unapplied (thesis §4.1)
     */
    record Propose(Entry.Type type, List<Payload> payloads) implements Event {
        public Propose {
            if (payloads.isEmpty() || (type == Entry.Type.CONF_CHANGE && payloads.size() > 1)) {
                throw new IllegalArgumentException(
                        "expected one conf change or at least one command, got " + payloads.size());
            }
        }
    }

    /**
     * Requests a linearizable read. Results in {@link Effect.ReadReady} or {@link Effect.ReadDropped} with the same id.
     *
     * @param readId unique for the lifetime of this member's process
     */
    record ReadIndex(long readId) implements Event {}

    /**
     * The oldest outstanding {@link Effect.Persist} is durable. Each effect gets its own event, in order, even if
     * several shared one sync.
     *
     * @param last the {@code last} of that effect
     */
    record Persisted(EntryId last) implements Event {}

    /** The state machine has applied all entries up to {@code index}. */
    record Applied(long index) implements Event {}

    /**
     * A conf change entry was applied, resulting in this membership. The caller must report every committed conf
     * change, even one that had no effect, because no further change is accepted until then.
     */
    record MembershipApplied(long index, Membership membership) implements Event {}

    /**
     * The store is durable up to {@code snapshot}, so older entries may be dropped from memory. The last
     * {@code keepEntries} of them are retained, up to 256 KiB. A leader also retains the entries needed by peers that
     * are active or receiving a snapshot. In total, at most the newest {@code keepBytes} of them are retained.
     */
    record Compact(SnapshotMetadata snapshot, long keepEntries, long keepBytes) implements Event {}

    /**
     * The response to {@link Effect.ReadLog}: committed entries that directly follow {@code previous}. Empty if the WAL
     * starts later or cannot be read.
     */
    record LogRead(long peer, EntryId previous, List<Entry> entries) implements Event {}

    /**
     * Campaign immediately, without waiting for the election timeout (a single voter at startup, tests). Ignored by
     * leaders and learners, and while a committed conf change is unapplied, so at startup it must follow such changes.
     */
    record Campaign() implements Event {}

    /** Transfer leadership to this voter (thesis §3.10); 0 aborts a transfer in progress. */
    record TransferLeadership(long to) implements Event {}

    /**
     * Names the voters that a leader prefers, best first, if it has to hand over by itself: when it loses its store,
     * its quorum or its vote.
     */
    record SuccessorsRanked(List<Long> voters) implements Event {}

    /** The transport lost messages or the connection to this peer. The leader goes back to probing it. */
    record PeerUnreachable(long peer) implements Event {}

    /**
     * The process of this peer has closed all connections, and accepts no new one. If it was the leader, its followers
     * elect another at once. A wrong report costs nothing unless a majority has it, so the event is ignored without
     * pre-votes.
     *
     * @param campaignsLast whether this member would be a poor leader, so that the other voters should try first
     */
    record PeerDown(long peer, boolean campaignsLast) implements Event {}

    /**
     * A snapshot transfer to this peer has finished. If it was delivered, the leader now tells the peer to install it.
     */
    record SnapshotSent(long peer, SnapshotMetadata snapshot, boolean delivered) implements Event {}

    /**
     * The state machine is corrupt, and applies nothing after {@code appliedIndex}. This member keeps its log and its
     * vote, asks the leader for a snapshot, and leads only until it can hand over. The event is ignored if a later
     * snapshot has been installed since.
     */
    record StoreLost(long appliedIndex) implements Event {}

    /** Undoes {@link StoreLost}: the state machine continues with the entries that it has been given. */
    record StoreRecovered() implements Event {}

    /** The snapshot received from the leader is installed and durable. The log continues after its index. */
    record SnapshotInstalled(SnapshotMetadata snapshot) implements Event {}

    /**
     * The {@link Effect.InstallSnapshot} cannot be executed because the snapshot is not available; the leader will send
     * it again. No entries are emitted for applying until this event or {@link SnapshotInstalled}.
     */
    record SnapshotAbandoned(SnapshotMetadata snapshot) implements Event {}
}
