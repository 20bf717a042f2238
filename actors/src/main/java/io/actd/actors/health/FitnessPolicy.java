package io.actd.actors.health;

import static io.actd.actors.api.Problem.CORRUPT;
import static io.actd.actors.api.Problem.CUT_OFF;
import static io.actd.actors.api.Problem.DAMAGED_TABLE;
import static io.actd.actors.api.Problem.FAR_BEHIND;
import static io.actd.actors.api.Problem.FULL_DISK;
import static io.actd.actors.api.Problem.FULL_HEAP;
import static io.actd.actors.api.Problem.HUNG;
import static io.actd.actors.api.Problem.LOW_DISK;
import static io.actd.actors.api.Problem.LOW_HEAP;
import static io.actd.actors.api.Problem.NO_LEADER;
import static io.actd.actors.api.Problem.QUOTA;
import static io.actd.actors.api.Problem.SLOW_CPU;
import static io.actd.actors.api.Problem.SLOW_STORE;
import static io.actd.actors.api.Problem.STALLED;

import io.actd.actors.api.Fitness;
import io.actd.actors.api.HealthReport;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.Problem;
import io.actd.actors.health.Verdict.Alarm;
import io.actd.actors.health.Verdict.Condition;
import io.actd.actors.health.Verdict.Handover;
import io.actd.actors.health.Verdict.Repair;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.Voters;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a member does about its problems: what it serves, whom it hands over to, whether it raises NOSPACE, and
 * whether it gives up its store (ADR 26). {@link #decide} is a pure function, and an instance makes one decision.
 */
public final class FitnessPolicy {
    // The following times are in election timeouts.

    /** The peers that are up have connected to a new process. */
    private static final double CONNECTED_AFTER = 3;

    /** A member takes up to 1.2 to notice a silent leader, and its clients should have moved after 2. */
    private static final double CUT_OFF_AFTER = 0.7;

    /** A link is flapping if it has been down for this long twice. The reports of an election arrive sooner. */
    private static final double FLAP_AFTER = 0.2;

    /** For how long an interruption of the link to the leader is remembered. */
    public static final int FLAP_MEMORY = 5;

    /** A fault that all members have shows in their reports a little later, so a difference must last this long. */
    private static final double DIFFERENT_AFTER = 1.5;

    /** Limits the rate of handovers if the leadership itself makes each member slow. */
    private static final double MIN_LEADERSHIP = 5;

    /** For how long a member is slow before it is not ready, and for how long it keeps up before it is ready again. */
    private static final double DEGRADED_AFTER = 3;

    /** For how long a store is blocked before the member is not alive, if it is the only one and otherwise. */
    private static final double HUNG_AFTER = 6, ALL_HUNG_AFTER = 29;

    /** For how long a damaged member waits for a voter with an intact store. */
    private static final double NO_SOURCE_AFTER = 5;

    private static final Duration CLEAR_ALARM_AFTER = Duration.ofSeconds(3);

    /** The role of a member. One that is still joining counts as a learner. */
    public enum Role {
        LEADER,
        FOLLOWER,
        LEARNER,
        REPLICA
    }

    /**
     * What a member knows about itself.
     *
     * @param voters the number of voters in its cluster
     * @param found the problems that it has found, apart from those of {@code space}; with {@code CUT_OFF} if its
     *     leader does not hear it
     * @param alarmed whether its own alarm NOSPACE is active, or for a learner that of any member
     * @param mayClearAlarm whether an alarm is active that it is responsible for
     * @param sourceIndex what a voter must have applied to replace this member's store; negative if none needs to
     */
    public record Own(
            Role role,
            int voters,
            Set<Problem> found,
            Measurement.Space space,
            boolean alarmed,
            boolean mayClearAlarm,
            long sourceIndex) {}

    private final MemberConfig config;
    private final Own own;
    private final Voters peers;
    private final Verdict previous;
    private final long nowNanos;
    private final int quorum;
    private final boolean isVoter;
    private final int otherVoters;
    private final Set<Problem> problems = EnumSet.noneOf(Problem.class);
    private final Map<Condition, Long> sinceNanos = new EnumMap<>(Condition.class);

    private FitnessPolicy(MemberConfig config, Own own, Voters peers, Verdict previous, long nowNanos) {
        this.config = config;
        this.own = own;
        this.peers = peers;
        this.previous = previous;
        this.nowNanos = nowNanos;
        this.quorum = own.voters() / 2 + 1;
        this.isVoter = own.role() == Role.LEADER || own.role() == Role.FOLLOWER;
        this.otherVoters = own.voters() - (isVoter ? 1 : 0);
    }

    /** Returns the verdict that follows {@code previous}, which the member has carried out and announces by now. */
    public static Verdict decide(MemberConfig config, Own own, Voters peers, Verdict previous, long nowNanos) {
        return new FitnessPolicy(config, own, peers, previous, nowNanos).verdict();
    }

    private Verdict verdict() {
        problems.addAll(own.found());
        problems.addAll(own.space().problems());
        boolean dispensable = isDispensable();
        double leaderless = judgeLeader();
        judgeSpace(dispensable);
        judgeProgress();
        judgeSpeed();
        var fitness = new Fitness(
                problems,
                problems.contains(CUT_OFF) || peers.count(HealthReport::serves) > 0,
                Math.clamp((long) leaderless, 0, Fitness.MAX_LEADERLESS_TIMEOUTS),
                own.space().missingBytes());
        return new Verdict(fitness, handover(dispensable), alarm(dispensable), repair(), sinceNanos);
    }

    /** Returns whether the cluster can accept writes without this member. A voter that is slow still counts. */
    private boolean isDispensable() {
        long unknown = duration(Condition.RUNNING, true) < CONNECTED_AFTER
                ? otherVoters - peers.others().size()
                : 0;
        long writable = peers.count(
                peer -> peer.problems().stream().noneMatch(problem -> problem.isFault() && !problem.isSlowness()));
        return !isVoter || writable + unknown >= quorum;
    }

    /** Returns for how long there has been no leader. In an election, too many voters report that they have none. */
    private double judgeLeader() {
        double leaderless = duration(Condition.LEADERLESS, problems.contains(NO_LEADER));
        long mayHaveLeader = otherVoters - peers.count(peer -> peer.problems().contains(NO_LEADER));
        // At the end of an election, the reports of the peers can arrive before the first message of the winner.
        boolean outOfTouch = problems.remove(CUT_OFF) || leaderless >= 0;
        double cutOff = duration(Condition.LEADER_ELSEWHERE, outOfTouch && mayHaveLeader >= quorum);
        if (cutOff >= (hasJustReconnected(outOfTouch) ? FLAP_AFTER : CUT_OFF_AFTER)) problems.add(CUT_OFF);
        return leaderless;
    }

    /** Returns whether the member has recently found its leader again. TCP may recover long after a link has. */
    private boolean hasJustReconnected(boolean outOfTouch) {
        Long lostNanos = previous.sinceNanos().get(Condition.LEADER_ELSEWHERE);
        Long foundNanos = previous.sinceNanos().get(Condition.RECONNECTED);
        if (!outOfTouch && lostNanos != null && age(lostNanos) >= FLAP_AFTER) foundNanos = nowNanos;
        if (foundNanos == null || age(foundNanos) >= FLAP_MEMORY) return false;
        sinceNanos.put(Condition.RECONNECTED, foundNanos);
        return true;
    }

    /**
     * Decides which shortages of disk space, heap and quota count as problems. A shortage lasts until there is room to
     * spare. During an alarm the store does not grow, so the member serves.
     */
    private void judgeSpace(boolean dispensable) {
        if (had(LOW_DISK) && own.space().missingBytes() > 0) problems.add(LOW_DISK);
        if ((own.alarmed() && isVoter) || !(dispensable || had(FULL_DISK))) problems.remove(FULL_DISK);
        // The alarm protects the heap and the quota of all members but the replicas, which raise none.
        if (own.role() != Role.REPLICA) problems.remove(FULL_HEAP);
        for (var limit : List.of(LOW_HEAP, QUOTA)) {
            if (own.role() != Role.REPLICA || own.alarmed()) problems.remove(limit);
            else if (had(limit) && !own.space().hasRoom()) problems.add(limit);
        }
    }

    /**
     * Drops a measured stall, lag or hang unless it has lasted long enough, given how the peers fare. A long command
     * stalls all members, and one that is busy with it will soon continue.
     */
    private void judgeProgress() {
        long applied = peers.own().measured().getAppliedIndex();
        Predicate<HealthReport> ahead = peer -> peer.serves() && peer.measured().getAppliedIndex() > applied;
        boolean behind = config.avoidsSlowMembers() && peers.count(ahead) > 0;
        if (duration(Condition.BEHIND, behind) < DIFFERENT_AFTER) problems.removeAll(Set.of(STALLED, FAR_BEHIND));
        if (!had(STALLED) && peers.count(ahead.and(peer -> !peers.isBusierThan(peer))) == 0) problems.remove(STALLED);

        double blocked = duration(Condition.BLOCKED, problems.contains(HUNG));
        // If the fault spreads, restarts could cost the quorum.
        boolean alone = config.avoidsSlowMembers()
                && peers.count(HealthReport::isWell) > 0
                && peers.count(peer -> !peer.measured().getStarting() && severity(peer) >= 1) == 0;
        if (!had(HUNG) && blocked < (alone ? HUNG_AFTER : ALL_HUNG_AFTER)) problems.remove(HUNG);
    }

    /**
     * Adds a slow CPU or store to the problems if this member stays much slower than a quorum of its peers. The others
     * may be slower for a member that is degraded already, because they have got its clients.
     */
    private void judgeSpeed() {
        var degraded = previous.fitness().find(problem -> problem == SLOW_CPU || problem == SLOW_STORE);
        long well = peers.count(peer -> peer.isWell()
                && (degraded != null ? severity(peer) < 1 : severity(peer) < 0.25 && !peers.isBusierThan(peer)));
        if (!config.avoidsSlowMembers()
                || well < quorum
                || peers.own().measured().getStarting()) {
            return;
        }
        double severity = severity(peers.own());
        if (degraded != null) {
            if (duration(Condition.FAST, severity < 0.5) < DEGRADED_AFTER) problems.add(degraded);
        } else if (duration(Condition.SLOW, severity >= 0.5 && peers.own().serves()) > DEGRADED_AFTER
                && severity >= 1) {
            problems.add(peers.own().measured().getCpuMillis() > 2 * peers.marginMillis() ? SLOW_CPU : SLOW_STORE);
        }
    }

    /**
     * Returns how severe the delays in a report are, on a scale where 1 is a degraded member. A slow WAL delays no
     * client, and neither need distant peers.
     */
    private double severity(HealthReport report) {
        return Math.max(
                report.measured().getCpuMillis() / (4.0 * peers.marginMillis()),
                (double) report.measured().getStoreMillis()
                        / config.electionTimeout().toMillis());
    }

    private @Nullable Handover handover(boolean dispensable) {
        double leading = duration(Condition.LEADING, own.role() == Role.LEADER);
        if (leading < 0) return null;
        boolean lacksSpace = problems.contains(LOW_DISK) && dispensable;
        var reasons = new TreeMap<Long, TransferReason>();
        for (var voter : peers.others()) {
            var reason = lacksSpace ? Optional.of(TransferReason.FULL_DISK) : peers.whySlowerThan(voter);
            if (voter.report().isWell()) reason.ifPresent(found -> reasons.put(voter.id(), found));
        }
        if (reasons.isEmpty()) return null;
        boolean due = lacksSpace || (duration(Condition.SLOWER, true) >= DIFFERENT_AFTER && leading >= MIN_LEADERSHIP);
        return due ? new Handover(reasons.keySet(), reasons.firstEntry().getValue()) : null;
    }

    /**
     * Decides whether to raise or clear the NOSPACE alarm. The disks of a member that the cluster can do without do not
     * count.
     */
    private Alarm alarm(boolean dispensable) {
        var space = own.space();
        if (own.role() == Role.REPLICA || problems.contains(FULL_DISK)) return Alarm.KEEP;
        if (space.problems().contains(LOW_HEAP) || (space.problems().contains(LOW_DISK) && !dispensable)) {
            return Alarm.RAISE;
        }
        boolean hasRoom = space.hasRoom() && (dispensable || space.missingBytes() == 0);
        double room = duration(Condition.ROOM, hasRoom && own.mayClearAlarm());
        return room * config.electionTimeout().toNanos() >= CLEAR_ALARM_AFTER.toNanos() ? Alarm.CLEAR : Alarm.KEEP;
    }

    /**
     * Decides whether to replace a damaged store, which needs a peer that reports an intact one. A report counts only
     * if it was sent after this member began to announce its damage. Of several members that find damage at once, the
     * last one therefore keeps its store.
     */
    private Repair repair() {
        if (duration(Condition.DAMAGE_KNOWN, own.sourceIndex() >= 0) <= 0) return Repair.WAIT;
        double announced = duration(Condition.DAMAGE_ANNOUNCED, true);
        long sources = peers.count(peer -> !peer.problems().contains(CORRUPT)
                && !peer.problems().contains(DAMAGED_TABLE)
                && !peer.problems().contains(Problem.UNKNOWN)
                && peer.measured().getAppliedIndex() >= own.sourceIndex()
                && Math.abs(age(peer.measured().getEchoNanos())) < announced);
        if (sources > 0) return Repair.REPLACE;
        return duration(Condition.NO_SOURCE, true) < NO_SOURCE_AFTER ? Repair.WAIT : Repair.KEEP_DAMAGED;
    }

    private boolean had(Problem problem) {
        return previous.fitness().has(problem);
    }

    /** Returns for how many election timeouts each decision has found the condition to hold; -1 if it does not hold. */
    private double duration(Condition condition, boolean holds) {
        if (!holds) return -1;
        long since = previous.sinceNanos().getOrDefault(condition, nowNanos);
        sinceNanos.put(condition, since);
        return age(since);
    }

    private double age(long nanos) {
        return (double) (nowNanos - nanos) / config.electionTimeout().toNanos();
    }
}
