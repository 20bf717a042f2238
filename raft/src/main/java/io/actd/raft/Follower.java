package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.ReadDropped;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.invariant.Invariant;
import java.util.List;

/**
 * Answers candidates and leaders (§5.1), passes its clients' requests to the leader, and campaigns when the leader is
 * silent.
 */
final class Follower implements Role {
    private final RaftState state;
    private final ForwardedReads reads;
    private final int electionTimeoutTicks;
    private long leader;

    /** Ticks since the leader was heard or a vote given (§5.2). */
    private int elapsedTicks;

    /**
     * Voter to which this member, leader until now, was handing leadership over. 0 if none, or once the result is told.
     */
    private long transferTo;

    Follower(RaftState state, long leader, long transferTo) {
        this.state = state;
        this.leader = leader;
        this.transferTo = transferTo;
        this.electionTimeoutTicks = state.randomElectionTimeout();
        this.reads = new ForwardedReads(state.randomReadSequence());
    }

    @Override
    public Role tick() {
        elapsedTicks++;
        reads.tick(state.config().electionTicks()).forEach(this::dropRead);
        if (elapsedTicks < electionTimeoutTicks) {
            return this;
        }
        Role next = campaign(); // §5.2: no communication over the election timeout: there is no viable leader
        if (next == this) { // a learner, or a membership not fully applied
            reportTransferResult(false);
            forgetLeader();
        }
        return next;
    }

    @Override
    public Role receive(Message message) {
        switch (message) {
            case Message.RequestVote request -> {
                if (handleVoteRequest(request) && !request.preVote()) {
                    elapsedTicks = 0; // §5.2: granting a vote counts as communication
                }
            }
            case AppendEntries append -> {
                onLeaderContact(append.from());
                if (append.entries().isEmpty() || !state.isLogFull()) { // else treated as lost: it comes again
                    append(append);
                }
            }
            case Message.Heartbeat heartbeat -> {
                onLeaderContact(heartbeat.from());
                checkNoRollback(heartbeat.commitIndex());
                commitTo(heartbeat.commitIndex());
                state.send(new Message.HeartbeatResponse(
                        state.self(), heartbeat.from(), state.currentTerm(), heartbeat.readRound()));
            }
            case Message.InstallSnapshot install -> {
                onLeaderContact(install.from());
                install(install);
            }
            case Message.TimeoutNow timeout -> {
                onLeaderContact(timeout.from());
                if (state.mayCampaign()) {
                    return Candidate.startElection(
                            state, true); // thesis §3.10: without pre-vote, the leader itself asks
                }
            }
            case Message.ReadIndexResponse response -> {
                Long readId = reads.complete(response.readId());
                if (readId != null) {
                    state.releaseRead(new Effect.ReadReady(readId, response.readIndex()));
                }
            }
            // For candidates and leaders. A member that sends a proposal or a read here believes that this
            // one still leads; its client asks again.
            case Message.RequestVoteResponse ignored -> {}
            case AppendEntriesResponse ignored -> {}
            case Message.HeartbeatResponse ignored -> {}
            case Message.ForwardedProposal ignored -> {}
            case Message.ReadIndexRequest ignored -> {}
        }
        return this;
    }

    private void onLeaderContact(long from) {
        Invariant.check(leader == 0 || leader == from, "one-leader-per-term", leader, from);
        elapsedTicks = 0;
        leader = from;
        reportTransferResult(transferTo == from);
    }

    /**
     * A heartbeat only commits entries that this member has acknowledged to that leader in this term. So none may be
     * missing.
     */
    private void checkNoRollback(long acknowledgedIndex) {
        long lastIndex = state.log().lastIndex();
        if (acknowledgedIndex > lastIndex) {
            throw new LogRollbackException("this disk was put back to an earlier state: its log ends at entry "
                    + lastIndex + ", but this member has acknowledged entry " + acknowledgedIndex);
        }
    }

    /** AppendEntries RPC, receiver implementation (Figure 2). */
    private void append(AppendEntries received) {
        AppendEntries request = skipCommitted(received);
        EntryId previous = request.previous();
        if (previous.index() < state.commitIndex()) {
            // Late. Committed entries are the same everywhere (§5.4), so it is enough to tell where they end.
            acknowledgeDurable(request.from(), state.commitIndex());
            return;
        }
        if (!state.log().matches(previous)) {
            reject(request);
            return;
        }
        long lastNew = previous.index() + request.entries().size();
        boolean appended = appendNew(request.entries());
        commitTo(Math.min(request.leaderCommit(), lastNew)); // §5.3: never beyond the last new entry
        if (appended) {
            state.sendWhenDurable(
                    acceptance(request.from(), lastNew), lastNew); // the leader counts it towards the majority
        } else {
            acknowledgeDurable(request.from(), lastNew);
        }
    }

