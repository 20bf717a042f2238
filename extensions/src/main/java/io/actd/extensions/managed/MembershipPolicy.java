package io.actd.extensions.managed;

import static io.actd.extensions.managed.MemberView.Flag.CAUGHT_UP;
import static io.actd.extensions.managed.MemberView.Flag.DOWN;
import static io.actd.extensions.managed.MemberView.Flag.DRAINING;
import static io.actd.extensions.managed.MemberView.Flag.KNOWS_MEMBERSHIP;
import static io.actd.extensions.managed.MemberView.Flag.OUTDATED;
import static io.actd.extensions.managed.MemberView.Flag.REACHABLE;
import static io.actd.extensions.managed.MemberView.Flag.REPLACES_LOST_DISK;
import static io.actd.extensions.managed.MemberView.Flag.RESPONDING;
import static io.actd.extensions.managed.MemberView.Flag.SLOW;
import static io.actd.extensions.managed.MemberView.Flag.STARTING;
import static io.actd.extensions.managed.MemberView.Flag.STOPPING;
import static io.actd.extensions.managed.MemberView.Flag.WAITING_TO_STOP;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.protocol.extension.MembershipEvent.Cause;
import io.actd.protocol.extension.MembershipSettings;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A pure function from the leader's view of the cluster to the next membership change (ADR 20).
 *
 * <p>One entry changes one voter, so a vote moves in two steps. A silent voter is demoted first, because the opposite
 * order would need three of four votes and stop if the standby failed. A live voter is demoted last. The second step
 * follows from the number of voters.
 */
final class MembershipPolicy {
    /** @param movingFrom see {@link ClusterView#movingFrom}, after this change */
    record Decision(Action action, MemberView member, Cause cause, String reason, long movingFrom) {}

    /** A member may get a vote after it has been stable for this many election timeouts. */
    private static final int STANDBY_TIMEOUTS = 2;
    /** Leadership moves to the preferred zone after a voter there has been stable for this many election timeouts. */
    private static final int LEADER_TIMEOUTS = 5;

    private static final int MAX_BACKOFF_DOUBLINGS = 10;

    /** Low ordinals first, as in {@code actd-2, actd-10}: a StatefulSet stops the highest ones when it shrinks. */
    private static final Comparator<MemberView> BY_NAME = Comparator.comparingInt(
                    (MemberView member) -> member.name().length())
            .thenComparing(MemberView::name);

    private final ClusterView view;
    private final MembershipSettings settings;
    private final List<MemberView> voters;
    private final List<MemberView> standbys;

    private MembershipPolicy(ClusterView view) {
        this.view = view;
        this.settings = view.settings();
        this.voters = view.voters();
        this.standbys = view.replicas().stream().filter(this::isHealthy).toList();
    }

    /** Returns the next change; empty if there is nothing to do, or nothing that is safe. */
    static Optional<Decision> decide(ClusterView view) {
        return new MembershipPolicy(view).decide();
    }

    private Optional<Decision> decide() {
        if (!hasQuorum(voters, voter -> voter.is(RESPONDING))) return Optional.empty();
        if (settings.getPaused()) return view.movingFrom() == 0 ? restoreLostVote() : restoreVoterCount();
        return restoreVoterCount()
                .or(this::replaceSilentVoter)
                .or(this::replaceLeavingVoter)
                .or(this::removeReplica)
                .or(this::balanceZones)
                .or(this::moveLeader);
    }

    // ---- rules

    private Optional<Decision> restoreVoterCount() {
        if (voters.size() == settings.getVoters()) return Optional.empty();
        var source = view.members().stream()
                .filter(member -> member.id() == view.movingFrom())
                .findAny();
        var count = "the cluster has " + voters.size() + " of " + settings.getVoters() + " wanted voters";
        if (voters.size() < settings.getVoters()) {
            // The last standby is better spent on a voter that is down than on a larger quorum.
            if (voters.size() % 2 == 1 && standbys.size() < 2 && voters.stream().anyMatch(voter -> voter.is(DOWN))) {
                return Optional.empty();
            }
            var reason =
                    source.map(member -> "takes the vote of " + member.name()).orElse(count);
            return bestStandby(voters, source.map(MemberView::zone).orElse(""))
                    .map(standby -> new Decision(Action.PROMOTE, standby, Cause.VOTER_COUNT, reason, 0));
        }
        var surplus = Collections.min(
                voters,
                first(voter -> !voter.is(RESPONDING))
                        .thenComparing(first(voter -> voter.is(STOPPING)))
                        .thenComparing(first(voter -> voter.is(DRAINING)))
                        .thenComparing(first(voter -> voter.id() == view.movingFrom()))
                        .thenComparing(first(voter -> !voter.is(CAUGHT_UP)))
                        .thenComparingInt(voter -> imbalance(without(voter)))
                        .thenComparing(first(voter -> voter.id() != view.leader()))
                        .thenComparing(BY_NAME.reversed()));
        if (!hasQuorum(without(surplus), voter -> voter.is(RESPONDING) && voter.is(CAUGHT_UP))) return Optional.empty();
        if (surplus.id() == view.leader() && !view.transferFailed()) {
            return transfer(voter -> true, Cause.VOTER_COUNT, surplus.name() + " is to give up its vote");
        }
        var reason = surplus.id() == view.movingFrom() ? "another member has taken its vote" : count;
        return Optional.of(new Decision(Action.DEMOTE, surplus, Cause.VOTER_COUNT, reason, 0));
    }

