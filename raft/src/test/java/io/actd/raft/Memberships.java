package io.actd.raft;

import java.util.TreeSet;

/** Derives the membership after one change. */
final class Memberships {
    private Memberships() {}

    static Membership withVoter(Membership before, long id) {
        return change(before, id, true, false);
    }

    static Membership withLearner(Membership before, long id) {
        return change(before, id, false, true);
    }

    static Membership without(Membership before, long id) {
        return change(before, id, false, false);
    }

    private static Membership change(Membership before, long id, boolean voter, boolean learner) {
        var voters = new TreeSet<>(before.voters());
        var learners = new TreeSet<>(before.learners());
        if (voter) voters.add(id);
        else voters.remove(id);
        if (learner) learners.add(id);
        else learners.remove(id);
        return new Membership(voters, learners);
    }
}
