package io.actd.actors.api;

import com.google.common.collect.Sets;
import io.actd.protocol.ByteSizes;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What is wrong with this member, and what that means for its clients (ADR 26).
 *
 * @param problems iterates from the most severe one
 * @param othersMayServe whether a client that this member cannot serve should try another one
 * @param leaderlessTimeouts the whole election timeouts since it had a leader, up to {@link #MAX_LEADERLESS_TIMEOUTS}
 * @param missingBytes the further disk space that the member needs; 0 if it has enough
 */
public record Fitness(Set<Problem> problems, boolean othersMayServe, int leaderlessTimeouts, long missingBytes) {
    /** The fitness of a member without a problem. */
    public static final Fitness WELL = new Fitness(Set.of(), false, 0, 0);

    /** After this many election timeouts, etcd ends the streams that require a leader (spec W-29). */
    public static final int MAX_LEADERLESS_TIMEOUTS = 3;

    public Fitness {
        problems = Sets.immutableEnumSet(problems);
    }

    public boolean has(Problem problem) {
        return problems.contains(problem);
    }

    /** Returns the most severe problem of a kind, or null if there is none. */
    public @Nullable Problem find(Predicate<Problem> kind) {
        return problems.stream().filter(kind).findFirst().orElse(null);
    }

    /** Returns the fault for which load balancers should avoid the member, or null if there is none. */
    public @Nullable Problem whyNotReady() {
        return find(problem -> problem.isFault() && (problem.error() != null || problem.isSlowness()));
    }

    /** Describes one of the problems for operators. */
    public String describe(Problem problem) {
        return switch (problem) {
            case FULL_DISK, NO_ROOM_FOR_SNAPSHOT, LOW_DISK ->
                problem.text() + ", and it needs " + ByteSizes.text(missingBytes) + " more";
            default -> problem.text();
        };
    }
}
