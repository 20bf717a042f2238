package io.actd.simulation.mutation;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A failure of one seed, which both simulations print as {@code violation SEED WHAT} or {@code crash SEED WHAT}.
 *
 * @param crashed whether the simulation itself threw an exception
 * @param what the violation or the exception
 */
record FailedCheck(long seed, boolean crashed, String what) {
    private static final Pattern LINE = Pattern.compile("(violation|crash) (\\d+) (.*)", Pattern.DOTALL);

    /**
     * The violations that say nothing about a rule: a step of a scenario did not reach its situation, or the simulation
     * or the search for a linearization gave up.
     */
    private static final Pattern INCONCLUSIVE = Pattern.compile("^(SCENARIO|LIVELOCK|WINDOW UNKNOWN) ");

    /** The errors of the JVM, as when classes do not fit together. They also end a member or fail a call. */
    private static final Pattern JVM_ERROR = Pattern.compile("java\\.lang\\.(?!Assertion)\\w+Error");

    /**
     * Where a violation names its rule, the most specific first: an invariant of the product, a checker of the cluster,
     * and a property of the Raft core.
     */
    private static final List<Pattern> RULE_NAMES = List.of(
            Pattern.compile("invariant (\\S+) broken"),
            Pattern.compile("^([A-Z][A-Z_]+)\\b"),
            Pattern.compile("^([a-z][a-z ,-]+): "));

    /** Parses a line of output; empty if it reports no failure. */
    static Optional<FailedCheck> parse(String line) {
        var parts = LINE.matcher(line);
        if (!parts.matches()) return Optional.empty();
        boolean crashed = parts.group(1).equals("crash");
        return Optional.of(new FailedCheck(Long.parseLong(parts.group(2)), crashed, parts.group(3)));
    }

    /** Returns the name of the violated rule; empty if the seed failed in another way. */
    Optional<String> rule() {
        if (crashed
                || INCONCLUSIVE.matcher(what).find()
                || JVM_ERROR.matcher(what).find()) return Optional.empty();
        return RULE_NAMES.stream()
                .flatMap(name -> name.matcher(what).results())
                .map(found -> found.group(1))
                .findFirst();
    }
}
