package io.actd.raft;

import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The Raft core of one member: a deterministic state machine from {@link Event}s to {@link Effect}s. Not thread-safe.
 */
public final class Raft {
    private final RaftState state;
    private Role role;

    /**
     * Starts as a follower from the recovered state. The first step emits the entries that are committed but not
     * applied.
     */
    public Raft(RaftConfig config, RecoveredState recovered, RandomGenerator random) {
        state = new RaftState(config, recovered, random);
        role = new Follower(state, 0, 0); // §5.2: servers start up as followers
    }

    /**
     * Processes one event and returns the effects that the caller must execute, in this order: notifications for the
     * caller; at most one {@code Persist}; messages and I/O requests; at most one {@code Commit}; reads that may run.
     *
     * @throws LogRollbackException if the leader shows that this member has lost entries that it acknowledged
     */
    public List<Effect> on(Event event) {
        boolean saveCommit = false;
        switch (event) {
            case Event.Tick tick -> {
                saveCommit = true;
                state.tick();
                becomeAndReconsiderPreVote(role::tick);
            }
            case Event.Receive receive -> receive(receive.message());
            case Event.Propose propose -> role.propose(propose.type(), propose.payloads());
            case Event.ReadIndex read -> role.readIndex(read.readId());
            case Event.Persisted persisted -> {
                state.onPersisted(persisted.last());
                become(role.onPersisted());
            }
            case Event.Applied applied -> state.onApplied(applied.index());
            case Event.MembershipApplied applied -> {
                if (state.applyMembership(applied.index(), applied.membership())) become(role.onMembershipChanged());
            }
            case Event.Compact compact -> {
                saveCommit =
                        true; // a snapshot record is valid only if the saved commit index has reached it (spec FM-29)
                state.compact(compact, retainAfterIndex());
                role.onCompacted();
            }
            case Event.LogRead read -> ifLeading(peers -> peers.onLogRead(read));
            case Event.Campaign campaign -> become(role.campaign());
            case Event.TransferLeadership transfer -> role.transferLeadership(transfer.to());
            case Event.PeerUnreachable unreachable -> ifLeading(peers -> peers.onUnreachable(unreachable.peer()));
            case Event.PeerDown down -> onPeerDown(down);
            case Event.SuccessorsRanked ranked -> ifLeading(peers -> peers.setSuccessors(ranked.voters()));
            case Event.SnapshotSent sent -> ifLeading(peers -> peers.onSnapshotSent(sent));
            case Event.SnapshotInstalled installed -> {
                saveCommit = true;
                state.onSnapshotInstalled(installed.snapshot());
                role.onSnapshotInstalled();
                become(role.onMembershipChanged());
            }
            case Event.SnapshotAbandoned abandoned -> state.onSnapshotAbandoned();
            case Event.StoreLost lost -> state.onStoreLost(lost.appliedIndex());
            case Event.StoreRecovered recovered -> {
                // The proposals that a leader has deferred meanwhile are repeated in the next term.
                if (state.isStoreLost() && role instanceof Leader) become(role.follow(0));
                state.onStoreRecovered();
            }
        }
        return state.finish(saveCommit);
    }

    /** Runs the action only on the leader, because no other role tracks its peers. */
    private void ifLeading(Consumer<Replication> action) {
        if (role instanceof Leader leader) action.accept(leader.replication);
    }

    private void onPeerDown(Event.PeerDown down) {
        if (role instanceof Follower follower
                && follower.leader() == down.peer()
                && state.config().preVote()) {
            becomeAndReconsiderPreVote(() -> follower.onLeaderDown(down.campaignsLast()));
        }
    }

    /**
     * Enters the role that a step returns. If the step gives up the leader, responds to the candidate that has done so
     * a moment earlier.
     */
    private void becomeAndReconsiderPreVote(Supplier<Role> step) {
        RequestVote ignored = role.ignoredPreVote();
        become(step.get());
        if (ignored != null && role.leader() == 0) receive(ignored);
    }

    private void become(Role next) {
        if (next != role) {
            role.onExit();
            role = next;
        }
    }

