package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.ReadDropped;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.invariant.Invariant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The follower role (§5.1): responds to candidates and leaders, forwards client requests to the leader, and campaigns
 * when the leader is silent.
 */
final class Follower extends Role {

    /** The time that each voter gets to win after the leader has gone down, before the next one campaigns. */
    private static final int TICKS_PER_CANDIDATE = 2;

    private final ForwardedReads reads;
    private final int electionTimeoutTicks;
    private long leader;

    /** [volatile] the highest index that the leader has announced, and up to which the logs are known to match. */
    private long announcedIndex;

    /** Ticks since the last message from the leader or the last granted vote (§5.2). */
    private int elapsedTicks;

    /**
     * Target of the leadership transfer that was in progress when this member stepped down; 0 if none, or once the
     * result is reported.
     */
    private long transferTo;

    /** The leader is gone or silent, and {@link #elapsedTicks} was set for this member's turn to campaign. */
    private boolean leaderDown;

    /**
     * The last pre-vote request since the leader's last message. Its sender may have noticed earlier that the leader is
     * down.
     */
    private Message.@Nullable RequestVote ignoredPreVote;

    /** The last append was not acknowledged; see {@link RaftState#isApplyingBacklog}. */
    private boolean withholdsAcknowledgement;

    Follower(RaftState state, long leader, long transferTo) {
        super(state);
        this.leader = leader;
        this.transferTo = transferTo;
        this.electionTimeoutTicks = state.randomElectionTimeout();
        this.reads = new ForwardedReads(state.randomReadSequence());
    }

    @Override
    Role tick() {
        elapsedTicks++;
        if (reads.tick(state.config().electionTicks())) requestReadIndex();
        if (leader != 0 && !hasCurrentLeader() && state.config().preVote()) return onLeaderDown(false);
        // A member without a store lets the others campaign first. It must campaign too, because its log may be the
        // longest. Without pre-votes it cannot wait, because each of their attempts would restart its timer.
        boolean waits = state.isStoreLost() && state.config().preVote();
        if (elapsedTicks < electionTimeoutTicks + (waits ? state.config().electionTicks() : 0)) return this;
        Role next = campaign(); // §5.2: an election timeout without communication means there is no viable leader
        if (next == this) { // a learner, or a conf change or snapshot is still being applied
            reportTransferResult(false);
            forgetLeader();
        }
        return next;
    }

    @Override
    Role receive(Message message) {
        switch (message) {
            case Message.RequestVote request -> {
                boolean granted = handleVoteRequest(request);
                if (granted && !request.preVote()) {
                    elapsedTicks = 0; // §5.2: granting a vote counts as communication
                } else if (!granted && leaderDown && isNeededByAnyCandidate()) {
                    return campaign(); // its log is the longer one
                }
            }
            case AppendEntries append -> {
                onLeaderContact(append.from());
                if (append.entries().isEmpty() || state.acceptsEntries()) { // otherwise the leader resends them
                    append(append);
                }
            }
            case Message.Heartbeat heartbeat -> {
                onLeaderContact(heartbeat.from());
                checkNoRollback(heartbeat.commitIndex());
                commitTo(heartbeat.commitIndex());
                state.send(new Message.HeartbeatResponse(
                        state.self(),
                        heartbeat.from(),
                        state.currentTerm(),
                        heartbeat.readRound(),
                        state.neededSnapshotIndex()));
            }
            case Message.InstallSnapshot install -> {
                onLeaderContact(install.from());
                install(install);
            }
            case Message.TimeoutNow timeout -> {
                onLeaderContact(timeout.from());
                if (state.mayCampaign()) {
                    return Candidate.startElection(
                            state, true); // thesis §3.10: no pre-vote, because the leader requested it
                }
            }
            case Message.ReadIndexResponse response ->
                reads.complete(
                        response.readId(),
                        readId -> state.releaseRead(new Effect.ReadReady(readId, response.readIndex())));
            // Meant for a candidate or a leader. The sender of a proposal or a read still believes that this member is
            // the leader; the request is retried.
            case Message.RequestVoteResponse ignored -> {}
            case AppendEntriesResponse ignored -> {}
            case Message.HeartbeatResponse ignored -> {}
            case Message.ForwardedProposal ignored -> {}
            case Message.ReadIndexRequest ignored -> {}
        }
        return this;
    }

