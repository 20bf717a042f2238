package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.ProposalDropped;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One of the roles of §5.1, with its own state and event handlers. Behavior that several roles share is implemented
 * here.
 *
 * <p>A handler that can change the role returns the next one, which is often the same object. A replaced role object is
 * never reused, so it lives for one term at most.
 */
abstract sealed class Role permits Follower, Candidate, Leader {
    final RaftState state;

    Role(RaftState state) {
        this.state = state;
    }

    abstract RoleName name();

    /** Returns the leader of the current term, 0 if unknown. */
    long leader() {
        return 0;
    }

    /**
     * Returns whether a leader was in contact within the minimum election timeout (leader stickiness; §6, thesis
     * §4.2.3).
     */
    boolean hasCurrentLeader() {
        return false;
    }

    /** Returns the last pre-vote request that was ignored because of the current leader; null if there is none. */
    @Nullable
    RequestVote ignoredPreVote() {
        return null;
    }

    abstract Role tick();

    /** Handles a message of the current term, a pre-vote request, or a granted pre-vote. */
    abstract Role receive(Message message);

    /** Returns the next role after entries, a term or a vote have become durable. */
    abstract Role onPersisted();

    /** Returns the next role after a conf change or a snapshot is applied. */
    abstract Role onMembershipChanged();

    /** Drops the proposal, unless the role knows a leader. */
    void propose(Entry.Type type, List<Payload> payloads) {
        drop(DropReason.NO_LEADER, payloads);
    }

    /** Drops the read, unless the role knows a leader. */
    void readIndex(long readId) {
        state.report(new Effect.ReadDropped(readId));
    }

    /** Fails the requests that only this role could have completed, because another role replaces it. */
    void onExit() {}

    /** Starts an election (§5.2), with a pre-vote if so configured (thesis §9.6). */
    Role campaign() {
        if (!state.mayCampaign() || state.isCampaignPostponed()) return this;
        return state.config().preVote() ? Candidate.startPreVote(state) : Candidate.startElection(state, false);
    }

    /** Returns a follower of {@code leader} in the current term; 0 means that the leader is unknown. */
    Follower follow(long leader) {
        return new Follower(state, leader, 0);
    }

    /** Fails the transfer unless this member is the leader. */
    void transferLeadership(long to) {
        if (to != 0) state.report(new Effect.TransferEnded(to, false));
    }

    /** Lets a follower acknowledge an installed snapshot to its leader. */
    void onSnapshotInstalled() {}

    /** More entries are durable in the store, and have left the log. */
    void onCompacted() {}

    void drop(DropReason reason, List<Payload> payloads) {
        state.report(new ProposalDropped(state.self(), reason, payloads));
    }

    /** Responds to a vote or pre-vote request; returns true if it is granted. */
    boolean handleVoteRequest(RequestVote request) {
        // §5.4.1: deny if the local log is more up-to-date than the candidate's.
        boolean upToDate = request.last().compareTo(state.log().last()) >= 0;
        // §5.2: one vote per term, first come first served. A pre-vote is not binding, but must be for a later term
        // (thesis §9.6).
        boolean canVote = request.preVote()
                ? request.term() > state.currentTerm()
                : state.votedFor() == 0 || state.votedFor() == request.from();
        boolean granted = upToDate && canVote;
        if (granted && !request.preVote()) state.voteFor(request.from());
        // A granted pre-vote carries the requested term; any other response carries this member's term.
        long term = granted ? request.term() : state.currentTerm();
        state.send(new RequestVoteResponse(
                state.self(), request.from(), term, request.preVote(), granted, state.lastPublishable()));
        return granted;
    }
}
