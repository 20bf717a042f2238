package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.ReadDropped;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;
import java.util.List;

/**
 * Asks the other voters whether it could win, before it raises its term. So a member that comes back from a partition
 * disturbs no leader (thesis §9.6). Its messages promise nothing that has to be durable.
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

    /** Asks all voters; a lone voter goes on to the election at once. */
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
                        state.self(), peer, state.currentTerm() + 1, state.log().last(), true, false));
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
        requestMissingVotes(); // a voter that still hears the old leader does not answer, but may soon hear it no
                               // longer
        return this;
    }

    @Override
    public Role receive(Message message) {
        return switch (message) {
            case Message.RequestVoteResponse response -> onVoteResponse(response);
            // A vote given in this term ends this attempt, since that candidate may win. So does a pre-vote
            // given to a higher id: otherwise two members that ask at once would both win the pre-vote, and
            // then split the votes.
            case RequestVote request ->
                handleVoteRequest(request) && (!request.preVote() || request.from() > state.self()) ? follow(0) : this;
            case Message.AppendEntries append -> follow(append.from()).receive(append);
            case Message.Heartbeat heartbeat -> follow(heartbeat.from()).receive(heartbeat);
            case Message.InstallSnapshot install -> follow(install.from()).receive(install);
            case Message.TimeoutNow timeout -> follow(timeout.from()).receive(timeout);
            // For leaders, or late.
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
    public Role onPersisted() {
        return this;
    }

    @Override
    public Role onMembershipChanged() {
        return state.mayCampaign() ? tallyVotes() : follow(0);
    }

    @Override
    public Role propose(Entry.Type type, List<Payload> payloads) {
        drop(DropReason.NO_LEADER, payloads);
        return this;
    }

    @Override
    public Role readIndex(long readId) {
        state.report(new ReadDropped(readId));
        return this;
    }

    @Override
    public void onExit() {}

    @Override
    public RaftState state() {
        return state;
    }

    @Override
    public RoleName name() {
        return RoleName.PRE_CANDIDATE;
    }

    @Override
    public long leader() {
        return 0;
    }

    @Override
    public boolean hasCurrentLeader() {
        return false;
    }
}
