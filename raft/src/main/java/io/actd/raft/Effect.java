package io.actd.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An action that the caller of the Raft core must execute after an event. Effects are executed in the order given. */
public sealed interface Effect {
    /**
     * Persist this state, then send the messages, then report {@link Event.Persisted} to the core.
     *
     * <p>Several of these effects may share one write and one sync; each still gets its own {@code Persisted} event, in
     * order. The entries replace whatever the log holds from the first entry's index on.
     *
     * @param hardState the new hard state, null if unchanged
     * @param entries entries to append, with consecutive indices; may be empty. If there is nothing to write, the
     *     messages only wait for earlier writes
     * @param last id of the last log entry after this write; echoed in {@link Event.Persisted}
     * @param mustSync false if only the commit index changed, in which case the write may wait for the next one
     * @param thenSend messages that depend on this write
     */
    record Persist(
            @Nullable HardState hardState, List<Entry> entries, EntryId last, boolean mustSync, List<Message> thenSend)
            implements Effect {}

    /** Send the message immediately: it depends only on state that is already durable. */
    record Send(Message message) implements Effect {}

    /**
     * Proposals were not accepted, because no leader is known or a limit is reached. Forwarded proposals are reported
     * in two cases only: a conf change that must wait for the previous change or for a leadership transfer, and a
     * proposal that exceeds the log's capacity.
     *
     * @param from id of the member whose client is waiting
     */
    record ProposalDropped(long from, DropReason reason, List<Payload> payloads) implements Effect {}

    /**
     * These entries are committed and directly follow those committed before. Apply them in order. They may not be
     * locally durable yet: see {@link Raft#persistedIndex}.
     */
    record Commit(List<Entry> entries) implements Effect {}

    /**
     * The read may run once {@code readIndex} is applied locally. That entry need not be committed yet (ADR 27). If the
     * term ends first, the log may never reach the index, so the caller should repeat the read.
     */
    record ReadReady(long readId, long readIndex) implements Effect {}

    /** The read must be retried: the leader changed, is unknown, or did not respond in time. */
    record ReadDropped(long readId) implements Effect {}

    /**
     * Read entries from the WAL for a peer, because they are no longer in memory. Respond with {@link Event.LogRead}.
     *
     * @param fromIndex the first entry that the peer needs
     * @param toIndex the last entry to read; committed and locally durable
     * @param maxBytes limit on the bytes read; at least one entry is read
     */
    record ReadLog(long peer, long fromIndex, long toIndex, int maxBytes) implements Effect {}

    /**
     * Send a snapshot to this peer: it has lost its store, its log is empty, or it needs entries that are no longer in
     * the WAL.
     */
    record SendSnapshot(long peer) implements Effect {}

    /**
     * Install the received snapshot: the leader's {@link Message.InstallSnapshot} is ahead of the local log or of a
     * lost store.
     */
    record InstallSnapshot(SnapshotMetadata snapshot, long leader) implements Effect {}

    /** The leadership transfer to member {@code to} has succeeded ({@code completed}) or failed. */
    record TransferEnded(long to, boolean completed) implements Effect {}

    /** Why a proposal was dropped. */
    enum DropReason {
        NO_LEADER,
        CONF_CHANGE_PENDING,
        NOT_A_MEMBER,
        LOG_FULL
    }

    /** The roles of §5.1, plus the pre-candidate, which only checks whether it could win (thesis §9.6). */
    enum RoleName {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER
    }
}
