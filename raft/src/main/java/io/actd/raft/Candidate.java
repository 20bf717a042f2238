package io.actd.raft;

import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;

/**
 * The candidate role (§5.2): the member has incremented its term, voted for itself and requested votes from its peers.
 */
final class Candidate implements Role {
    private final RaftState state;
    private final boolean leadershipTransfer;
    private final VoteTracker votes = new VoteTracker();
    private int electionTimeoutTicks;
    private int elapsedTicks;

    private Candidate(RaftState state, boolean leadershipTransfer) {
        this.state = state;
        this.leadershipTransfer = leadershipTransfer;
        this.electionTimeoutTicks = state.randomElectionTimeout();
    }

    /**
     * Starts an election (§5.2). The requests are sent, and the self-vote counts, only once the new term and the vote
     * are durable, because a member that loses its vote in a crash could vote twice.
     *
     * @param leadershipTransfer whether the previous leader requested this election (thesis §3.10)
     */
    static Role startElection(RaftState state, boolean leadershipTransfer) {
        state.enterTerm(state.currentTerm() + 1);
        state.voteFor(state.self());
        var role = new Candidate(state, leadershipTransfer);
        role.requestMissingVotes();
        return role;
    }

    private void requestMissingVotes() {
        for (long peer : state.membership().voters()) {
            if (peer != state.self() && !votes.hasVoted(peer)) {
                var request = new RequestVote(
                        state.self(),
                        peer,
                        state.currentTerm(),
                        state.log().last(),
                        false,
                        leadershipTransfer,
                        state.lastPublishable());
                state.sendWhenDurable(request, state.log().lastIndex());
            }
        }
    }

    private Role tallyVotes() {
        return switch (votes.outcome(state.membership())) {
            case WON -> Leader.becomeLeader(state);
            case LOST -> follow(0);
            case PENDING -> this;
        };
    }

    @Override
    public Role tick() {
        elapsedTicks++;
        if (elapsedTicks >= electionTimeoutTicks) {
            return campaign(); // §5.2: after a split vote, each candidate times out and starts a new election
        }
        if (state.isSelfVoteDurable()) {
            requestMissingVotes(); // §5.1: RPCs without a timely response are retried
        }
        return this;
    }

    @Override
    public Role onPersisted() {
        if (state.isSelfVoteDurable()) {
            votes.record(state.self(), true);
        }
        return tallyVotes();
    }

    @Override
    public Role receive(Message message) {
        return switch (message) {
            case Message.RequestVoteResponse response -> onVoteResponse(response);
            case RequestVote request -> {
                handleVoteRequest(request);
                yield this;
            }
            // §5.2: another candidate has won this term.
            case Message.AppendEntries append -> follow(append.from()).receive(append);
            case Message.Heartbeat heartbeat -> follow(heartbeat.from()).receive(heartbeat);
            case Message.InstallSnapshot install -> follow(install.from()).receive(install);
            // Meant for a leader or a follower, or delayed.
            case Message.AppendEntriesResponse ignored -> this;
            case Message.HeartbeatResponse ignored -> this;
            case Message.TimeoutNow ignored -> this;
            case Message.ForwardedProposal ignored -> this;
            case Message.ReadIndexRequest ignored -> this;
            case Message.ReadIndexResponse ignored -> this;
        };
    }

    private Role onVoteResponse(Message.RequestVoteResponse response) {
        if (response.preVote()) {
            return this; // belongs to the pre-vote that preceded this election
        }
        if (state.config().preVote() && !response.granted() && !votes.hasVoted(response.from())) {
            // A denial usually means a split vote: the voter has voted for itself and was denied by this member.
            // Neither needs to wait for a full election timeout. The next pre-vote round cannot split, so it picks one
            // of them. Without pre-votes, quick retries from a short log would keep resetting the timers of the others.
            electionTimeoutTicks = Math.min(electionTimeoutTicks, elapsedTicks + state.randomRetryTicks());
        }
        votes.record(response.from(), response.granted());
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
        return RoleName.CANDIDATE;
    }
}
