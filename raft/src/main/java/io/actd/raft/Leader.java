package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The leader role (§5.3, §8): accepts proposals, replicates the log, advances the commit index and confirms reads. */
final class Leader extends Role {
    /**
     * A transfer continues for up to this many election timeouts while its target catches up, for example over a narrow
     * link.
     */
    private static final int MAX_TRANSFER_TIMEOUTS = 4;

    final Replication replication;
    final AnnouncedIndex announced;
    private final ReadIndexQueue reads = new ReadIndexQueue();

    /** Index of this term's no-op entry. Once it is committed, so is every earlier entry (§8). */
    private final long noOpIndex;

    /** Bytes of the entries after the commit index. */
    private long uncommittedBytes;

    /** The commit index that was last sent to all peers. */
    private long broadcastCommitIndex;

    /** The last index that this leader has appended. The log must end there. */
    private long lastAppendedIndex;

    private long ticksSinceElection;

    /** Target of the leadership transfer in progress, 0 if none (thesis §3.10). */
    private long transferTo;

    /** Ticks since the transfer began, and the value at which it fails. */
    private int transferTicks;

    private int transferDeadlineTicks;

    /**
     * Proposals received while {@link #isHandingOver}. If a transfer fails, this leader appends them. Otherwise they
     * are in no log, which their proposers detect when an entry of the next term is applied.
     */
    private final List<Message.ForwardedProposal> deferredProposals = new ArrayList<>();

    private long deferredBytes;

    /**
     * Positive once this leader is removed or demoted. From then on it only spreads the commit index and prompts a
     * successor (thesis §4.2.2).
     */
    private int ticksSinceRemoval;

    private Leader(RaftState state) {
        super(state);
        this.announced = new AnnouncedIndex(state);
        this.replication = new Replication(state, announced);
        this.lastAppendedIndex = state.log().lastIndex();
        this.broadcastCommitIndex = state.publishableCommitIndex();
        this.noOpIndex = lastAppendedIndex + 1;
        this.uncommittedBytes = state.log()
                .sizeBytes(
                        Math.max(state.commitIndex() + 1, state.log().firstIndex()),
                        state.log().lastIndex());
    }

    /**
     * Returns a new leader, which immediately appends a no-op entry to learn which entries are committed (§8). The
     * appends announce it to all peers.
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
    Role tick() {
        replication.tick();
        announced.tick();
        if (isRemoved()) return stepDownAfterRemoval();
        if (++ticksSinceElection >= state.config().electionTicks()
                && state.config().checkQuorum()
                && !replication.isQuorumActive()) {
            return stepDownWithoutQuorum();
        }
        if (transferTo != 0) {
            if (++transferTicks >= transferDeadlineTicks) {
                abortTransfer(); // thesis §3.10: the target has failed, so resume leading
            } else {
                continueTransfer(); // TimeoutNow was lost, or the target must apply a conf change first
            }
        } else if (state.isStoreLost()) {
            transferLeadership(replication.mostAdvancedVoterWithStore());
        } else if (state.ownRemovalFromPair() != 0) {
            advanceCommit(); // repeats a transfer that has failed
        }
        replication.heartbeat(reads.currentRound());
        return this;
    }

    // ---- messages

    @Override
    Role receive(Message message) {
        switch (message) {
            case Message.AppendEntriesResponse response -> onAppendResponse(response);
            case Message.HeartbeatResponse response -> {
                replication.onHeartbeatResponse(response.from(), response.neededSnapshotIndex());
                if (response.neededSnapshotIndex() > lastAppendedIndex && !isHandingOver()) {
                    // In an idle cluster, no store would ever be newer than the lost one.
                    append(Entry.Type.NORMAL, List.of(Payload.EMPTY));
                    replication.sendAll(false);
                }
                reads.confirm(response.from(), response.readRound());
                continueReads();
            }
            case Message.RequestVote request -> handleVoteRequest(request);
            case Message.ForwardedProposal forwarded -> {
                if (state.membership().contains(forwarded.from())) onProposal(forwarded);
            }
            case Message.ReadIndexRequest request ->
                onReadRequest(new ReadIndexQueue.Read(request.from(), request.readId()));
            // §5.2: at most one leader can be elected in a given term.
            case Message.AppendEntries append -> onOtherLeader(append.from());
            case Message.Heartbeat heartbeat -> onOtherLeader(heartbeat.from());
            case Message.InstallSnapshot install -> onOtherLeader(install.from());
            // Meant for a follower or a candidate, or delayed.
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
        long matched = response.from() == transferTo ? replication.matchIndex(transferTo) : 0;
        replication.onAppendResponse(response);
        advanceCommit();
        if (response.from() == transferTo) {
            if (replication.matchIndex(transferTo) > matched) {
                int timeout = state.config().electionTicks();
                transferDeadlineTicks = Math.min(transferTicks + timeout, MAX_TRANSFER_TIMEOUTS * timeout);
            }
            continueTransfer();
        }
    }

    // ---- commit

    @Override
    Role onPersisted() {
        advanceCommit();
        return this;
    }

    /**
     * Commits the entries that are durable on a majority (§5.3, §5.4.2). Only entries of the current term are committed
     * by counting replicas; older entries are committed along with them.
     */
    private void advanceCommit() {
        if (isRemoved()) return; // the next leader commits the remaining entries
        long index = stopBeforeOwnRemoval(replication.majorityIndex());
        boolean advanced = index > state.commitIndex() && state.log().termAt(index) == state.currentTerm();
        if (advanced) {
            uncommittedBytes -= state.log().sizeBytes(state.commitIndex() + 1, index);
            state.commitTo(index);
        }
        long announcedBefore = announced.highest();
        announced.advance(uncommittedBytes);
        if (state.publishableCommitIndex() > broadcastCommitIndex || announced.highest() > announcedBefore) {
            broadcastCommitIndex = state.publishableCommitIndex();
            replication.sendNotices();
        }
        if (advanced) continueReads();
    }

