package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Takes proposals, replicates its log, decides what is committed, and confirms reads (§5.3, §8). */
final class Leader implements Role {
    private final RaftState state;
    private final Replication replication;
    private final ReadIndexQueue reads = new ReadIndexQueue();

    /** Index of the empty entry of this leadership: once it is committed, so is everything before (§8). */
    private final long noOpIndex;

    /** Bytes of the entries behind the commit index. */
    private long uncommittedBytes;

    /** The commit index that was last sent to all peers. */
    private long broadcastCommitIndex;

    /** The last index that this leader has appended. The log must end there. */
    private long lastAppendedIndex;

    private int ticksSinceHeartbeat;
    private int ticksSinceQuorumCheck;

    /** Voter to which leadership is being handed over, 0 if none (thesis §3.10). */
    private long transferTo;

    private int transferTicks;

    /**
     * Proposals that came while leadership is being handed over, and their bytes. If the transfer fails, this leader
     * takes them. If it succeeds, they are in no log, and the members that passed them on find out when an entry of the
     * next term is applied.
     */
    private final List<Message.ForwardedProposal> deferredProposals = new ArrayList<>();

    private long deferredBytes;

    private final DiskStallDetector diskStallDetector = new DiskStallDetector();

    /** Voter to which leadership was last to be handed over because of this disk, 0 if none. */
    private long lastStallTransferee;

    /**
     * More than 0 once this leader is removed. Then it only makes sure that the others know, and that one of them leads
     * (thesis §4.2.2).
     */
    private int ticksSinceRemoval;

    private Leader(RaftState state) {
        this.state = state;
        this.replication = new Replication(state);
        this.lastAppendedIndex = state.log().lastIndex();
        this.broadcastCommitIndex = state.publishableCommitIndex();
        this.noOpIndex = lastAppendedIndex + 1;
        this.uncommittedBytes = state.log()
                .sizeBytes(
                        Math.max(state.commitIndex() + 1, state.log().firstIndex()),
                        state.log().lastIndex());
    }

    /**
     * §8: a new leader commits an empty entry at once, to learn which entries are committed. The appends tell all peers
     * that it won.
     */
    static Leader becomeLeader(RaftState state) {
        Invariant.check(state.votedFor() == state.self(), "leader-voted-for-itself", state.votedFor(), state.self());
        var leader = new Leader(state);
        leader.append(Entry.Type.NORMAL, List.of(Payload.EMPTY));
        leader.replication.sendAll(true);
        return leader;
    }

    // ---- time

    @Override
    public Role tick() {
        replication.tick();
        if (isRemoved()) {
            return stepDownAfterRemoval();
        }
        if (++ticksSinceQuorumCheck >= state.config().electionTicks()) {
            ticksSinceQuorumCheck = 0;
            if (!replication.checkQuorumActive() && state.config().checkQuorum()) {
                return stepDownWithoutQuorum();
            }
        }
        if (transferTo != 0) {
            if (++transferTicks >= state.config().electionTicks()) {
                abortTransfer(); // thesis §3.10: the target has failed; go on leading
            } else {
                continueTransfer(); // TimeoutNow was lost, or the target must apply a change of members first
            }
        } else if (isDiskStalled()) {
            transferAfterDiskStall();
        }
        if (++ticksSinceHeartbeat >= state.config().heartbeatTicks()) {
            ticksSinceHeartbeat = 0;
            replication.heartbeat(reads.currentRound());
        }
        return this;
    }

    // ---- messages