    /**
     * Forgets a leader whose process is gone, and shortens the election timeout. The remaining voters campaign in
     * descending order of their IDs, the first one at once, so that they do not split the vote. If none of them wins,
     * the next attempts follow after randomized timeouts (§5.2).
     */
    Role onLeaderDown(boolean campaignsLast) {
        long former = leader;
        long ahead = state.membership().voters().stream()
                .filter(voter -> voter != former && (campaignsLast || voter > state.self()))
                .count();
        forgetLeader();
        leaderDown = true;
        elapsedTicks = electionTimeoutTicks - TICKS_PER_CANDIDATE * (int) ahead;
        return ahead == 0 && !state.isStoreLost() ? campaign() : this;
    }

    private boolean isNeededByAnyCandidate() {
        return state.membership().voters().size() - 1 <= state.membership().quorum();
    }

    void onPreVoteIgnored(Message.RequestVote request) {
        ignoredPreVote = request;
    }

    @Override
    Message.@Nullable RequestVote ignoredPreVote() {
        return leader == 0 ? null : ignoredPreVote;
    }

    private void onLeaderContact(long from) {
        Invariant.check(leader == 0 || leader == from, "one-leader-per-term", leader, from);
        elapsedTicks = 0;
        leader = from;
        leaderDown = false;
        ignoredPreVote = null;
        reportTransferResult(transferTo == from);
    }

    /**
     * Throws {@link LogRollbackException} if the log ends before an index that this member has acknowledged. A
     * heartbeat commits only entries that this member has acknowledged to the leader in this term, so the log must hold
     * them.
     */
    private void checkNoRollback(long acknowledgedIndex) {
        long lastIndex = state.log().lastIndex();
        if (acknowledgedIndex > lastIndex) {
            throw new LogRollbackException("this disk was rolled back to an earlier state: its log ends at entry "
                    + lastIndex + ", but this member has acknowledged entry " + acknowledgedIndex);
        }
    }

    /**
     * Throws {@link LogRollbackException} if an entry of the leader contradicts the committed ones. Terms never
     * decrease along a log, so up to the commit index the leader cannot have an entry of a later term than the last
     * committed one (§5.4). It can if a majority was rolled back to older copies of their disks than this member.
     */
    private void checkNoConflictWithCommitted(EntryId ofLeader) {
        long committed = state.commitIndex();
        if (ofLeader.index() > committed || !state.log().hasTermAt(committed)) return;
        long committedTerm = state.log().termAt(committed); // 0 in a store from etcd 3.4, which records no term
        if (committedTerm > 0 && ofLeader.term() > committedTerm) {
            throw new LogRollbackException("the other members were rolled back to an earlier state: the leader has"
                    + " replaced entry " + ofLeader.index() + ", which this member has committed");
        }
    }

    /** Handles an AppendEntries RPC as its receiver (Figure 2). */
    private void append(AppendEntries received) {
        checkNoConflictWithCommitted(received.previous());
        received.entries().forEach(entry -> checkNoConflictWithCommitted(entry.id()));
        AppendEntries request = skipCommitted(received);
        EntryId previous = request.previous();
        if (previous.index() < state.commitIndex()) {
            // A delayed message. Committed entries are identical on all members (§5.4), so acknowledging them is
            // enough.
            if (!received.notice()) acknowledgeDurable(request.from(), state.commitIndex());
            return;
        }
        if (!state.log().matches(previous)) {
            reject(request);
            return;
        }
        long lastNew = previous.index() + request.entries().size();
        boolean appended = appendNew(request.entries());
        commitTo(Math.min(request.leaderCommit(), lastNew)); // §5.3: never beyond the last new entry
        announcedIndex = Math.max(announcedIndex, Math.min(received.announcedIndex(), lastNew));
        commitAnnounced();
        // These entries are committed without this member. Without an acknowledgement, the leader's window fills.
        withholdsAcknowledgement = lastNew < request.leaderCommit() && state.isApplyingBacklog();
        if (withholdsAcknowledgement) return;
        if (appended) {
            state.sendWhenDurable(
                    acceptance(request.from(), lastNew), lastNew); // the leader counts it towards the majority
        } else if (!received.notice()) {
            acknowledgeDurable(request.from(), lastNew);
        }
    }

    @Override
    void onCompacted() {
        if (!withholdsAcknowledgement || leader == 0 || state.isApplyingBacklog()) return;
        withholdsAcknowledgement = false;
        acknowledgeDurable(leader, state.commitIndex());
    }