    /**
     * Applies the term rule (§5.1), which is the same for all messages and roles. Then the role handles the message.
     */
    private void receive(Message message) {
        if (message.to() != state.self()) return;
        if (message instanceof RequestVote request && isOvertakenCandidate(request)) state.postponeCampaign();
        if (message.term() > state.currentTerm()) {
            if (message instanceof RequestVote request && !request.leadershipTransfer() && role.hasCurrentLeader()) {
                if (role instanceof Follower follower && request.preVote()) follower.onPreVoteIgnored(request);
                return; // §6, thesis §4.2.3: a member with a current leader neither votes nor adopts the term
            }
            if (!carriesFutureTerm(message)) {
                state.enterTerm(message.term());
                become(role.follow(leaderOf(message)));
            }
        } else if (message.term() < state.currentTerm()) {
            learnCommittedChange(message);
            rejectStale(message);
            return;
        }
        learnCommittedChange(message);
        become(role.receive(message));
    }

    /**
     * Returns true if only this member's own elections keep it from voting for the candidate. Without pre-vote, a
     * member with an outdated membership raises its term at every timeout, and does not tell the voters that it does
     * not know. Such a voter learns the term from the denial, but would find a later one at its next attempt unless
     * this member waits.
     */
    private boolean isOvertakenCandidate(RequestVote request) {
        return !state.config().preVote()
                && request.term() <= state.currentTerm()
                && !state.membership().isVoter(request.from())
                && request.last().compareTo(state.log().last()) >= 0;
    }

    /**
     * Commits a conf change that the sender of a vote message knows to be committed. Otherwise a learner that is
     * unaware of its promotion could deny every vote for its longer log, and never campaign itself.
     */
    private void learnCommittedChange(Message message) {
        EntryId committed =
                switch (message) {
                    case RequestVote request -> request.committed();
                    case RequestVoteResponse response -> response.committed();
                    default -> EntryId.ZERO;
                };
        if (committed.index() <= state.commitIndex() || role instanceof Leader) return;
        // §5.3: an earlier entry of the same term precedes the committed one in the log of that term's leader.
        EntryId held = state.log().lastNotAfter(committed.index(), committed.term());
        if (held.term() != committed.term() || !state.log().hasConfChangeBetween(state.commitIndex(), held.index())) {
            return;
        }
        // Only the leaders from the sender's term on are certain to have these entries (§5.4), so follow no earlier
        // one.
        if (carriesFutureTerm(message) && message.term() - 1 > state.currentTerm()) {
            state.enterTerm(message.term() - 1);
            become(role.follow(0));
        }
        state.commitTo(held.index());
    }

    /**
     * Returns whether the message's term must not be adopted. Thesis §9.6: a pre-vote and its grant carry a term that
     * no member is in yet. A denial carries the term of its sender.
     */
    private static boolean carriesFutureTerm(Message message) {
        return switch (message) {
            case RequestVote request -> request.preVote();
            case RequestVoteResponse response -> response.preVote() && response.granted();
            default -> false;
        };
    }

    private static long leaderOf(Message message) {
        return switch (message) {
            case Message.AppendEntries append -> append.from();
            case Message.Heartbeat heartbeat -> heartbeat.from();
            case Message.InstallSnapshot install -> install.from();
            case Message.TimeoutNow timeout -> timeout.from();
            default -> 0;
        };
    }

    /**
     * Rejects a request with a stale term (§5.1). The response carries the current term, which makes an old leader step
     * down. This also applies if a partitioned follower incremented its term alone; otherwise the two would ignore each
     * other forever.
     */
    private void rejectStale(Message message) {
        long self = state.self();
        long to = message.from();
        switch (message) {
            case RequestVote request ->
                state.send(new RequestVoteResponse(
                        self, to, state.currentTerm(), request.preVote(), false, state.lastPublishable()));
            case Message.AppendEntries ignored -> sendTermTo(to);
            case Message.Heartbeat ignored -> sendTermTo(to);
            case Message.InstallSnapshot ignored -> sendTermTo(to);
            default -> {} // stale responses, and requests that their senders retry
        }
    }

