package io.actd.raft;

import io.actd.raft.Effect.DropReason;
import io.actd.raft.Effect.ProposalDropped;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import java.util.List;
import java.util.OptionalLong;

/**
 * One of the roles of §5.1, with its own data and its own rules. Rules that several roles share are here.
 *
 * <p>Each method handles one event and returns the role that the member has afterwards, often the same. A role object
 * that was replaced is never used again, so it lives for one term at most.
 */
sealed interface Role permits Follower, PreCandidate, Candidate, Leader {
    RaftState state();

    RoleName name();

    /** The leader of the present term as far as known, 0 if unknown. */
    long leader();

    /** Leader stickiness: a leader was heard within the minimum election timeout (§6, thesis §4.2.3). */
    boolean hasCurrentLeader();

    Role tick();

    /** A message of the present term; or a pre-vote, or the grant of one. */
    Role receive(Message message);

    /** Entries, a term or a vote became durable. */
    Role onPersisted();

    /** The membership has changed. */
    Role onMembershipChanged();

    Role propose(Entry.Type type, List<Payload> payloads);

    Role readIndex(long readId);

    /** The member leaves this role: answers the requests that only this role could have answered. */
    void onExit();

    /** §5.2: starts an election, with a pre-vote if so configured (thesis §9.6). */
    default Role campaign() {
        if (!state().mayCampaign()) {
            return this;
        }
        return state().config().preVote()
                ? PreCandidate.startPreVote(state())
                : Candidate.startElection(state(), false);
    }

    /** Follows {@code leader} in the present term, 0 if there is none yet. */
    default Follower follow(long leader) {
        return new Follower(state(), leader, 0);
    }

    /** Only a leader can hand leadership over. */
    default Role transferLeadership(long to) {
        if (to != 0) {
            state().report(new Effect.TransferEnded(to, false));
        }
        return this;
    }

    /** Only a leader knows how far its peers are. */
    default OptionalLong matchIndex(long member) {
        return OptionalLong.empty();
    }

    /** Only a leader looks after its peers. */
    default void onPeerUnreachable(long peer) {}

    /** Only a leader looks after its peers. */
    default void onLogRead(Event.LogRead read) {}

    /** Only a leader looks after its peers. */
    default void onSnapshotSent(Event.SnapshotSent sent) {}

    /** Peers need the log behind this index; only a leader looks after them. */
    default long retainAfterIndex() {
        return Long.MAX_VALUE;
    }

    /** The store is installed: a follower tells its leader what it now holds. */
    default void onSnapshotInstalled() {}

    default void drop(DropReason reason, List<Payload> payloads) {
        state().report(new ProposalDropped(state().self(), reason, payloads));
    }

    /** Answers a request for a vote or a pre-vote; true if it is granted. */
    default boolean handleVoteRequest(RequestVote request) {
        RaftState state = state();
        // §5.4.1: deny if the own log is more up-to-date than the candidate's.
        boolean upToDate = request.last().compareTo(state.log().last()) >= 0;
        // §5.2: one vote per term, first come first served. A pre-vote binds nobody, but asks for a later term (thesis
        // §9.6).
        boolean canVote = request.preVote()
                ? request.term() > state.currentTerm()
                : state.votedFor() == 0 || state.votedFor() == request.from();
        boolean granted = upToDate && canVote;
        if (granted && !request.preVote()) {
            state.voteFor(request.from());
        }
        // A granted pre-vote carries the requested term, any other answer the term of this member.
        long term = granted ? request.term() : state.currentTerm();
        state.send(new RequestVoteResponse(state.self(), request.from(), term, request.preVote(), granted));
        return granted;
    }
}