    /**
     * Keeps the commit index below this leader's removal from a group of two voters. The leader of two voters transfers
     * leadership instead of committing its own removal (thesis §4.2.2). If it exited before the other voter knew of
     * that commit, that voter would wait forever for its vote.
     *
     * @return the index up to which this leader may commit
     */
    private long stopBeforeOwnRemoval(long majorityIndex) {
        long removalIndex = state.ownRemovalFromPair();
        if (removalIndex == 0 || majorityIndex < removalIndex) return majorityIndex;
        transferLeadership(replication.mostAdvancedVoter(state.self()));
        return removalIndex - 1;
    }

    private boolean hasCommittedInOwnTerm() {
        return state.commitIndex() >= noOpIndex;
    }

    // ---- proposals

    @Override
    void propose(Entry.Type type, List<Payload> payloads) {
        onProposal(new Message.ForwardedProposal(state.self(), state.self(), state.currentTerm(), type, payloads));
    }

    /**
     * Accepts or drops a proposal. Dropping a forwarded proposal is reported in two cases only: a conf change that must
     * wait, because its sender cannot know for how long, and a full log, because the client can retry later.
     */
    private void onProposal(Message.ForwardedProposal proposal) {
        DropReason dropReason = accept(proposal);
        boolean local = proposal.from() == state.self();
        boolean reported = local || dropReason == DropReason.CONF_CHANGE_PENDING || dropReason == DropReason.LOG_FULL;
        if (dropReason != null && reported) {
            state.report(new Effect.ProposalDropped(proposal.from(), dropReason, proposal.payloads()));
        }
    }

    private @Nullable DropReason accept(Message.ForwardedProposal proposal) {
        Entry.Type type = proposal.type();
        if (!state.membership().contains(state.self())) return DropReason.NOT_A_MEMBER;
        // Thesis §4.1: one change at a time. An entry of this term must be committed first, or the previous leader's
        // change could be committed by a majority that does not overlap with this leader's.
        if (type == Entry.Type.CONF_CHANGE
                && (isHandingOver() || state.hasUnappliedConfChange() || !hasCommittedInOwnTerm())) {
            return DropReason.CONF_CHANGE_PENDING;
        }
        long bytes = 0;
        for (Payload payload : proposal.payloads()) bytes += Entry.sizeBytes(payload);
        // The first proposal always fits, however large.
        long pendingBytes = uncommittedBytes + deferredBytes;
        boolean overLimit =
                pendingBytes > 0 && pendingBytes + bytes > state.config().maxUncommittedBytes();
        if (overLimit || state.isLogFull()) return DropReason.LOG_FULL;
        if (isHandingOver()) {
            deferredProposals.add(proposal);
            deferredBytes += bytes;
            return null;
        }
        append(type, proposal.payloads());
        replication.sendAll(false);
        return null;
    }

    /**
     * Returns whether a new entry could cost the successor its election: during a transfer, after a demotion and
     * without a store.
     */
    boolean isHandingOver() {
        return transferTo != 0 || !state.isVoter() || state.isStoreLost();
    }

    /**
     * Appends entries of the current term. Existing entries are never changed or deleted (§5.3, Leader Append-Only).
     */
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
    void readIndex(long readId) {
        onReadRequest(new ReadIndexQueue.Read(state.self(), readId));
    }

    private void onReadRequest(ReadIndexQueue.Read read) {
        announced.onRead(read.from(), replication.matchIndex(read.from()));
        if (isConfirmedByRequestOf(read.from())) {
            releaseRead(read, currentReadIndex());
            return;
        }
        reads.add(read);
        continueReads();
    }