    private void sendTermTo(long oldLeader) {
        state.send(new AppendEntriesResponse(state.self(), oldLeader, state.currentTerm(), 0, true, EntryId.ZERO));
    }

    /** Returns this member's role after the last event. */
    public Effect.RoleName role() {
        return role.name();
    }

    /** Returns the latest term seen, which is persistent and monotonic. */
    public long currentTerm() {
        return state.currentTerm();
    }

    /** Returns the ID of the known leader, 0 if none. */
    public long leader() {
        return role.leader();
    }

    /** Returns the highest index known to be committed, which is volatile and monotonic. */
    public long commitIndex() {
        return state.commitIndex();
    }

    /** Returns the index up to which followers may commit before this leader does (ADR 27); 0 in other roles. */
    public long announcedIndex() {
        return role instanceof Leader leader ? leader.announced.highest() : 0;
    }

    /**
     * Returns the read index for a request that {@code peer} has forwarded in {@code term}. Empty unless that request
     * confirms the leadership of this member (ADR 7).
     */
    public OptionalLong confirmedReadIndex(long peer, long term) {
        return role instanceof Leader leader && term == state.currentTerm() && leader.isConfirmedByRequestOf(peer)
                ? OptionalLong.of(leader.currentReadIndex())
                : OptionalLong.empty();
    }

    /**
     * Returns the highest index that is both committed and durable in the local log; monotonic. The state machine may
     * apply later entries, but it must not make them durable, because a restart needs the last applied entry in the
     * log.
     */
    public long persistedIndex() {
        return Math.min(state.commitIndex(), state.durableIndex());
    }

    /** Returns the ID of the last log entry, durable or not; that of the snapshot if no entry follows it. */
    public EntryId lastEntry() {
        return state.log().last();
    }

    /** Returns the index after which active peers still need the entries; {@link Long#MAX_VALUE} if none does. */
    public long retainAfterIndex() {
        return role instanceof Leader leader ? leader.replication.retainAfterIndex() : Long.MAX_VALUE;
    }

    /**
     * Returns the index at which the log of each inactive peer ends, if this leader has missed that peer for fewer than
     * {@code maxTicks}. For a peer that has not responded in this term, it is the end of this member's log at its
     * election. The list is empty in the other roles.
     */
    public List<Long> absentPeerIndices(long maxTicks) {
        return role instanceof Leader leader ? leader.replication.absentPeerIndices(maxTicks) : List.of();
    }

    /** Returns the size of the in-memory log. */
    public long logBytes() {
        return state.log().sizeBytes();
    }

    /** Returns the membership as of the last applied conf change or installed snapshot. */
    public Membership membership() {
        return state.membership();
    }

    /**
     * Returns the index of the last applied conf change or installed snapshot, and at least the applied index at the
     * start.
     */
    public long membershipIndex() {
        return state.membershipIndex();
    }

    /**
     * Returns the highest index known to be durable on {@code member}. Empty if it is not in the group, or if this
     * member is not the leader.
     */
    public OptionalLong matchIndex(long member) {
        return role instanceof Leader leader && state.membership().contains(member)
                ? OptionalLong.of(leader.replication.matchIndex(member))
                : OptionalLong.empty();
    }

    /**
     * Returns whether this member leads, and an entry that it appends now may reach {@code peer} only as part of a
     * snapshot.
     */
    public boolean mayNeedSnapshot(long peer) {
        return role instanceof Leader leader && leader.replication.mayNeedSnapshot(peer);
    }

    /** Returns whether this member leads, but appends no proposal because it is handing over its leadership. */
    public boolean isHandingOver() {
        return role instanceof Leader leader && leader.isHandingOver();
    }

    /** Returns whether this member leads, and {@code peer} has reported that it has lost its store. */
    public boolean hasLostStore(long peer) {
        return role instanceof Leader leader && leader.replication.hasLostStore(peer);
    }

    /** Returns true from {@link Event.StoreLost} until the store is replaced or recovered. */
    public boolean isStoreLost() {
        return state.isStoreLost();
    }
}