    @Override
    public Role receive(Message message) {
        switch (message) {
            case Message.AppendEntriesResponse response -> onAppendResponse(response);
            case Message.HeartbeatResponse response -> {
                replication.onHeartbeatResponse(response.from());
                reads.confirm(response.from(), response.readRound());
                continueReads();
            }
            case Message.RequestVote request -> handleVoteRequest(request);
            case Message.ForwardedProposal forwarded -> {
                if (state.membership().contains(forwarded.from())) {
                    onProposal(forwarded);
                }
            }
            case Message.ReadIndexRequest request ->
                onReadRequest(new ReadIndexQueue.Read(request.from(), request.readId()));
            // §5.2: at most one leader can be elected in a given term.
            case Message.AppendEntries append -> onOtherLeader(append.from());
            case Message.Heartbeat heartbeat -> onOtherLeader(heartbeat.from());
            case Message.InstallSnapshot install -> onOtherLeader(install.from());
            // For followers and candidates, or late.
            case Message.RequestVoteResponse ignored -> {}
            case Message.TimeoutNow ignored -> {}
            case Message.ReadIndexResponse ignored -> {}
        }
        return this;
    }

    private void onOtherLeader(long from) {
        Invariant.check(false, "one-leader-per-term", state.self(), from);
    }

    private void onAppendResponse(Message.AppendEntriesResponse response) {
        replication.onAppendResponse(response);
        advanceCommit();
        if (response.from() == transferTo) {
            continueTransfer();
        }
    }

    // ---- commit

    @Override
    public Role onPersisted() {
        advanceCommit();
        return this;
    }

    /**
     * §5.3, §5.4.2: entries that a majority has durably are committed. But only entries of this term are committed by
     * counting; older ones are committed along with them.
     */
    private void advanceCommit() {
        if (isRemoved()) {
            return; // the next leader commits the remaining entries
        }
        long index = replication.majorityIndex();
        boolean advanced = index > state.commitIndex() && state.log().termAt(index) == state.currentTerm();
        if (advanced) {
            uncommittedBytes -= state.log().sizeBytes(state.commitIndex() + 1, index);
            state.commitTo(index);
        }
        if (state.publishableCommitIndex() > broadcastCommitIndex) {
            broadcastCommitIndex = state.publishableCommitIndex();
            replication.sendAll(true);
        }
        if (advanced) {
            continueReads();
        }
    }

    private boolean hasCommittedInOwnTerm() {
        return state.commitIndex() >= noOpIndex;
    }

    // ---- proposals

    @Override
    public Role propose(Entry.Type type, List<Payload> payloads) {
        onProposal(new Message.ForwardedProposal(state.self(), state.self(), state.currentTerm(), type, payloads));
        return this;
    }

    /**
     * Takes or refuses a proposal. A refused proposal of another member is mostly dropped silently. Two cases are told:
     * a conf change that only has to wait, since its sender can not tell until when, and a proposal for which there is
     * no room, since its client can try later.
     */
    private void onProposal(Message.ForwardedProposal proposal) {
        long firstIndex = state.log().lastIndex() + 1;
        DropReason dropReason = accept(proposal);
        boolean local = proposal.from() == state.self();
        boolean reported = local || dropReason == DropReason.CONF_CHANGE_PENDING || dropReason == DropReason.LOG_FULL;
        if (dropReason != null && reported) {
            state.report(new Effect.ProposalDropped(proposal.from(), dropReason, proposal.payloads()));
        } else if (local && state.log().lastIndex() >= firstIndex) {
            state.report(new Effect.Appended(firstIndex, proposal.payloads().size(), state.currentTerm()));
        }
    }

    private @Nullable DropReason accept(Message.ForwardedProposal proposal) {
        Entry.Type type = proposal.type();
        if (!state.membership().contains(state.self())) {
            return DropReason.NOT_A_MEMBER;
        }
        // Thesis §4.1: one change at a time. The first own entry must be committed before, or the last leader's change
        // could be committed by a majority that does not overlap with one of this leader's.
        if (type == Entry.Type.CONF_CHANGE
                && (transferTo != 0 || state.hasUnappliedConfChange() || !hasCommittedInOwnTerm())) {
            return DropReason.CONF_CHANGE_PENDING;
        }
        long bytes = 0;
        for (Payload payload : proposal.payloads()) {
            bytes += Entry.sizeBytes(payload);
        }
        // The first proposal always fits, however large.
        long pendingBytes = uncommittedBytes + deferredBytes;
        boolean overLimit =
                pendingBytes > 0 && pendingBytes + bytes > state.config().maxUncommittedBytes();
        if (overLimit || state.isLogFull()) {
            return DropReason.LOG_FULL;
        }
        if (transferTo != 0) {
            deferredProposals.add(proposal);
            deferredBytes += bytes;
            return null;
        }
        append(type, proposal.payloads());
        replication.sendAll(false);
        return null;
    }