    /** Returns whether a request that this member has sent in this term needs no round of heartbeats (ADR 7). */
    boolean isConfirmedByRequestOf(long member) {
        return !isRemoved()
                && hasCommittedInOwnTerm()
                && ReadIndexQueue.isConfirmedByRequest(state.membership(), state.self(), member);
    }

    /** Returns the highest index that any member may have committed in this term. */
    long currentReadIndex() {
        return Math.max(state.commitIndex(), announced.highest());
    }

    /**
     * Releases the reads of a confirmed round, and starts the next round. Thesis §6.4: reads wait until an entry of
     * this term is committed. Until then the commit index may be too low.
     */
    private void continueReads() {
        while (!isRemoved()) {
            if (reads.isConfirmed(state.membership(), state.self())) {
                long readIndex = reads.readIndex();
                reads.finish().forEach(read -> releaseRead(read, readIndex));
            }
            if (!reads.mayStart() || !hasCommittedInOwnTerm()) return;
            long round = reads.start(currentReadIndex());
            if (!state.membership().isLoneVoter(state.self())) {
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
    void transferLeadership(long to) {
        if (to == transferTo) return;
        if (transferTo != 0) abortTransfer();
        if (to == state.self()) {
            state.report(new Effect.TransferEnded(to, true));
        } else if (to != 0
                && (!state.membership().isVoter(to)
                        || replication.isReceivingSnapshot(to)
                        || replication.hasLostStore(to))) {
            state.report(new Effect.TransferEnded(to, false));
        } else if (to != 0) {
            transferTo = to;
            transferTicks = 0;
            transferDeadlineTicks = state.config().electionTicks();
            replication.sendAll(false);
            continueTransfer();
        }
    }

    /**
     * Sends TimeoutNow once the target has the whole log. No proposal is appended meanwhile, so that it can catch up.
     */
    private void continueTransfer() {
        if (replication.matchIndex(transferTo) == state.log().lastIndex()) {
            state.send(new Message.TimeoutNow(state.self(), transferTo, state.currentTerm()));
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

    // ---- membership

    @Override
    Role onMembershipChanged() {
        if (isRemoved()) return this;
        if (transferTo != 0 && (!state.isVoter() || !state.membership().isVoter(transferTo))) abortTransfer();
        if (!state.isVoter()) return stepDownAfterRemoval();
        replication.onMembershipChanged();
        advanceCommit(); // the new majority may already have more entries
        continueReads();
        return this;
    }

    // ---- stepping down

    /**
     * Steps down after losing contact with the majority, so that clients try other members (thesis §6.2). If the
     * network failed in one direction only, peers still hear this leader and would wait for a full election timeout, so
     * one of them is sent TimeoutNow.
     */
    private Role stepDownWithoutQuorum() {
        long next = transferTo != 0 ? transferTo : replication.mostAdvancedVoter(state.self());
        if (next != 0) state.send(new Message.TimeoutNow(state.self(), next, state.currentTerm()));
        return follow(0);
    }

    /**
     * Takes a removed or demoted leader one tick toward stepping down, once that change is committed (thesis §4.2.2).
     * It sends TimeoutNow, so that its peers need not wait for an election timeout. It keeps sending the commit index
     * for one election timeout: in a group of two, the other voter cannot lead until it learns that it is alone, and a
     * single message may be lost.
     */
    private Role stepDownAfterRemoval() {
        if (++ticksSinceRemoval > state.config().electionTicks()
                || state.membership().voters().isEmpty()) {
            return follow(0);
        }
        replication.heartbeat(0);
        // That voter has all committed entries, because every majority included a voter other than this leader.
        state.send(new Message.TimeoutNow(state.self(), replication.mostAdvancedVoter(0), state.currentTerm()));
        return this;
    }

    private boolean isRemoved() {
        return ticksSinceRemoval > 0;
    }

    /**
     * Returns the follower that this leader becomes. A transfer in progress may have caused the new term, so the
     * follower reports its result once the winner is known.
     */
    @Override
    Follower follow(long leader) {
        long awaited = transferTo;
        transferTo = 0;
        return new Follower(state, leader, awaited);
    }

    @Override
    void onExit() {
        for (ReadIndexQueue.Read read : reads.abortAll()) {
            if (read.from() == state.self()) { // followers drop their reads when they see the new term
                state.report(new Effect.ReadDropped(read.id()));
            }
        }
    }

    @Override
    Role campaign() {
        return this;
    }

    @Override
    RoleName name() {
        return RoleName.LEADER;
    }

    @Override
    long leader() {
        return state.self();
    }

    /**
     * Returns true, so that a leader ignores vote requests for later terms. It learns about a new leader from that
     * leader's appends.
     */
    @Override
    boolean hasCurrentLeader() {
        return true;
    }
}
