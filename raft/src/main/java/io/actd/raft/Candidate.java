package io.actd.raft;

import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;
import java.util.HashMap;
import java.util.Map;

/**
 * The candidate role (§5.2): the member has incremented its term, voted for itself and requested votes from its peers.
 *
 * <p>A pre-candidate only checks whether it could win, so that a member returning from a partition does not disrupt the
 * leader (thesis §9.6). It keeps its term, and has nothing to persist.
 */
final class Candidate extends Role {
    private final boolean preVote;
    private final boolean leadershipTransfer;

    /** Whether each member has granted its vote. Only its first response counts. */
    private final Map<Long, Boolean> votes = new HashMap<>();

    private int electionTimeoutTicks;
    private int elapsedTicks;

    private Candidate(RaftState state, boolean preVote, boolean leadershipTransfer) {
        super(state);
        this.preVote = preVote;
        this.leadershipTransfer = leadershipTransfer;
        this.electionTimeoutTicks = state.randomElectionTimeout();
    }

    /** Requests pre-votes from all voters. A single voter starts the election immediately. */
    static Role startPreVote(RaftState state) {
        var role = new Candidate(state, true, false);
        role.votes.put(state.self(), true);
        role.requestMissingVotes();
        return role.tallyVotes();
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
        var role = new Candidate(state, false, leadershipTransfer);
        role.requestMissingVotes();
        return role;
    }

    private void requestMissingVotes() {
        for (long peer : state.membership().voters()) {
            if (peer != state.self() && !votes.containsKey(peer)) {
                var request = new RequestVote(
                        state.self(),
                        peer,
                        electionTerm(),
                        state.log().last(),
                        preVote,
                        leadershipTransfer,
                        state.lastPublishable());
                state.sendWhenDurable(request, preVote ? 0 : state.log().lastIndex());
            }
        }
    }

    private long electionTerm() {
        return preVote ? state.currentTerm() + 1 : state.currentTerm();
    }

    /**
     * Counts the votes, and returns the next role. §5.2: the member wins with a majority of the current voters, and
     * loses once that is no longer possible.
     */
    private Role tallyVotes() {
        if (state.membership().hasQuorum(id -> votes.getOrDefault(id, false))) {
            return preVote ? startElection(state, false) : Leader.becomeLeader(state);
        }
        boolean canWin = state.membership().hasQuorum(id -> votes.getOrDefault(id, true));
        return canWin ? this : follow(0);
    }

    @Override
    Role tick() {
        elapsedTicks++;
        if (elapsedTicks >= electionTimeoutTicks) {
            return campaign(); // §5.2: after a split vote, each candidate times out and starts a new election
        }
        if (preVote || state.isSelfVoteDurable()) {
            requestMissingVotes(); // §5.1: RPCs without a timely response are retried
        }
        return this;
    }

    @Override
    Role onPersisted() {
        if (preVote) return this;
        if (state.isSelfVoteDurable()) votes.putIfAbsent(state.self(), true);
        return tallyVotes();
    }

    @Override
    Role receive(Message message) {
        return switch (message) {
            case Message.RequestVoteResponse response ->
                preVote ? onPreVoteResponse(response) : onVoteResponse(response);
            case RequestVote request -> onVoteRequest(request);
            // §5.2: another candidate has won this term.
            case Message.AppendEntries append -> follow(append.from()).receive(append);
            case Message.Heartbeat heartbeat -> follow(heartbeat.from()).receive(heartbeat);
            case Message.InstallSnapshot install -> follow(install.from()).receive(install);
            case Message.TimeoutNow timeout -> preVote ? follow(timeout.from()).receive(timeout) : this;
            // Meant for a leader or a follower, or delayed.
            case Message.AppendEntriesResponse ignored -> this;
            case Message.HeartbeatResponse ignored -> this;
            case Message.ForwardedProposal ignored -> this;
            case Message.ReadIndexRequest ignored -> this;
            case Message.ReadIndexResponse ignored -> this;
        };
    }

    /**
     * Responds to another candidate, and returns the next role. A pre-candidate gives up if it grants a vote, since
     * that candidate may win. It also does if it grants a pre-vote to a higher id: otherwise two simultaneous
     * pre-candidates would both win the pre-vote and then split the vote.
     */
    private Role onVoteRequest(RequestVote request) {
        boolean granted = handleVoteRequest(request);
        return preVote && granted && (!request.preVote() || request.from() > state.self()) ? follow(0) : this;
    }

    private Role onPreVoteResponse(Message.RequestVoteResponse response) {
        boolean ofThisRound = response.preVote() && (!response.granted() || response.term() == electionTerm());
        if (ofThisRound) votes.putIfAbsent(response.from(), response.granted());
        return tallyVotes();
    }

    private Role onVoteResponse(Message.RequestVoteResponse response) {
        if (response.preVote()) return this; // belongs to the pre-vote that preceded this election
        if (state.config().preVote() && !response.granted() && !votes.containsKey(response.from())) {
            // A denial usually means a split vote: the voter has voted for itself and was denied by this member.
            // Neither needs to wait for a full election timeout. The next pre-vote round cannot split, so it picks one
            // of them. Without pre-votes, quick retries from a short log would keep resetting the timers of the others.
            electionTimeoutTicks = Math.min(electionTimeoutTicks, elapsedTicks + state.randomRetryTicks());
        }
        votes.putIfAbsent(response.from(), response.granted());
        return tallyVotes();
    }

    @Override
    Role onMembershipChanged() {
        return state.mayCampaign() ? tallyVotes() : follow(0);
    }

    @Override
    RoleName name() {
        return preVote ? RoleName.PRE_CANDIDATE : RoleName.CANDIDATE;
    }
}