    @Override
    Role onPersisted() {
        commitAnnounced();
        return this;
    }

    /**
     * Commits the entries that are durable both here and on the leader (ADR 27). Like the leader, it counts only the
     * replicas of an entry of the current term (§5.4.2).
     */
    private void commitAnnounced() {
        long index = Math.min(announcedIndex, state.durableIndex());
        if (index > state.commitIndex() && state.log().termAt(index) == state.currentTerm()) state.commitTo(index);
    }

    /**
     * Drops the entries up to the commit index from a request that also has later ones. Committed entries may not be
     * locally durable yet. The leader then resends them, and would do so forever if the whole message were ignored.
     */
    private AppendEntries skipCommitted(AppendEntries request) {
        List<Entry> entries = request.entries();
        long skipped = state.commitIndex() - request.previous().index();
        if (skipped <= 0 || skipped >= entries.size()) return request;
        EntryId previous = entries.get((int) skipped - 1).id();
        List<Entry> rest = entries.subList((int) skipped, entries.size());
        return new AppendEntries(request.from(), request.to(), request.term(), previous, rest, request.leaderCommit());
    }

    /**
     * Keeps matching entries, truncates the log at the first conflict, and appends the rest (§5.3). Returns false if
     * nothing was new.
     */
    private boolean appendNew(List<Entry> entries) {
        int skipped = 0;
        while (skipped < entries.size()
                && state.log().matches(entries.get(skipped).id())) {
            skipped++;
        }
        if (skipped == entries.size()) return false; // a delayed message must not truncate later entries
        List<Entry> missing = entries.subList(skipped, entries.size());
        long from = missing.get(0).index();
        if (from <= state.log().lastIndex()) state.truncateFrom(from);
        state.append(missing);
        return true;
    }

    /** Acknowledges immediately what is already durable. A write in flight sends its own acknowledgement later. */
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
        if (index > state.commitIndex()) state.commitTo(index);
    }

    /** Handles an InstallSnapshot RPC as its receiver (§7). */
    private void install(Message.InstallSnapshot request) {
        SnapshotMetadata snapshot = request.snapshot();
        checkNoConflictWithCommitted(snapshot.id());
        if (state.needs(snapshot)) {
            // The snapshot is acknowledged once it is installed. Until then, a repeated request gets the old position
            // as its response, which tells the leader to keep waiting.
            if (!state.install(snapshot, request.from()) && !state.wasAbandoned(snapshot)) {
                acknowledgeDurable(request.from(), state.commitIndex());
            }
            return;
        }
        // The log already covers the snapshot, which therefore only advances the commit index.
        commitTo(snapshot.index());
        acknowledgeDurable(request.from(), state.commitIndex());
    }

    @Override
    void onSnapshotInstalled() {
        if (leader != 0) acknowledgeDurable(leader, state.commitIndex());
    }

    @Override
    void propose(Entry.Type type, List<Payload> payloads) {
        boolean removed =
                !state.membership().voters().isEmpty() && !state.membership().contains(state.self());
        if (removed) drop(DropReason.NOT_A_MEMBER, payloads);
        else if (leader == 0) drop(DropReason.NO_LEADER, payloads);
        else state.send(new Message.ForwardedProposal(state.self(), leader, state.currentTerm(), type, payloads));
    }

    @Override
    void readIndex(long readId) {
        if (leader == 0) {
            dropRead(readId);
        } else {
            reads.register(readId, this::dropRead);
            requestReadIndex();
        }
    }

    private void requestReadIndex() {
        state.send(new Message.ReadIndexRequest(state.self(), leader, state.currentTerm(), reads.newestNumber()));
    }

    private void dropRead(long readId) {
        state.report(new ReadDropped(readId));
    }

    private void forgetLeader() {
        leader = 0;
        reads.abortAll(this::dropRead);
    }

    private void reportTransferResult(boolean completed) {
        if (transferTo != 0) {
            state.report(new Effect.TransferEnded(transferTo, completed));
            transferTo = 0;
        }
    }

    @Override
    void onExit() {
        reportTransferResult(false);
        forgetLeader();
    }

    @Override
    Role onMembershipChanged() {
        return this;
    }

    @Override
    RoleName name() {
        return RoleName.FOLLOWER;
    }

    @Override
    long leader() {
        return leader;
    }

    @Override
    boolean hasCurrentLeader() {
        return leader != 0 && elapsedTicks < state.config().electionTicks();
    }
}