    /**
     * If a message begins before the commit index, returns the part behind it, unless there is none. Committed entries
     * may not be durable here yet. Then the leader sends them again, and would do so for ever if the whole message were
     * dropped.
     */
    private AppendEntries skipCommitted(AppendEntries request) {
        List<Entry> entries = request.entries();
        long skipped = state.commitIndex() - request.previous().index();
        if (skipped <= 0 || skipped >= entries.size()) {
            return request;
        }
        EntryId previous = entries.get((int) skipped - 1).id();
        List<Entry> rest = entries.subList((int) skipped, entries.size());
        return new AppendEntries(request.from(), request.to(), request.term(), previous, rest, request.leaderCommit());
    }

    /**
     * §5.3: keeps equal entries, cuts the log at the first conflict, and appends the missing entries. False if none was
     * missing.
     */
    private boolean appendNew(List<Entry> entries) {
        int skipped = 0;
        while (skipped < entries.size()
                && state.log().matches(entries.get(skipped).id())) {
            skipped++;
        }
        if (skipped == entries.size()) {
            return false; // a late message must not cut later entries
        }
        List<Entry> missing = entries.subList(skipped, entries.size());
        long from = missing.get(0).index();
        if (from <= state.log().lastIndex()) {
            state.truncateFrom(from);
        }
        state.append(missing);
        return true;
    }

    /**
     * Nothing is to be written: tells the leader at once what is durable. A write under way sends its own answer later.
     */
    private void acknowledgeDurable(long to, long matchIndex) {
        state.send(acceptance(to, Math.min(matchIndex, state.durableIndex())));
    }

    private AppendEntriesResponse acceptance(long to, long matchIndex) {
        return new AppendEntriesResponse(state.self(), to, state.currentTerm(), matchIndex, false, EntryId.ZERO);
    }

    private void reject(AppendEntries request) {
        EntryId previous = request.previous();
        EntryId hint = state.log().lastNotAfter(previous.index(), previous.term());
        state.send(new AppendEntriesResponse(
                state.self(), request.from(), state.currentTerm(), previous.index(), true, hint));
    }

    private void commitTo(long index) {
        if (index > state.commitIndex()) {
            state.commitTo(index);
        }
    }

    /** InstallSnapshot RPC (§7). */
    private void install(Message.InstallSnapshot request) {
        SnapshotMetadata snapshot = request.snapshot();
        if (snapshot.index() > state.commitIndex() && !state.log().matches(snapshot.id())) {
            state.install(snapshot, request.from()); // answered once it is installed
            return;
        }
        // The log has everything up to the mark. So the mark only tells that it is committed.
        commitTo(snapshot.index());
        acknowledgeDurable(request.from(), state.commitIndex());
    }

    @Override
    public void onSnapshotInstalled() {
        if (leader != 0) {
            acknowledgeDurable(leader, state.commitIndex());
        }
    }

    @Override
    public Role propose(Entry.Type type, List<Payload> payloads) {
        boolean removed =
                !state.membership().voters().isEmpty() && !state.membership().contains(state.self());
        if (removed) {
            drop(DropReason.NOT_A_MEMBER, payloads);
        } else if (leader == 0) {
            drop(DropReason.NO_LEADER, payloads);
        } else {
            state.send(new Message.ForwardedProposal(state.self(), leader, state.currentTerm(), type, payloads));
        }
        return this;
    }

    @Override
    public Role readIndex(long readId) {
        if (leader == 0) {
            dropRead(readId);
        } else {
            state.send(new Message.ReadIndexRequest(state.self(), leader, state.currentTerm(), reads.register(readId)));
        }
        return this;
    }

    private void dropRead(long readId) {
        state.report(new ReadDropped(readId));
    }

    private void forgetLeader() {
        leader = 0;
        reads.abortAll().forEach(this::dropRead);
    }

    private void reportTransferResult(boolean completed) {
        if (transferTo != 0) {
            state.report(new Effect.TransferEnded(transferTo, completed));
            transferTo = 0;
        }
    }

    @Override
    public void onExit() {
        reportTransferResult(false);
        forgetLeader();
    }

    @Override
    public Role onPersisted() {
        return this;
    }

    @Override
    public Role onMembershipChanged() {
        return this;
    }

    @Override
    public RaftState state() {
        return state;
    }

    @Override
    public RoleName name() {
        return RoleName.FOLLOWER;
    }

    @Override
    public long leader() {
        return leader;
    }

    @Override
    public boolean hasCurrentLeader() {
        return leader != 0 && elapsedTicks < state.config().electionTicks();
    }
}