    /** §5.3, Leader Append-Only: nothing is ever changed or deleted here. */
    private void append(Entry.Type type, List<Payload> payloads) {
        Invariant.check(
                state.log().lastIndex() == lastAppendedIndex,
                "leader-append-only",
                state.log().lastIndex(),
                lastAppendedIndex);
        Invariant.check(
                type != Entry.Type.CONF_CHANGE || !state.hasUnappliedConfChange(),
                "one-conf-change-at-a-time",
                lastAppendedIndex,
                payloads.size());
        List<Entry> entries = new ArrayList<>(payloads.size());
        for (Payload payload : payloads) {
            var entry = new Entry(state.currentTerm(), ++lastAppendedIndex, type, payload);
            uncommittedBytes += entry.sizeBytes();
            entries.add(entry);
        }
        state.append(entries);
    }

    // ---- reads

    @Override
    public Role readIndex(long readId) {
        onReadRequest(new ReadIndexQueue.Read(state.self(), readId));
        return this;
    }

    private void onReadRequest(ReadIndexQueue.Read read) {
        if (!isRemoved()
                && hasCommittedInOwnTerm()
                && ReadIndexQueue.isConfirmedByRequest(state.membership(), state.self(), read.from())) {
            releaseRead(read, state.commitIndex());
            return;
        }
        reads.add(read);
        continueReads();
    }

    /** Thesis §6.4: reads wait until an entry of this term is committed. Until then the commit index may be too low. */
    private void continueReads() {
        while (!isRemoved()) {
            if (reads.isConfirmed(state.membership(), state.self())) {
                long readIndex = reads.readIndex();
                reads.finish().forEach(read -> releaseRead(read, readIndex));
            }
            if (!reads.mayStart() || !hasCommittedInOwnTerm()) {
                return;
            }
            long round = reads.start(state.commitIndex());
            if (!state.isLoneVoter()) {
                replication.heartbeatVoters(round);
                return;
            }
        }
    }

    private void releaseRead(ReadIndexQueue.Read read, long readIndex) {
        if (read.from() == state.self()) {
            state.releaseRead(new Effect.ReadReady(read.id(), readIndex));
        } else {
            state.send(new Message.ReadIndexResponse(
                    state.self(), read.from(), state.currentTerm(), read.id(), readIndex));
        }
    }

    // ---- leadership transfer (thesis §3.10)

    @Override
    public Role transferLeadership(long to) {
        if (to == transferTo) {
            return this;
        }
        if (transferTo != 0) {
            abortTransfer();
        }
        if (to == state.self()) {
            state.report(new Effect.TransferEnded(to, true));
        } else if (to != 0 && (!state.membership().isVoter(to) || replication.isReceivingSnapshot(to))) {
            state.report(new Effect.TransferEnded(to, false));
        } else if (to != 0) {
            transferTo = to;
            transferTicks = 0;
            replication.sendAll(false);
            continueTransfer();
        }
        return this;
    }

    /** The target campaigns once it has the whole log. No proposal is appended meanwhile, so that it can catch up. */
    private void continueTransfer() {
        if (replication.matchIndex(transferTo) == state.log().lastIndex()) {
            state.send(new Message.TimeoutNow(state.self(), transferTo, state.currentTerm()));
        }
    }

    private boolean isDiskStalled() {
        return diskStallDetector.isStalled(
                state.durableIndex(),
                state.log().lastIndex(),
                state.commitIndex(),
                state.config().electionTicks());
    }