    /**
     * Promotes a replica that has replaced a lost disk, if voters are missing. A wiped voter joins as a replica.
     * Without its vote, the next step of a rollout would cost the quorum, so this is done even while paused.
     */
    private Optional<Decision> restoreLostVote() {
        return standbys.stream()
                .filter(standby -> standby.is(REPLACES_LOST_DISK) && voters.size() < settings.getVoters())
                .min(BY_NAME)
                .map(standby ->
                        new Decision(Action.PROMOTE, standby, Cause.VOTER_COUNT, "it has replaced a lost disk", 0));
    }

    private Optional<Decision> replaceSilentVoter() {
        // Until the promotion, the remaining voters must keep running.
        var remaining = voters.stream().filter(voter -> voter.isAvailable() || voter.is(WAITING_TO_STOP));
        if (standbys.isEmpty() || remaining.count() <= (voters.size() - 1) / 2) return Optional.empty();
        return voters.stream()
                .filter(voter -> voter.is(DOWN))
                .sorted(Comparator.comparing(MemberView::silent).reversed())
                .flatMap(voter -> demoteIfDue(voter).stream())
                .findFirst();
    }

    private Optional<Decision> demoteIfDue(MemberView voter) {
        BiFunction<Cause, String, Optional<Decision>> demote =
                (cause, reason) -> Optional.of(new Decision(Action.DEMOTE, voter, cause, reason, voter.id()));
        if (isOverdue(voter, settings.getVoterGraceMillis())) return demote.apply(Cause.SILENT, silence(voter));
        if (voter.is(DRAINING)) return demote.apply(Cause.DRAINED, "it is being drained");
        if (isQuorumStopping()) {
            return demote.apply(Cause.STOPPING, "it is down, and a voter that the quorum needs is stopping");
        }
        return Optional.empty();
    }

    private Optional<Decision> replaceLeavingVoter() {
        if (voters.size() > settings.getVoters() || !voters.stream().allMatch(voter -> voter.is(RESPONDING))) {
            return Optional.empty();
        }
        boolean stopping = isQuorumStopping();
        return voters.stream()
                .filter(voter -> voter.is(stopping ? STOPPING : DRAINING))
                .min(first(voter -> voter.id() != view.leader()).thenComparing(BY_NAME.reversed()))
                .flatMap(voter -> bestStandby(without(voter), voter.zone())
                        .map(standby -> stopping
                                ? move(voter, standby, Cause.STOPPING, ", which is stopping")
                                : move(voter, standby, Cause.DRAINED, ", which is being drained")));
    }

    /**
     * Chooses a drained or long silent replica to remove. Waits until the live voters know that the member is a
     * replica, so that none of them asks a removed member for its vote.
     */
    private Optional<Decision> removeReplica() {
        if (!voters.stream()
                .allMatch(voter -> voter.is(KNOWS_MEMBERSHIP) || voter.silent().isPositive())) {
            return Optional.empty();
        }
        for (var replica : view.replicas()) {
            if (replica.is(DRAINING)) {
                return Optional.of(
                        new Decision(Action.REMOVE, replica, Cause.DRAINED, "it was drained", view.movingFrom()));
            }
            if (isOverdue(replica, settings.getReplicaGraceMillis())) {
                return Optional.of(
                        new Decision(Action.REMOVE, replica, Cause.SILENT, silence(replica), view.movingFrom()));
            }
        }
        return Optional.empty();
    }

    /**
     * Chooses the move of a vote that best spreads the voters over the zones, if any improves on the present. During
     * the move, one zone may have half of the votes. So it starts only while all voters are healthy.
     */
    private Optional<Decision> balanceZones() {
        if (voters.size() != settings.getVoters()
                || !voters.stream()
                        .allMatch(voter -> isHealthy(voter) && !voter.zone().isEmpty())) {
            return Optional.empty();
        }
        var sources = voters.stream()
                .sorted(first(voter -> voter.id() != view.leader()).thenComparing(BY_NAME.reversed()))
                .toList();
        var targets = standbys.stream()
                .filter(standby -> !standby.zone().isEmpty() && !isBackingOff(standby))
                .sorted(byAdvice())
                .toList();
        Decision best = null;
        int lowest = imbalance(voters);
        for (var standby : targets) {
            for (var voter : sources) {
                int after = imbalance(with(without(voter), standby));
                if (after >= lowest) continue;
                lowest = after;
                best = move(voter, standby, Cause.ZONES, " from zone " + voter.zone() + " to zone " + standby.zone());
            }
        }
        return Optional.ofNullable(best);
    }

