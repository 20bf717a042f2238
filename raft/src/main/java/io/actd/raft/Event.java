package io.actd.raft;

import java.util.List;

/** An event to which the rules react. */
public sealed interface Event {
    /** One unit of time passed. Heartbeats and elections are counted in these. */
    record Tick() implements Event {}

    /** A message of another member arrived. */
    record Receive(Message message) implements Event {}

    /**
     * Clients want these commands in the log. Answered by {@link Effect.Appended}, {@link Effect.Send} of a
     * {@link Message.ForwardedProposal}, or {@link Effect.ProposalDropped}. While leadership is being handed over, the
     * answer waits: it comes if the transfer fails, and never if it succeeds.
     *
     * @param type a conf change comes alone, and only while none is unapplied (thesis §4.1)
     */
    record Propose(Entry.Type type, List<Payload> payloads) implements Event {
        public Propose {
            if (payloads.isEmpty() || (type == Entry.Type.CONF_CHANGE && payloads.size() > 1)) {
                throw new IllegalArgumentException("a conf change comes alone, and nothing never: " + payloads.size());
            }
        }
    }

    /**
     * A client wants a linearizable read. Answered by {@link Effect.ReadReady} or {@link Effect.ReadDropped} with the
     * same id.
     *
     * @param readId unique for the lifetime of this member's process
     */
    record ReadIndex(long readId) implements Event {}

    /**
     * The oldest outstanding {@link Effect.Persist} is durable. Each gets its own event, in order, however many were
     * gathered into one sync.
     *
     * @param last last entry id of the log as of that effect
     */
    record Persisted(EntryId last) implements Event {}

    /** The state machine has applied everything up to here. */
    record Applied(long index) implements Event {}

    /**
     * A conf change entry was applied, and this is the membership from now on. The owner sends this for every committed
     * conf change, also for one that changed nothing: until then no other is accepted.
     */
    record MembershipApplied(long index, Membership membership) implements Event {}

    /**
     * The store is durable up to this applied mark, so older entries may be dropped from memory. The last
     * {@code keepEntries} of them are kept, up to 256 KiB. A leader also keeps the entries needed by peers that answer or
     * are being sent the store. Of all these only the newest {@code keepBytes} are kept.
     */
    record Compact(SnapshotMetadata snapshot, long keepEntries, long keepBytes) implements Event {}

    /**
     * The answer to {@link Effect.ReadLog}: committed entries that follow directly on {@code previous}. None if the log
     * on disk begins later, or cannot be read.
     */
    record LogRead(long peer, EntryId previous, List<Entry> entries) implements Event {}

    /**
     * Campaign at once, without waiting for the election timeout (a lone voter at start-up, tests). Ignored by leaders
     * and learners, and while a committed conf change is not applied. So at start-up it must come after such changes
     * are applied.
     */
    record Campaign() implements Event {}

    /** Hand leadership to this voter (thesis §3.10); 0 aborts a running transfer. */
    record TransferLeadership(long to) implements Event {}

    /** The transport lost messages to this peer, or its connection; the leader goes back to probing it. */
    record PeerUnreachable(long peer) implements Event {}

    /**
     * A transfer of the store to this peer ended. If it was delivered, the peer has the store up to {@code snapshot}, and
     * is now told to install it.
     */
    record SnapshotSent(long peer, SnapshotMetadata snapshot, boolean delivered) implements Event {}

    /** The store received from the leader is installed and durable; the log restarts behind the mark. */
    record SnapshotInstalled(SnapshotMetadata snapshot) implements Event {}

    /**
     * The {@link Effect.InstallSnapshot} cannot be carried out: the store did not arrive whole. The leader sends it again.
     * Until this or {@link SnapshotInstalled} nothing is handed out for applying.
     */
    record SnapshotAbandoned(SnapshotMetadata snapshot) implements Event {}
}
