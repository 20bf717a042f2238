package io.actd.actors.api;

import io.actd.protocol.peer.PeerProto.Health;
import java.util.EnumSet;
import java.util.Set;

/**
 * What a member announces about itself to all its peers (ADR 26).
 *
 * @param measured its delays and indexes
 */
public record HealthReport(Health measured, Set<Problem> problems) {
    /** Stands for the report of a member that has not announced itself yet. */
    public static final HealthReport NONE =
            new HealthReport(Health.newBuilder().setStarting(true).build(), Set.of());

    /** Decodes an announcement. */
    public static HealthReport decode(Health health) {
        var problems = EnumSet.allOf(Problem.class);
        problems.removeIf(problem -> (health.getProblems() & problem.bit) == 0);
        if (problems.size() < Integer.bitCount(health.getProblems())) problems.add(Problem.UNKNOWN);
        return new HealthReport(health, problems);
    }

    /** Returns the announcement. */
    public Health.Builder encode() {
        int bits = problems.stream().mapToInt(problem -> problem.bit).sum();
        return measured.toBuilder().setProblems(bits);
    }

    /** Returns whether the member should not lead. */
    public boolean isUnfit() {
        return problems.contains(Problem.STOPPING) || problems.stream().anyMatch(Problem::isFault);
    }

    /** Returns whether the member serves all calls, however slowly. */
    public boolean serves() {
        return !measured.getStarting() && problems.stream().allMatch(problem -> problem.error() == null);
    }

    /** Returns whether the member could take over the leadership and the clients of another one. */
    public boolean isWell() {
        return serves() && !isUnfit();
    }
}