    /**
     * Chooses a transfer of the leadership to the preferred zone, if one is due. Writes wait during a transfer, so one
     * that has failed is not repeated soon.
     */
    private Optional<Decision> moveLeader() {
        if (view.transferFailed()
                || voters.stream().anyMatch(voter -> voter.id() == view.leader() && isInLeaderZone(voter))) {
            return Optional.empty();
        }
        return transfer(
                voter -> isPreferredLeader(voter)
                        && isHealthy(voter)
                        && isStable(voter, LEADER_TIMEOUTS)
                        && !isBackingOff(voter),
                Cause.ZONES,
                "zone " + settings.getLeaderZone() + " is preferred");
    }

    // ---- choices

    private Optional<MemberView> bestStandby(List<MemberView> otherVoters, String preferredZone) {
        return standbys.stream()
                .min(first(standby -> !isBackingOff(standby))
                        .thenComparingInt(standby -> imbalance(with(otherVoters, standby)))
                        .thenComparing(first(standby -> standby.zone().equals(preferredZone)))
                        .thenComparing(byAdvice()));
    }

    private static Comparator<MemberView> byAdvice() {
        return first(member -> member.is(REACHABLE))
                .thenComparing(first(member -> !member.is(OUTDATED)))
                .thenComparing(BY_NAME);
    }

    /**
     * Chooses a suitable voter to take over the leadership, if there is one. The leader's own policy ranks the
     * successors. This one only prefers those that will keep their vote and the leadership.
     */
    private Optional<Decision> transfer(Predicate<MemberView> suitable, Cause cause, String reason) {
        return voters.stream()
                .filter(voter -> view.successors().contains(voter.id()) && voter.isAvailable() && voter.is(CAUGHT_UP))
                .filter(suitable)
                .min(first(this::isHealthy)
                        .thenComparing(first(this::isPreferredLeader))
                        .thenComparingInt(voter -> view.successors().indexOf(voter.id())))
                .map(voter -> new Decision(Action.TRANSFER_LEADERSHIP, voter, cause, reason, view.movingFrom()));
    }

    private boolean isPreferredLeader(MemberView voter) {
        return isInLeaderZone(voter) && !voter.is(SLOW) && !voter.is(STARTING);
    }

    private static Decision move(MemberView voter, MemberView standby, Cause cause, String why) {
        return new Decision(Action.PROMOTE, standby, cause, "takes the vote of " + voter.name() + why, voter.id());
    }

    /**
     * Returns a score that is lowest if the voters are spread evenly, and among such sets, if one of them can lead from
     * the preferred zone.
     */
    private int imbalance(List<MemberView> members) {
        var zones = HashMultiset.create(Lists.transform(members, MemberView::zone));
        int squares = zones.stream().mapToInt(zones::count).sum();
        return 2 * squares + (members.stream().anyMatch(this::isInLeaderZone) ? 0 : 1);
    }

    // ---- conditions

    private boolean isHealthy(MemberView member) {
        return member.isAvailable()
                && member.is(CAUGHT_UP)
                && !member.is(DRAINING)
                && isStable(member, STANDBY_TIMEOUTS);
    }

    private boolean isStable(MemberView member, int electionTimeouts) {
        return member.stable().compareTo(view.electionTimeout().multipliedBy(electionTimeouts)) >= 0;
    }

    /**
     * Returns whether to avoid giving this member a vote for now. A member that has failed as a voter is avoided until
     * it has been stable for 2, 8, 32, … grace periods.
     */
    private boolean isBackingOff(MemberView member) {
        int doublings = Math.min(2 * member.failures() - 1, MAX_BACKOFF_DOUBLINGS);
        return member.failures() > 0 && member.stable().toMillis() < settings.getVoterGraceMillis() << doublings;
    }

    /**
     * Returns whether a member has been silent for its whole grace period. If Pekko Cluster still reaches the member,
     * its process is alive and gets one more grace period of a voter.
     */
    private boolean isOverdue(MemberView member, long graceMillis) {
        return member.silent().toMillis() >= graceMillis + (member.is(REACHABLE) ? settings.getVoterGraceMillis() : 0);
    }

    private boolean isQuorumStopping() {
        return voters.stream().anyMatch(voter -> voter.is(WAITING_TO_STOP))
                && !hasQuorum(voters, voter -> voter.isAvailable() && voter.is(CAUGHT_UP));
    }

    private boolean isInLeaderZone(MemberView member) {
        return !member.zone().isEmpty() && member.zone().equals(settings.getLeaderZone());
    }

    private static boolean hasQuorum(List<MemberView> voters, Predicate<MemberView> counts) {
        return voters.stream().filter(counts).count() > voters.size() / 2;
    }

    private static String silence(MemberView member) {
        return "no response for " + member.silent().toSeconds() + " s";
    }

    private static Comparator<MemberView> first(Predicate<MemberView> preferred) {
        return Comparator.comparing(member -> !preferred.test(member));
    }

    private List<MemberView> without(MemberView voter) {
        return voters.stream().filter(other -> other.id() != voter.id()).toList();
    }

    private static List<MemberView> with(List<MemberView> members, MemberView added) {
        return Stream.concat(members.stream(), Stream.of(added)).toList();
    }
}
