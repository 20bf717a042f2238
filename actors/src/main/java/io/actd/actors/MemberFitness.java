package io.actd.actors;

import com.google.common.collect.Sets;
import com.google.protobuf.TextFormat;
import io.actd.actors.api.Fitness;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.Problem;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.health.DelayMonitor;
import io.actd.actors.health.FitnessPolicy;
import io.actd.actors.health.FitnessPolicy.Role;
import io.actd.actors.health.Measurement;
import io.actd.actors.health.Verdict;
import io.actd.actors.maintenance.NoSpaceAlarm;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.raft.RaftNode;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of {@link Member} that gives the measurements to the {@link FitnessPolicy}, and carries out its verdict (ADR
 * 26). Confined to that actor. One handover and one change of the alarm run at a time.
 */
final class MemberFitness {
    private static final Logger log = LoggerFactory.getLogger(MemberFitness.class);

    /** The pause after a failed handover, in election timeouts. Writes wait during each attempt. */
    private static final int HANDOVER_PAUSE = 10;

    /** A restored cluster has raised its version after this many election timeouts, if it can. */
    private static final int VERSION_WAIT = 3;

    /** In election timeouts. A leader that hears nobody steps down before its followers count as cut off. */
    private static final double UNHEARD_AFTER = 1.5;

    private final ActorContext<Member.Command> context;
    private final MemberConfig config;
    private final MemberActors actors;
    private final MemberFacade member;
    private final Clock clock;
    private final Consumer<Fitness> publish;
    private final long startNanos;

    private Measurement.Progress progress = new Measurement.Progress(Set.of());
    private Measurement.Space space = new Measurement.Space(Set.of(), 0, false, 0);
    private Measurement.@Nullable Damage damage;
    private Verdict verdict = Verdict.INITIAL;
    private CompletableFuture<Outcome> alarmChange = CompletableFuture.completedFuture(null);
    private long handoverTerm;
    private long handoverNanos;

    MemberFitness(
            ActorContext<Member.Command> context,
            MemberConfig config,
            MemberActors actors,
            Clock clock,
            Consumer<Fitness> publish) {
        this.context = context;
        this.config = config;
        this.actors = actors;
        this.member = actors.facade();
        this.clock = clock;
        this.publish = publish;
        this.startNanos = clock.nanoTime();
    }

    /**
     * Decides again, and carries out the verdict.
     *
     * @param measurement null if only the time, the leader, the phase or the store has changed
     * @return whether the member has found a problem, so that the verdict can change with time alone
     */
    boolean update(@Nullable Measurement measurement) {
        remember(measurement);
        var own = own();
        var voters = member.voters();
        var before = verdict;
        verdict = FitnessPolicy.decide(config, own, voters, before, clock.nanoTime());

        if (!verdict.fitness().equals(before.fitness())) changeFitness(before.fitness(), verdict.fitness());
        if (own.role() == Role.LEADER && measurement instanceof Measurement.Progress) {
            actors.raftNode().tell(new RaftNode.SuccessorsRanked(voters.successors()));
        }
        if (verdict.handover() != null && !verdict.fitness().has(Problem.STOPPING)) handOver(verdict.handover());
        if (verdict.repair() != before.repair() && damage != null) repair(damage);
        // An older measurement could raise the alarm again after an operator has freed space and disarmed it.
        if (measurement instanceof Measurement.Space
                && alarmChange.isDone()
                && member.status().hasLeader()) {
            changeAlarm();
        }
        return !own.found().isEmpty();
    }

    /** Keeps the latest measurement of each kind, except that of a store which has been replaced. */
    private void remember(@Nullable Measurement measurement) {
        switch (measurement) {
            case Measurement.Progress found -> progress = found;
            case Measurement.Space found -> {
                space = found;
                actors.delayMonitor().tell(new DelayMonitor.ExemptLimitMeasured(found.exemptLimitBytes()));
            }
            case Measurement.Damage found -> damage = found;
            case null -> {}
        }
        if (damage != null && damage.store() != member.state().store().damage()) damage = null;
    }