    /** Hands over to the voter that has written most of the log. If that failed, not to the same voter again. */
    private void transferAfterDiskStall() {
        lastStallTransferee = replication.mostAdvancedVoter(lastStallTransferee);
        if (lastStallTransferee != 0 && lastStallTransferee != state.self()) {
            state.report(new Effect.DiskStalled(lastStallTransferee));
            transferLeadership(lastStallTransferee);
        }
    }

    private void abortTransfer() {
        state.report(new Effect.TransferEnded(transferTo, false));
        transferTo = 0;
        deferredBytes = 0;
        List<Message.ForwardedProposal> waiting = List.copyOf(deferredProposals);
        deferredProposals.clear();
        waiting.forEach(this::onProposal);
    }

    // ---- peers and membership

    @Override
    public OptionalLong matchIndex(long member) {
        return state.membership().contains(member)
                ? OptionalLong.of(replication.matchIndex(member))
                : OptionalLong.empty();
    }

    @Override
    public void onPeerUnreachable(long peer) {
        replication.onUnreachable(peer);
    }

    @Override
    public long retainAfterIndex() {
        return replication.retainAfterIndex();
    }

    @Override
    public void onLogRead(Event.LogRead read) {
        replication.onLogRead(read);
    }

    @Override
    public void onSnapshotSent(Event.SnapshotSent sent) {
        replication.onSnapshotSent(sent);
    }

    @Override
    public Role onMembershipChanged() {
        if (isRemoved()) {
            return this;
        }
        if (transferTo != 0 && (!state.isVoter() || !state.membership().isVoter(transferTo))) {
            abortTransfer();
        }
        if (!state.isVoter()) {
            return stepDownAfterRemoval();
        }
        replication.onMembershipChanged();
        advanceCommit(); // a smaller majority may have it already
        continueReads();
        return this;
    }

    // ---- end of leadership

    /**
     * Thesis §6.2: this leader hears no majority, so it steps down and its clients should look elsewhere. The others
     * may still hear it, if the network fails in one direction only. They would then wait for a whole election timeout,
     * so it asks one of them to campaign at once.
     */
    private Role stepDownWithoutQuorum() {
        long next = transferTo != 0 ? transferTo : replication.mostAdvancedVoter(state.self());
        if (next != 0) {
            state.send(new Message.TimeoutNow(state.self(), next, state.currentTerm()));
        }
        return follow(0);
    }

    /**
     * Thesis §4.2.2: a removed leader steps down once its removal is committed. It hands leadership over, so that the
     * others need not wait for an election timeout. For one election timeout it goes on telling what is committed: if
     * there were two voters, the other one can not lead before it knows that it is alone, and a single message may be
     * lost.
     */
    private Role stepDownAfterRemoval() {
        if (++ticksSinceRemoval > state.config().electionTicks()
                || state.membership().voters().isEmpty()) {
            return follow(0);
        }
        replication.heartbeat(0);
        // That voter has all committed entries: a majority had them, and so had a voter besides this leader.
        state.send(new Message.TimeoutNow(state.self(), replication.mostAdvancedVoter(0), state.currentTerm()));
        return this;
    }

    private boolean isRemoved() {
        return ticksSinceRemoval > 0;
    }

    /** A running transfer may be the reason for the new term. So the follower watches which member has won. */
    @Override
    public Follower follow(long leader) {
        long awaited = transferTo;
        transferTo = 0;
        return new Follower(state, leader, awaited);
    }

    @Override
    public void onExit() {
        for (ReadIndexQueue.Read read : reads.abortAll()) {
            if (read.from() == state.self()) { // followers drop theirs when they see the new term
                state.report(new Effect.ReadDropped(read.id()));
            }
        }
    }

    @Override
    public Role campaign() {
        return this;
    }

    @Override
    public RaftState state() {
        return state;
    }

    @Override
    public RoleName name() {
        return RoleName.LEADER;
    }

    @Override
    public long leader() {
        return state.self();
    }

    /** A leader ignores requests for votes in later terms. It learns of a later leader by the entries of that term. */
    @Override
    public boolean hasCurrentLeader() {
        return true;
    }
}
