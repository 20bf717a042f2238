package io.actd.raft;

import java.util.HashMap;
import java.util.Map;

/** The answers to one election or pre-vote, counted with the present membership. Answers of learners do not count. */
final class VoteTracker {
    enum Outcome {
        PENDING,
        WON,
        LOST
    }

    private final Map<Long, Boolean> votes = new HashMap<>();

    /** Records an answer. Only the first answer of a member counts. */
    void record(long voter, boolean granted) {
        votes.putIfAbsent(voter, granted);
    }

    boolean hasVoted(long voter) {
        return votes.containsKey(voter);
    }

    /** §5.2: won with a majority; lost when a majority has denied or too few are left. */
    Outcome outcome(Membership membership) {
        int granted = 0;
        int missing = 0;
        for (long voter : membership.voters()) {
            Boolean vote = votes.get(voter);
            if (vote == null) {
                missing++;
            } else if (vote) {
                granted++;
            }
        }
        if (granted >= membership.quorum()) {
            return Outcome.WON;
        }
        return granted + missing < membership.quorum() ? Outcome.LOST : Outcome.PENDING;
    }
}
