package io.actd.simulation.check;

import java.util.function.BiPredicate;

/**
 * What a scenario expects of a managed cluster between two points in virtual time.
 *
 * @param holds compares the observations at these two points
 */
public record Expectation(
        int fromSeconds, int toSeconds, String description, BiPredicate<Observation, Observation> holds) {
    /**
     * The cluster at one point in time.
     *
     * @param revision the highest revision that any member has had
     * @param started the number of processes that run a member
     */
    public record Observation(MembershipState membership, long revision, long started) {}

    /**
     * The members match this pattern, in the format of {@link MembershipState#toString}, whose parentheses are literal.
     */
    public static Expectation members(int atSeconds, String pattern) {
        var regex = pattern.replace("(", "\\(").replace(")", "\\)");
        return new Expectation(atSeconds, atSeconds, "members " + pattern, (from, to) -> to.membership()
                .toString()
                .matches(regex));
    }

    /** Only this number of processes have bootstrapped, joined or restarted a member. */
    public static Expectation started(int atSeconds, int count) {
        return new Expectation(atSeconds, atSeconds, count + " started members", (from, to) -> to.started() == count);
    }

    /** At most this number of membership events occur. */
    public static Expectation changesAtMost(int fromSeconds, int toSeconds, int count) {
        return new Expectation(
                fromSeconds,
                toSeconds,
                "at most " + count + " changes",
                (from, to) -> to.membership().eventsAfter(from.membership()).size() <= count);
    }

    /** The cluster commits writes. */
    public static Expectation writes(int fromSeconds, int toSeconds) {
        return new Expectation(fromSeconds, toSeconds, "writes", (from, to) -> to.revision() > from.revision());
    }

    /** The cluster commits a write or a membership change. */
    public static Expectation commits(int fromSeconds, int toSeconds) {
        return new Expectation(
                fromSeconds,
                toSeconds,
                "a commit",
                (from, to) -> to.revision() > from.revision()
                        || to.membership().version() > from.membership().version());
    }

    /** The cluster commits no write. */
    public static Expectation noWrites(int fromSeconds, int toSeconds) {
        return new Expectation(fromSeconds, toSeconds, "no writes", (from, to) -> to.revision() == from.revision());
    }
}
