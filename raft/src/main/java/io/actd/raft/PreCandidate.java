package io.actd.raft;

import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;

/**
 * The pre-candidate role: checks whether it could win an election before it increments its term, so that a member
 * returning from a partition does not disrupt the leader (thesis §9.6). It has nothing to persist.
 */
final class PreCandidate implements Role {
    private final RaftState state;
    private final VoteTracker votes = new VoteTracker();
    private final int electionTimeoutTicks;
    private int elapsedTicks;

    private PreCandidate(RaftState state) {
        this.state = state;
        this.electionTimeoutTicks = state.randomElectionTimeout();
    }

    /** Requests pre-votes from all voters. A single voter starts the election immediately. */
    static Role startPreVote(RaftState state) {
        var role = new PreCandidate(state);
        role.votes.record(state.self(), true);
        role.requestMissingVotes();
        return role.tallyVotes();
    }

    private void requestMissingVotes() {
        for (long peer : state.membership().voters()) {
            if (!votes.hasVoted(peer)) {
                state.send(new RequestVote(
                        state.self(),
                        peer,
                        state.currentTerm() + 1,
                        state.log().last(),
                        true,
                        false,
                        state.lastPublishable()));
            }
        }
    }

    private Role tallyVotes() {
        return switch (votes.outcome(state.membership())) {
            case WON -> Candidate.startElection(state, false);
            case LOST -> follow(0);
            case PENDING -> this;
        };
    }

    @Override
    public Role tick() {
        elapsedTicks++;
        if (elapsedTicks >= electionTimeoutTicks) {
            return campaign();
        }
        requestMissingVotes(); // a voter that still hears the old leader does not respond, but that may change soon
        return this;
    }

    @Override
    public Role receive(Message message) {
        return switch (message) {
            case Message.RequestVoteResponse response -> onVoteResponse(response);
            // Granting a vote aborts this campaign, since that candidate may win. So does granting a pre-vote to a
            // higher id: otherwise two simultaneous pre-candidates would both win the pre-vote and then split the vote.
            case RequestVote request ->
                handleVoteRequest(request) && (!request.preVote() || request.from() > state.self()) ? follow(0) : this;
            case Message.AppendEntries append -> follow(append.from()).receive(append);
            case Message.Heartbeat heartbeat -> follow(heartbeat.from()).receive(heartbeat);
            case Message.InstallSnapshot install -> follow(install.from()).receive(install);
            case Message.TimeoutNow timeout -> follow(timeout.from()).receive(timeout);
            // Meant for a leader, or delayed.
            case Message.AppendEntriesResponse ignored -> this;
            case Message.HeartbeatResponse ignored -> this;
            case Message.ForwardedProposal ignored -> this;
            case Message.ReadIndexRequest ignored -> this;
            case Message.ReadIndexResponse ignored -> this;
        };
    }

    private Role onVoteResponse(Message.RequestVoteResponse response) {
        boolean ofThisRound = response.preVote() && (!response.granted() || response.term() == state.currentTerm() + 1);
        if (ofThisRound) {
            votes.record(response.from(), response.granted());
        }
        return tallyVotes();
    }

    @Override
    public Role onMembershipChanged() {
        return state.mayCampaign() ? tallyVotes() : follow(0);
    }

    @Override
    public RaftState state() {
        return state;
    }

    @Override
    public RoleName name() {
        return RoleName.PRE_CANDIDATE;
    }
}
