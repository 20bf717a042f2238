package io.actd.actors.member;

import io.actd.actors.api.TransferReason;
import io.actd.protocol.peer.PeerProto.Health;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Decides whether the leadership should leave this member, and who gets it in any handover (ADR 26). It is a pure function of what the
 * voters report. It only compares, so nothing moves while all of them are equally slow.
 *
 * @param own this member's last report
 * @param others the other voters that are connected
 * @param marginMillis a difference of two delays that does not matter
 */
public record LeaderPolicy(Health own, List<Voter> others, long marginMillis) {
    /** A heartbeat interval so long that no voter is slower than another. */
    public static final Duration IGNORE_DELAYS = Duration.ofDays(365);

    /** A delay is clearly longer than another if it exceeds this multiple of it by the margin. */
    private static final int FACTOR = 3;

    private static final long MIN_MARGIN_MILLIS = 50;

    private static final List<Delay> DELAYS = List.of(
            new Delay(TransferReason.SLOW_CPU, Health::getCpuMillis),
                    new Delay(TransferReason.SLOW_WAL, Health::getWalMillis),
            new Delay(TransferReason.SLOW_STORE, Health::getStoreMillis),
                    new Delay(TransferReason.SLOW_LINKS, Health::getLinkMillis));

    private record Delay(TransferReason reason, ToLongFunction<Health> millis) {}

    /**
     * Another voter.
     *
     * @param health the default instance if it reports none, as in release 0.3.0
     * @param reachable the advice of Pekko Cluster
     */
    public record Voter(long id, Health health, long connectedNanos, boolean reachable) {
        /** Returns whether it reports that it serves clients. */
        public boolean isServing() {
            return health.getSentNanos() != 0 && !health.getStarting() && !health.getUnfit();
        }
    }

    /** A voter that should lead instead of this member. */
    public record Handover(Voter to, TransferReason reason) {}

    /** Returns the policy for what the member knows now. */
    public static LeaderPolicy of(MemberApi member, Duration heartbeat) {
        var connections = member.connections();
        LongFunction<Health> health =
                id -> Objects.requireNonNullElse(connections.healthOf(id), Health.getDefaultInstance());
        var others = member.state().membership().voters().stream()
                .filter(connections::isConnected)
                .map(id -> new Voter(
                        id,
                        health.apply(id),
                        connections.connectedNanos(id),
                        member.reachability().isReachable(id)));
        return new LeaderPolicy(
                health.apply(member.memberId()),
                others.toList(),
                Math.max(MIN_MARGIN_MILLIS, heartbeat.toMillis() / 2));
    }

    /** Returns the IDs of the other voters, the best successor first. */
    public List<Long> successors() {
        return ranked().map(Voter::id).toList();
    }

    /** Among equals, the voter that has been connected longest comes first, because one that has just restarted is still cold (spec OP-62). */
    private Stream<Voter> ranked() {
        return others.stream()
                .sorted(Comparator.comparing((Voter voter) -> voter.health().getUnfit())
                        .thenComparing(voter -> isSlowerThanAny(voter.health(), FACTOR, marginMillis))
                        .thenComparing(voter -> voter.health().getStarting())
                        .thenComparing(voter -> !voter.reachable())
                        .thenComparing(Voter::connectedNanos, Comparator.reverseOrder()));
    }

    /** Returns the best voter that is clearly faster than this member, if there is one. The voter {@code avoided} comes last. */
    public Optional<Handover> handover(long avoided) {
        return ranked().filter(Voter::isServing)
                .sorted(Comparator.comparing(voter -> voter.id() == avoided))
                .flatMap(voter ->
                        whySlower(own, voter.health(), FACTOR, marginMillis)
                                .map(reason -> new Handover(voter, reason))
                                .stream())
                .findFirst();
    }

    /** Returns whether this member would soon hand over if it became the leader. */
    public boolean prefersAnotherLeader() {
        return own.getUnfit() || handover(0).isPresent();
    }

    /** Returns whether this voter would soon hand over again, or is close to that. It should not get the leadership without need. */
    public boolean isSlow(long id) {
        return others.stream()
                .filter(voter -> voter.id() == id)
                .map(Voter::health)
                .anyMatch(health ->
                        whySlower(health, own, FACTOR - 1, marginMillis / 2).isPresent()
                                || isSlowerThanAny(health, FACTOR - 1, marginMillis / 2));
    }

    private boolean isSlowerThanAny(Health health, int factor, long margin) {
        return others.stream()
                .anyMatch(other -> other.isServing()
                        && whySlower(health, other.health(), factor, margin).isPresent());
    }

    /** The sum of the delays must be longer too, so that two members with different faults do not trade the leadership. */
    private static Optional<TransferReason> whySlower(Health one, Health other, int factor, long margin) {
        if (totalMillis(one) <= totalMillis(other) + margin) return Optional.empty();
        return DELAYS.stream()
                .filter(delay -> delay.millis().applyAsLong(one)
                        > factor * delay.millis().applyAsLong(other) + margin)
                .map(Delay::reason)
                .findFirst();
    }

    private static long totalMillis(Health health) {
        return DELAYS.stream()
                .mapToLong(delay -> delay.millis().applyAsLong(health))
                .sum();
    }
}
