package io.actd.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An action that the owner of the rules must carry out after an event. Effects are carried out in the order given. */
public sealed interface Effect {
    /**
     * Make this durable, in this order, then send the messages, then tell the rules {@link Event.Persisted}.
     *
     * <p>Several of these may be gathered into one write and one sync: each still gets its own {@code Persisted}, in
     * order. Entries replace whatever the log holds from the first one's index on.
     *
     * @param hardState the new hard state, null if unchanged
     * @param entries to append, ascending without gap; may be empty. If nothing else is to be written either, the
     *     messages only wait for earlier writes
     * @param last last entry id of the log once this is written; echoed in {@link Event.Persisted}
     * @param mustSync false if only the commit index moved: such a write may wait for the next
     * @param thenSend messages that promise what is written here
     */
    record Persist(
            @Nullable HardState hardState, List<Entry> entries, EntryId last, boolean mustSync, List<Message> thenSend)
            implements Effect {}

    /** Send now: the message promises only what is already durable. */
    record Send(Message message) implements Effect {}

    /** Own proposals were given these indices; they may still be replaced by another leader. */
    record Appended(long firstIndex, int count, long term) implements Effect {}

    /**
     * Proposals of this member were not taken: no leader is known, or a limit is reached. Proposals that another member
     * passed on are reported in two cases only: a conf change that just has to wait, for the one before or for the end
     * of a transfer; and a proposal for which there is no room.
     *
     * @param from the member whose client waits
     */
    record ProposalDropped(long from, DropReason reason, List<Payload> payloads) implements Effect {}

    /** These entries are committed, and follow directly on those committed before. Apply them in order. */
    record Commit(List<Entry> entries) implements Effect {}

    /** The read may run once {@code readIndex} is applied here. */
    record ReadReady(long readId, long readIndex) implements Effect {}

    /** The read must be asked again: leadership moved or no leader is known. */
    record ReadDropped(long readId) implements Effect {}

    /** Role, leader or term changed. {@code leader} is 0 if none is known. */
    record RoleChanged(RoleName role, long leader, long term) implements Effect {}

    /**
     * This peer needs entries that are no longer in memory: read them from the log on disk. Answered by
     * {@link Event.LogRead}.
     *
     * @param fromIndex the first entry that the peer needs
     * @param toIndex the last entry to read; committed, and durable here
     * @param maxBytes payload bytes to read at once, but at least one entry
     */
    record ReadLog(long peer, long fromIndex, long toIndex, int maxBytes) implements Effect {}

    /** This peer needs entries that the log does not have any more, not even on disk: send it the store. */
    record SendSnapshot(long peer) implements Effect {}

    /** The leader's {@link Message.InstallSnapshot} is newer than this log: install the received store. */
    record InstallSnapshot(SnapshotMetadata snapshot, long leader) implements Effect {}

    /**
     * The leader's disk has written nothing for an election timeout, while other disks have. The leader tries to hand
     * over to that member.
     */
    record DiskStalled(long to) implements Effect {}

    /** Leadership transfer ended. */
    record TransferEnded(long to, boolean completed) implements Effect {}

    /** Why a proposal was dropped. */
    enum DropReason {
        NO_LEADER,
        CONF_CHANGE_PENDING,
        NOT_A_MEMBER,
        LOG_FULL
    }

    /** The roles of §5.1; a pre-candidate only asks whether it could win. */
    enum RoleName {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER
    }
}
