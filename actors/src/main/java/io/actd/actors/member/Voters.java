package io.actd.actors.member;

import io.actd.actors.api.HealthReport;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.protocol.peer.PeerProto.Health;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Compares this member with the other voters, by their last reports (ADR 26). Immutable.
 *
 * @param others the other voters that are connected
 * @param marginMillis a difference of two delays that does not matter
 */
public record Voters(HealthReport own, List<Voter> others, long marginMillis) {
    /** An election timeout so long that no voter is slower than another. */
    public static final Duration IGNORE_DELAYS = Duration.ofDays(365);

    /** A delay is clearly longer than another if it exceeds this multiple of it by the margin. */
    private static final int FACTOR = 3;

    private static final long MIN_MARGIN_MILLIS = 50;

    /** A member that uses less of one core is not busy. */
    private static final int BUSY_CPU_PERCENT = 30;

    /** The margin of a busy member is so much wider that only a fault exceeds it, such as a disk that hangs. */
    private static final int BUSY_MARGINS = 60;

    private static final List<Delay> DELAYS = List.of(
            new Delay(TransferReason.SLOW_CPU, Health::getCpuMillis),
            new Delay(TransferReason.SLOW_WAL, Health::getWalMillis),
            new Delay(TransferReason.SLOW_STORE, Health::getStoreMillis),
            new Delay(TransferReason.SLOW_LINKS, Health::getLinkMillis));

    private record Delay(TransferReason reason, ToLongFunction<Health> millis) {}

    /**
     * Another voter.
     *
     * @param reachable the advice of Pekko Cluster
     */
    public record Voter(long id, HealthReport report, long connectedNanos, boolean reachable) {
        public Health measured() {
            return report.measured();
        }
    }

    /** Returns what the member knows now. */
    public static Voters of(MemberApi member, Duration electionTimeout) {
        var connections = member.connections();
        var others = member.state().membership().voters().stream()
                .filter(connections::isConnected)
                .map(id -> new Voter(
                        id,
                        connections.healthOf(id),
                        connections.connectedNanos(id),
                        member.reachability().isReachable(id)));
        return new Voters(
                connections.healthOf(member.memberId()),
                others.toList(),
                Math.max(MIN_MARGIN_MILLIS, electionTimeout.toMillis() / 20));
    }

    /** Returns how many of the other voters have such a report. */
    public long count(Predicate<HealthReport> kind) {
        return others.stream().map(Voter::report).filter(kind).count();
    }

    /**
     * Returns the IDs of the other voters, the best successor first. Among equals, the voter that has been connected
     * longest comes first, because one that has just restarted is still cold (spec OP-62).
     */
    public List<Long> successors() {
        return others.stream()
                .sorted(Comparator.comparing((Voter voter) -> voter.report().isUnfit())
                        .thenComparing(voter -> isSlowerThanAny(voter.measured(), FACTOR, marginMillis))
                        .thenComparing(voter -> voter.measured().getStarting())
                        .thenComparing(voter -> !voter.reachable())
                        .thenComparing(Voter::connectedNanos, Comparator.reverseOrder()))
                .map(Voter::id)
                .toList();
    }

    /** Returns in which respect this member is clearly slower than a voter, if it is. */
    public Optional<TransferReason> whySlowerThan(Voter voter) {
        return whySlower(own.measured(), voter.measured(), FACTOR, marginMillis);
    }

    /** Returns whether this member does much more work than another, so that its load explains its delays. */
    public boolean isBusierThan(HealthReport other) {
        return isBusier(own.measured(), other.measured());
    }

    /** Returns whether this member would soon hand over if it became the leader. */
    public boolean prefersAnotherLeader() {
        return own.isUnfit() || isSlowerThanAny(own.measured(), FACTOR, marginMillis);
    }

    /** Returns whether this voter would soon hand over again, or is close to that. */
    public boolean isSlow(long id) {
        return others.stream()
                .filter(voter -> voter.id() == id)
                .map(Voter::measured)
                .anyMatch(health -> whySlower(health, own.measured(), FACTOR - 1, marginMillis / 2)
                                .isPresent()
                        || isSlowerThanAny(health, FACTOR - 1, marginMillis / 2));
    }

    private boolean isSlowerThanAny(Health health, int factor, long margin) {
        return count(other -> other.isWell()
                        && whySlower(health, other.measured(), factor, margin).isPresent())
                > 0;
    }

    /**
     * Returns the first delay in which one member is much slower than the other; empty if there is none. The sum must
     * be longer too, so that two members with different faults do not trade the leadership.
     */
    private static Optional<TransferReason> whySlower(Health one, Health other, int factor, long usualMargin) {
        long margin = isBusier(one, other) ? BUSY_MARGINS * usualMargin : usualMargin;
        if (totalMillis(one) <= totalMillis(other) + margin) return Optional.empty();
        return DELAYS.stream()
                .filter(delay -> delay.millis().applyAsLong(one)
                        > factor * delay.millis().applyAsLong(other) + margin)
                .map(Delay::reason)
                .findFirst();
    }

    private static boolean isBusier(Health one, Health other) {
        return one.getCpuPercent() >= Math.max(BUSY_CPU_PERCENT, 1.25 * other.getCpuPercent());
    }

    private static long totalMillis(Health health) {
        return DELAYS.stream()
                .mapToLong(delay -> delay.millis().applyAsLong(health))
                .sum();
    }
}