    private FitnessPolicy.Own own() {
        var state = member.state();
        var status = member.serviceStatus();
        var found = Sets.newEnumSet(progress.problems(), Problem.class);
        if (status.storeFault() != null) found.add(status.storeFault());
        if (state.store().damage().tableDamage() != null) found.add(Problem.DAMAGED_TABLE);
        if (status.phase() == Phase.STOPPING) found.add(Problem.STOPPING);
        if (!member.status().hasLeader()) found.add(Problem.NO_LEADER);
        long unheardNanos = member.connections().unheardNanos(member.status().leader());
        if (unheardNanos > UNHEARD_AFTER * config.electionTimeout().toNanos()) found.add(Problem.CUT_OFF);
        return new FitnessPolicy.Own(
                role(),
                state.membership().voters().size(),
                found,
                space,
                member.isLearner() ? state.alarms().any(AlarmType.NOSPACE) : NoSpaceAlarm.isRaised(member),
                NoSpaceAlarm.findClearable(member, config.requestTimeout()).isPresent(),
                damage == null || damage.reason() == null ? -1 : damage.minIndex());
    }

    private Role role() {
        if (member.state().membership().isVoter(member.memberId())) {
            return member.status().isLeader() ? Role.LEADER : Role.FOLLOWER;
        }
        return member.isReplica() ? Role.REPLICA : Role.LEARNER;
    }

    private void changeFitness(Fitness before, Fitness now) {
        publish.accept(now);
        member.notifyFitnessListeners();
        if (now.problems().equals(before.problems())) return;
        actors.delayMonitor().tell(new DelayMonitor.Announce());
        var slowness = now.find(Problem::isSlowness);
        if ((slowness == null) != (before.find(Problem::isSlowness) == null)) {
            member.listener().onEvent(new MemberEvent.DegradationChanged(slowness));
        }
        for (var problem : Sets.symmetricDifference(before.problems(), now.problems())) {
            if (!problem.isFault()
                    && (problem.error() == null || !member.serviceStatus().caughtUp())) {
                continue;
            }
            if (before.has(problem)) log.info("this member no longer has the problem that {}", problem.text());
            else if (problem.error() != null) log.warn("this member refuses calls, because {}", now.describe(problem));
            else if (member.serviceError() == null) log.warn("this member still serves, but {}", now.describe(problem));
        }
    }

    private void handOver(Verdict.Handover handover) {
        if (member.status().term() == handoverTerm && !hasPassed(HANDOVER_PAUSE, handoverNanos)) return;
        handoverTerm = member.status().term();
        handoverNanos = clock.nanoTime();
        log.atWarn()
                .addKeyValue(
                        "measured",
                        TextFormat.shortDebugString(member.voters().own().measured()))
                .log(
                        "this member hands over the leadership, because {}",
                        handover.reason().text());
        context.spawnAnonymous(LeadershipHandover.create(member, config, handover));
    }

    private void repair(Measurement.Damage found) {
        if (verdict.repair() == Verdict.Repair.WAIT && found.reason() != null) return;
        boolean replace = verdict.repair() == Verdict.Repair.REPLACE;
        found.store().setAbandoned(replace ? found.reason() : null);
        if (verdict.repair() == Verdict.Repair.KEEP_DAMAGED) {
            log.error(
                    "local store is damaged: {}; no other voter with an intact store responds. If there is none, {}",
                    found.reason(),
                    MemberEvent.RecordsLost.ADVICE);
        }
    }

    private void changeAlarm() {
        var cluster = member.state().members();
        // No member could clear an alarm that precedes the extensions in the log.
        boolean versionDecided = cluster.allows(Feature.EXTENSIONS)
                || (cluster.version() != null && hasPassed(VERSION_WAIT, startNanos));
        if (verdict.alarm() == Verdict.Alarm.RAISE && versionDecided && !NoSpaceAlarm.isRaised(member)) {
            if (space.problems().contains(Problem.LOW_HEAP)) NoSpaceAlarm.logHeapFull(member);
            else log.warn("the disk is nearly full; raising alarm");
            propose(AlarmAction.ACTIVATE, member.memberId());
        } else if (verdict.alarm() == Verdict.Alarm.CLEAR) {
            NoSpaceAlarm.findClearable(member, config.requestTimeout()).ifPresent(id -> {
                log.atInfo()
                        .addKeyValue("member-id", MemberIds.hex(id))
                        .log("there is space again; clearing alarm NOSPACE");
                propose(AlarmAction.DEACTIVATE, id);
            });
        }
    }

    private void propose(AlarmAction action, long memberId) {
        alarmChange = new CompletableFuture<>();
        member.propose(member.alarmCommand(action, memberId, AlarmType.NOSPACE), alarmChange::complete);
    }

    private boolean hasPassed(int electionTimeouts, long sinceNanos) {
        return clock.nanoTime() - sinceNanos
                >= electionTimeouts * config.electionTimeout().toNanos();
    }
}
