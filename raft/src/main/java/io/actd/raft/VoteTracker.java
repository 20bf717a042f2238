package io.actd.raft;

import java.util.HashMap;
import java.util.Map;

/** The votes of one election or pre-vote, tallied against the current membership. Votes of learners do not count. */
final class VoteTracker {
    enum Outcome {
        PENDING,
        WON,
        LOST
    }

    private final Map<Long, Boolean> votes = new HashMap<>();

    /** Records a vote. Only a member's first response counts. */
    void record(long voter, boolean granted) {
        votes.putIfAbsent(voter, granted);
    }

    boolean hasVoted(long voter) {
        return votes.containsKey(voter);
    }

    /** §5.2: won with a majority; lost once a majority is no longer possible. */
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
