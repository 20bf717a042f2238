package io.actd.raft;

import java.util.Collections;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The members of a Raft group. It changes by one member at a time (thesis §4.1), so old and new majorities always
 * overlap.
 *
 * @param voters ids of the voting members, in ascending unsigned order
 * @param learners ids of the members that receive the log without voting (thesis §4.2.1), disjoint from the voters
 */
public record Membership(SortedSet<Long> voters, SortedSet<Long> learners) {
    /** The membership before the first conf change. */
    public static final Membership EMPTY = of(Set.of(), Set.of());

    public Membership {
        voters = sorted(voters);
        learners = sorted(learners);
        if (!Collections.disjoint(voters, learners)) {
            throw new IllegalArgumentException("a member is voter and learner: " + voters + " " + learners);
        }
    }

    /**
     * Creates a membership from unsorted ids.
     *
     * @throws IllegalArgumentException if an id is in both sets
     */
    public static Membership of(Set<Long> voters, Set<Long> learners) {
        return new Membership(sorted(voters), sorted(learners));
    }

    /** Returns the number of voters that form a majority. */
    public int quorum() {
        return voters.size() / 2 + 1;
    }

    /** Returns whether a majority of the voters meets the condition. */
    public boolean hasQuorum(Predicate<Long> condition) {
        return voters.stream().filter(condition).count() >= quorum();
    }

    /** Returns whether {@code id} counts towards majorities; false for learners and unknown ids. */
    public boolean isVoter(long id) {
        return voters.contains(id);
    }

    /** Returns whether that member is the only voter, so that its disk alone is a majority. */
    public boolean isLoneVoter(long id) {
        return voters.size() == 1 && isVoter(id);
    }

    /** Returns whether {@code id} is a voter or a learner. */
    public boolean contains(long id) {
        return voters.contains(id) || learners.contains(id);
    }

    private static TreeSet<Long> sorted(Set<Long> ids) {
        var set = new TreeSet<>(Long::compareUnsigned);
        set.addAll(ids);
        return set;
    }
}
