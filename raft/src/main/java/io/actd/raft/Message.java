package io.actd.raft;

import java.util.List;

/**
 * The Raft messages between members (Figure 2; thesis chapters 3, 4, 6 and 9.6). Every message carries its sender's
 * term, so the term rule (§5.1) is applied in one place. A member drops messages that are addressed to another member.
 */
public sealed interface Message {
    /** Returns the member ID of the sender. */
    long from();

    /** Returns the member ID of the receiver. */
    long to();

    /** Returns the sender's current term; for pre-votes the term it would campaign in. */
    long term();

    /**
     * RequestVote RPC (§5.2, §5.4.1), or a pre-vote (thesis §9.6).
     *
     * @param last last entry of the candidate's log
     * @param preVote whether this is a pre-vote, which changes neither term nor vote
     * @param leadershipTransfer whether the leader requested the election, which overrides leader stickiness (thesis
     *     §4.2.3)
     * @param committed the last entry that the sender knows to be committed, from which a member without a leader
     *     learns of a conf change
     */
    record RequestVote(
            long from, long to, long term, EntryId last, boolean preVote, boolean leadershipTransfer, EntryId committed)
            implements Message {}

    /** Response to {@link RequestVote}, with the last entry that the voter knows to be committed. */
    record RequestVoteResponse(long from, long to, long term, boolean preVote, boolean granted, EntryId committed)
            implements Message {}

    /**
     * AppendEntries RPC with entries, or an empty probe (§5.3).
     *
     * @param previous entry immediately before the new ones
     * @param entries to store, may be empty
     * @param leaderCommit the leader's commit index
     * @param announcedIndex the leader's log is durable up to here, and the leader and the receiver are a majority for
     *     these entries (ADR 27); 0 if the receiver must wait for the commit index
     * @param notice whether the message has no entries and only reports these two indices. The receiver responds only
     *     if it rejects it
     */
    record AppendEntries(
            long from,
            long to,
            long term,
            EntryId previous,
            List<Entry> entries,
            long leaderCommit,
            long announcedIndex,
            boolean notice)
            implements Message {
        /** Creates the message of Figure 2, which announces nothing and asks for a response. */
        public AppendEntries(long from, long to, long term, EntryId previous, List<Entry> entries, long leaderCommit) {
            this(from, to, term, previous, entries, leaderCommit, 0, false);
        }
    }

    /**
     * Response to {@link AppendEntries} and {@link InstallSnapshot}.
     *
     * @param matchIndex if accepted, the last index that is durable on the follower and known to match the leader's
     *     log; if rejected, the {@code previous.index} that did not match
     * @param rejected whether the follower's log lacks the entry {@code previous}
     * @param hint if rejected, where the leader should probe next: the follower's last entry at or before the conflict
     *     whose term is not above that of {@code previous} (conflict hints, §5.3)
     */
    record AppendEntriesResponse(long from, long to, long term, long matchIndex, boolean rejected, EntryId hint)
            implements Message {}

    /**
     * Maintains leadership and confirms reads (§5.2, thesis §6.4).
     *
     * @param commitIndex the receiver may commit up to this index; never above its match index
     * @param readRound the read confirmation round, 0 if none; unique within a term
     */
    record Heartbeat(long from, long to, long term, long commitIndex, long readRound) implements Message {}

    /**
     * Response to {@link Heartbeat}; echoes its read round.
     *
     * @param neededSnapshotIndex the lowest index of a snapshot that can replace the sender's lost store; 0 if it needs
     *     none
     */
    record HeartbeatResponse(long from, long to, long term, long readRound, long neededSnapshotIndex)
            implements Message {}

    /** InstallSnapshot RPC (§7). Carries only the metadata; the data is sent beforehand on a separate channel. */
    record InstallSnapshot(long from, long to, long term, SnapshotMetadata snapshot) implements Message {}

    /** Tells a follower to campaign immediately (thesis §3.10). */
    record TimeoutNow(long from, long to, long term) implements Message {}

    /**
     * Client commands that a follower forwards to the leader, which appends or silently drops them. A conf change that
     * must wait, or a command that exceeds the log's capacity, results in {@link Effect.ProposalDropped} on the leader.
     *
     * <p>The commands enter a log only as entries of this message's term. Terms never decrease along the log, so a
     * command that is not applied before the first entry of a later term never will be.
     */
    record ForwardedProposal(long from, long to, long term, Entry.Type type, List<Payload> payloads)
            implements Message {}

    /** A follower's request for a read index (thesis §6.4). */
    record ReadIndexRequest(long from, long to, long term, long readId) implements Message {}

    /** Response to {@link ReadIndexRequest}: the read may run once {@code readIndex} is applied. */
    record ReadIndexResponse(long from, long to, long term, long readId, long readIndex) implements Message {}
}
