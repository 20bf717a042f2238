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
    private final long firstOwnIndex;

    /** Bytes of the entries behind the commit index. */
    private long uncommittedBytes;

    /** The commit index that was last sent to all peers. */
    private long toldCommit;

    /** The last index that this leader has appended. The log must end there. */
    private long ownLastIndex;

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
    private final List<Message.ForwardedProposal> late = new ArrayList<>();

    private long lateBytes;

    private final DiskStallDetector ownDisk = new DiskStallDetector();

    /** Voter to which leadership was last to be handed over because of this disk, 0 if none. */
    private long heir;

    /**
     * More than 0 once this leader is removed. Then it only makes sure that the others know, and that one of them leads
     * (thesis §4.2.2).
     */
    private int departureTicks;

    private Leader(RaftState state) {
        this.state = state;
        this.replication = new Replication(state);
        this.ownLastIndex = state.log().lastIndex();
        this.toldCommit = state.settledCommit();
        this.firstOwnIndex = ownLastIndex + 1;
        this.uncommittedBytes = state.log()
                .sizeBytes(
                        Math.max(state.commitIndex() + 1, state.log().firstIndex()),
                        state.log().lastIndex());
    }

    /**
     * §8: a new leader commits an empty entry at once, to learn which entries are committed. The appends tell all peers
     * that it won.
     */
    static Leader elected(RaftState s) {
        Invariant.check(s.votedFor() == s.self(), "leader-voted-for-itself", s.votedFor(), s.self());
        var leader = new Leader(s);
        leader.append(Entry.Type.NORMAL, List.of(Payload.EMPTY));
        leader.replication.sendAll(true);
        return leader;
    }

    // ---- time

    @Override
    public Role tick() {
        replication.tick();
        if (departing()) {
            return depart();
        }
        if (++ticksSinceQuorumCheck >= state.config().electionTicks()) {
            ticksSinceQuorumCheck = 0;
            if (!replication.majorityHeard() && state.config().checkQuorum()) {
                return giveUp();
            }
        }
        if (transferTo != 0) {
            if (++transferTicks >= state.config().electionTicks()) {
                endTransfer(); // thesis §3.10: the target has failed; go on leading
            } else {
                continueTransfer(); // TimeoutNow was lost, or the target must apply a change of members first
            }
        } else if (ownDiskStandsStill()) {
            handOver();
        }
        if (++ticksSinceHeartbeat >= state.config().heartbeatTicks()) {
            ticksSinceHeartbeat = 0;
            replication.heartbeat(reads.running());
        }
        return this;
    }

    // ---- messages

    @Override
    public Role receive(Message message) {
        switch (message) {
            case Message.AppendEntriesReply reply -> onAppendReply(reply);
            case Message.HeartbeatReply reply -> {
                replication.onHeartbeatReply(reply.from());
                reads.confirm(reply.from(), reply.readRound());
                continueReads();
            }
            case Message.RequestVote request -> answer(request);
            case Message.ForwardedProposal forwarded -> {
                if (state.membership().contains(forwarded.from())) {
                    take(forwarded);
                }
            }
            case Message.ReadIndexRequest request -> ask(new ReadIndexQueue.Read(request.from(), request.readId()));
            // §5.2: at most one leader can be elected in a given term.
            case Message.AppendEntries append -> onOtherLeader(append.from());
            case Message.Heartbeat heartbeat -> onOtherLeader(heartbeat.from());
            case Message.InstallSnapshot install -> onOtherLeader(install.from());
            // For followers and candidates, or late.
            case Message.RequestVoteReply ignored -> {}
            case Message.TimeoutNow ignored -> {}
            case Message.ReadIndexReply ignored -> {}
        }
        return this;
    }

    private void onOtherLeader(long from) {
        Invariant.check(false, "one-leader-per-term", state.self(), from);
    }

    private void onAppendReply(Message.AppendEntriesReply reply) {
        replication.onReply(reply);
        advanceCommit();
        if (reply.from() == transferTo) {
            continueTransfer();
        }
    }

    // ---- commit

    @Override
    public Role persisted() {
        advanceCommit();
        return this;
    }

    /**
     * §5.3, §5.4.2: entries that a majority has durably are committed. But only entries of this term are committed by
     * counting; older ones are committed along with them.
     */
    private void advanceCommit() {
        if (departing()) {
            return; // the next leader commits the remaining entries
        }
        long index = replication.majorityIndex();
        boolean more = index > state.commitIndex() && state.log().termAt(index) == state.currentTerm();
        if (more) {
            uncommittedBytes -= state.log().sizeBytes(state.commitIndex() + 1, index);
            state.commitTo(index);
        }
        if (state.settledCommit() > toldCommit) {
            toldCommit = state.settledCommit();
            replication.sendAll(true);
        }
        if (more) {
            continueReads();
        }
    }

    private boolean hasCommittedInOwnTerm() {
        return state.commitIndex() >= firstOwnIndex;
    }

    // ---- proposals

    @Override
    public Role propose(Entry.Type type, List<Payload> payloads) {
        take(new Message.ForwardedProposal(state.self(), state.self(), state.currentTerm(), type, payloads));
        return this;
    }

    /**
     * Takes or refuses a proposal. A refused proposal of another member is mostly dropped silently. Two cases are told:
     * a conf change that only has to wait, since its sender can not tell until when, and a proposal for which there is
     * no room, since its client can try later.
     */
    private void take(Message.ForwardedProposal proposal) {
        long firstIndex = state.log().lastIndex() + 1;
        DropReason refused = accept(proposal);
        boolean own = proposal.from() == state.self();
        boolean told = own || refused == DropReason.CONF_CHANGE_PENDING || refused == DropReason.LOG_FULL;
        if (refused != null && told) {
            state.tell(new Effect.ProposalDropped(proposal.from(), refused, proposal.payloads()));
        } else if (own && state.log().lastIndex() >= firstIndex) {
            state.tell(new Effect.Appended(firstIndex, proposal.payloads().size(), state.currentTerm()));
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
        long openBytes = uncommittedBytes + lateBytes;
        boolean tooMuch = openBytes > 0 && openBytes + bytes > state.config().maxUncommittedBytes();
        if (tooMuch || state.logIsFull()) {
            return DropReason.LOG_FULL;
        }
        if (transferTo != 0) {
            late.add(proposal);
            lateBytes += bytes;
            return null;
        }
        append(type, proposal.payloads());
        replication.sendAll(false);
        return null;
    }

    /** §5.3, Leader Append-Only: nothing is ever changed or deleted here. */
    private void append(Entry.Type type, List<Payload> payloads) {
        Invariant.check(
                state.log().lastIndex() == ownLastIndex,
                "leader-append-only",
                state.log().lastIndex(),
                ownLastIndex);
        Invariant.check(
                type != Entry.Type.CONF_CHANGE || !state.hasUnappliedConfChange(),
                "one-conf-change-at-a-time",
                ownLastIndex,
                payloads.size());
        List<Entry> entries = new ArrayList<>(payloads.size());
        for (Payload payload : payloads) {
            var entry = new Entry(state.currentTerm(), ++ownLastIndex, type, payload);
            uncommittedBytes += entry.sizeBytes();
            entries.add(entry);
        }
        state.append(entries);
    }

    // ---- reads

    @Override
    public Role readIndex(long readId) {
        ask(new ReadIndexQueue.Read(state.self(), readId));
        return this;
    }

    private void ask(ReadIndexQueue.Read read) {
        if (!departing()
                && hasCommittedInOwnTerm()
                && ReadIndexQueue.isConfirmedByAsking(state.membership(), state.self(), read.from())) {
            answer(read, state.commitIndex());
            return;
        }
        reads.ask(read);
        continueReads();
    }

    /** Thesis §6.4: reads wait until an entry of this term is committed. Until then the commit index may be too low. */
    private void continueReads() {
        while (!departing()) {
            if (reads.isConfirmed(state.membership(), state.self())) {
                long readIndex = reads.readIndex();
                reads.finish().forEach(read -> answer(read, readIndex));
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

    private void answer(ReadIndexQueue.Read read, long readIndex) {
        if (read.from() == state.self()) {
            state.tellRead(new Effect.ReadReady(read.id(), readIndex));
        } else {
            state.send(
                    new Message.ReadIndexReply(state.self(), read.from(), state.currentTerm(), read.id(), readIndex));
        }
    }

    // ---- leadership transfer (thesis §3.10)

    @Override
    public Role transferLeadership(long to) {
        if (to == transferTo) {
            return this;
        }
        if (transferTo != 0) {
            endTransfer();
        }
        if (to == state.self()) {
            state.tell(new Effect.TransferEnded(to, true));
        } else if (to != 0 && (!state.membership().isVoter(to) || replication.isSentTheStore(to))) {
            state.tell(new Effect.TransferEnded(to, false));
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

    private boolean ownDiskStandsStill() {
        return ownDisk.standsStill(
                state.durableIndex(),
                state.log().lastIndex(),
                state.commitIndex(),
                state.config().electionTicks());
    }

    /** Hands over to the voter that has written most of the log. If that failed, not to the same voter again. */
    private void handOver() {
        heir = replication.mostAdvancedVoter(heir);
        if (heir != 0 && heir != state.self()) {
            state.tell(new Effect.HeldUpByDisk(heir));
            transferLeadership(heir);
        }
    }

    private void endTransfer() {
        state.tell(new Effect.TransferEnded(transferTo, false));
        transferTo = 0;
        lateBytes = 0;
        List<Message.ForwardedProposal> waiting = List.copyOf(late);
        late.clear();
        waiting.forEach(this::take);
    }

    // ---- peers and membership

    @Override
    public OptionalLong matchIndex(long member) {
        return state.membership().contains(member)
                ? OptionalLong.of(replication.matchIndex(member))
                : OptionalLong.empty();
    }

    @Override
    public void peerUnreachable(long peer) {
        replication.onUnreachable(peer);
    }

    @Override
    public long neededFromIndex() {
        return replication.neededFromIndex();
    }

    @Override
    public void logRead(Event.LogRead read) {
        replication.onLogRead(read);
    }

    @Override
    public void snapshotSent(Event.SnapshotSent sent) {
        replication.onSnapshotSent(sent);
    }

    @Override
    public Role membershipChanged() {
        if (departing()) {
            return this;
        }
        if (transferTo != 0 && (!state.isVoter() || !state.membership().isVoter(transferTo))) {
            endTransfer();
        }
        if (!state.isVoter()) {
            return depart();
        }
        replication.membershipChanged();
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
    private Role giveUp() {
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
    private Role depart() {
        if (++departureTicks > state.config().electionTicks()
                || state.membership().voters().isEmpty()) {
            return follow(0);
        }
        replication.heartbeat(0);
        // That voter has all committed entries: a majority had them, and so had a voter besides this leader.
        state.send(new Message.TimeoutNow(state.self(), replication.mostAdvancedVoter(0), state.currentTerm()));
        return this;
    }

    private boolean departing() {
        return departureTicks > 0;
    }

    /** A running transfer may be the reason for the new term. So the follower watches which member has won. */
    @Override
    public Follower follow(long leader) {
        long awaited = transferTo;
        transferTo = 0;
        return new Follower(state, leader, awaited);
    }

    @Override
    public void leave() {
        for (ReadIndexQueue.Read read : reads.giveUp()) {
            if (read.from() == state.self()) { // followers drop theirs when they see the new term
                state.tell(new Effect.ReadDropped(read.id()));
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
