package io.actd.actors.health;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Sets;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.api.ServiceStatus.Degradation;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.member.LeaderPolicy;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.Outcome;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Health;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces this member to its peers about twice per election timeout, with its version (spec OP-53), its peer URLs and its {@link Delays}.
 * Followers would otherwise never hear from each other (spec OP-55). While the others are clearly faster, it hands over the leadership, and
 * reports a {@link Degradation} so that the clients leave (ADR 26).
 *
 * <p>It has a thread of its own, so that it measures the CPU time that the process gets, and not the work that a leader has.
 * On failure: restarted, and measures anew.
 */
public final class HealthMonitor extends AbstractMatchingBehavior<HealthMonitor.Command> {
    private static final Logger log = LoggerFactory.getLogger(HealthMonitor.class);

    // The following times are multiples of the election timeout.

    /** For how long a member leads after the first handover in the cluster. The time doubles with each further one. */
    private static final int BACKOFF = 5;

    /** For how long a member is far behind before its clients leave, and for how long it keeps up before they return. */
    private static final int DEGRADED_AFTER = 3;

    /** For how long a store hangs before the member fails its liveness check, even if the others are no better. */
    private static final int HUNG_AFTER = 30;

    /** The fractions of its multiples are spread evenly, even over a few samples. */
    private static final double GOLDEN_RATIO = 1.6180339887;

    /** A failed handover has delayed the writes too, but must not prevent one for another fault for long. */
    private static final int MAX_COUNTED_FAILURES = 3;

    private static final int MAX_DOUBLINGS = 8;
    private static final Duration FORGET_HANDOVERS_AFTER = Duration.ofHours(1);

    /** The messages of the monitor. */
    public sealed interface Command {}

    /** A peer has announced itself. */
    public record Reported(long peer, Health health) implements Command {}

    /** A probe of a peer has arrived. */
    public record Probed(PeerMessage.Probe probe) implements Command {}

    private record Tick(long dueNanos) implements Command {}

    /** What the monitor uses of its member. The consumers must not block. */
    public record Dependencies(
            MemberApi member,
            MemberConfig config,
            PeerTransport peers,
            Environment environment,
            OperationTimer walTimer,
            OperationTimer flushTimer,
            Consumer<List<Long>> onSuccessors,
            BiConsumer<@Nullable Degradation, Boolean> onDegradation) {}

    private final TimerScheduler<Command> timers;
    private final Dependencies dependencies;
    private final MemberApi member;
    private final MemberConfig config;
    private final Clock clock;
    private final long timeoutNanos;
    private final Links links;
    private final Delays delays;

    private final Queue<Long> handoverNanos = EvictingQueue.create(MAX_DOUBLINGS + 1);

    // When this member last followed or tried to hand over, had no faster successor, kept up, and did not keep up.
    private long followedNanos;
    private long fastestNanos;
    private long keptUpNanos;
    private long laggedNanos;

    private double spread;

    /** The target of the last handover, as long as this member still leads; otherwise 0. */
    private long failedTransferee;

    private int failedHandovers;

    /** Creates the behavior, which must run on {@code actd.health-dispatcher}. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new HealthMonitor(context, timers, dependencies)));
    }

    private HealthMonitor(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context);
        this.timers = timers;
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.config = dependencies.config();
        this.clock = dependencies.environment().clock();
        this.timeoutNanos = config.electionTimeout().toNanos();
        this.links = new Links(dependencies);
        this.delays = new Delays(dependencies, links);

        followedNanos = fastestNanos = keptUpNanos = laggedNanos = clock.nanoTime();
        schedule(config.heartbeat().toNanos()); // peers may be waiting for the first announcement
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Reported(long peer, var health) -> delays.onReport(peer, health, clock.nanoTime());
            case Probed(var probe) -> links.onProbe(probe, clock.nanoTime());
            case Tick(long dueNanos) -> onTick(dueNanos, clock.nanoTime());
        }
        return this;
    }

    private void schedule(long delayNanos) {
        timers.startSingleTimer(Tick.class, new Tick(clock.nanoTime() + delayNanos), Duration.ofNanos(delayNanos));
    }

    private void onTick(long dueNanos, long now) {
        // A fixed interval could always meet the moment at which a throttled process runs.
        spread = (spread + GOLDEN_RATIO) % 1;
        schedule((long) (timeoutNanos * (0.35 + 0.3 * spread)));
        handoverNanos.removeIf(nanos -> now - nanos > FORGET_HANDOVERS_AFTER.toNanos());
        var status = member.serviceStatus();
        var health = delays.sample(now - dueNanos, now)
                .setStarting(status.phase().compareTo(Phase.SERVING) < 0)
                .setUnfit(status.phase() == Phase.STOPPING
                        || status.error() != null
                        || status.degradation() != null
                        || member.state().store().damage().tableDamage() != null)
                .setHandovers(handoverNanos.size())
                .setCommitIndex(member.status().commitIndex())
                .setSentNanos(now | 1);
        announce(delays.forPeers(health), now);
        links.probe(now);
        member.connections()
                .recordHealth(member.memberId(), (delays.knowsWal() ? health : health.clearWalMillis()).build());
        var policy = member.leaderPolicy();
        if (member.status().isLeader()) dependencies.onSuccessors().accept(policy.successors());
        checkLeadership(policy, now);
        report(status, config.avoidsSlowMembers() ? findDegradation(policy, status, now) : null);
    }

    private void announce(Health.Builder health, long now) {
        var state = member.state();
        long self = member.memberId();
        var listed = state.members().find(self);
        List<String> urls = listed == null ? List.of() : listed.getPeerURLsList();
        for (long peer :
                Sets.union(state.membership().voters(), state.membership().learners())) {
            if (peer == self) continue;
            var alive = PeerProto.Alive.newBuilder()
                    .setVersion(state.serverVersion().toString())
                    .addAllPeerUrls(urls)
                    .setHealth(links.addressedTo(peer, health, now));
            if (peer == member.status().leader() && !state.isCorrupt())
                alive.putAllRevisions(new TreeMap<>(state.revisionSamples()));
            dependencies.peers().send(new PeerMessage.Alive(self, peer, alive.build()));
        }
    }

    /** A fault that all members have shows in their reports a little later, so the difference must last for one and a half election timeouts. */
    private void checkLeadership(LeaderPolicy policy, long now) {
        if (!member.status().isLeader()) {
            if (failedTransferee != 0) handoverNanos.add(now);
            followedNanos = now;
            failedTransferee = 0;
            failedHandovers = 0;
        }
        var handover = policy.handover(failedTransferee).orElse(null);
        if (handover == null) fastestNanos = now;
        if (handover == null || now - fastestNanos < timeoutNanos * 3 / 2 || now - followedNanos < backoffNanos(policy))
            return;
        followedNanos = now;
        failedTransferee = handover.to().id();
        failedHandovers++;
        log.atWarn()
                .addKeyValue("transferee-member-id", MemberIds.hex(handover.to().id()))
                .addKeyValue("delays", describe(policy.own()))
                .addKeyValue("transferee-delays", describe(handover.to().health()))
                .log(
                        "this member hands over the leadership, because {}",
                        handover.reason().text());
        member.transferLeadership(handover.to().id(), handover.reason(), outcome -> {
            if (outcome instanceof Outcome.Failure) log.warn("failed to hand over the leadership in time");
        });
    }

    /** If the leadership itself makes a member slow, each member would pass it on. That does not explain a disk that hangs. */
    private long backoffNanos(LeaderPolicy policy) {
        long recent = handoverNanos.size()
                + policy.others().stream()
                        .mapToLong(voter -> voter.health().getHandovers())
                        .sum();

        boolean hangs =
                Math.max(delays.stalledNanos(), dependencies.walTimer().runningNanos()) > DEGRADED_AFTER * timeoutNanos;
        if (failedHandovers == 0 && (hangs || recent == 0)) return timeoutNanos;
        long attempts = hangs ? 1 : Math.max(recent, Math.min(failedHandovers, MAX_COUNTED_FAILURES));
        return (BACKOFF * timeoutNanos) << Math.min(attempts - 1, MAX_DOUBLINGS);
    }

    /** The thresholds are further apart for a member that is degraded already, because its clients have added to the load of the others. */
    private @Nullable Degradation findDegradation(LeaderPolicy policy, ServiceStatus status, long now) {
        double severity = severity(policy.own(), policy);
        var current = status.degradation();
        long well = policy.others().stream()
                .filter(voter -> voter.isServing() && severity(voter.health(), policy) < (current == null ? 0.25 : 1))
                .count();
        // A store that hangs serves nobody, so any voter is better, unless the fault spreads.
        boolean hangsAlone = delays.stalledNanos() > DEGRADED_AFTER * timeoutNanos
                && policy.others().stream()
                        .allMatch(voter -> voter.health().getStarting() || severity(voter.health(), policy) < 1);
        boolean othersAreWell =
                well >= (hangsAlone ? 1 : member.state().membership().quorum());
        // A member that awaits a store or lacks space rejects calls anyway.
        boolean serves = status.phase() == Phase.SERVING && status.error() == null;
        if (severity < 0.5 || !serves || !othersAreWell) keptUpNanos = now;
        if (severity >= 0.5) laggedNanos = now;
        if (current != null) return othersAreWell && now - laggedNanos < DEGRADED_AFTER * timeoutNanos ? current : null;
        if (severity < 1 || now - keptUpNanos <= DEGRADED_AFTER * timeoutNanos) return null;
        return new Degradation(
                policy.own().getCpuMillis() > 2 * policy.marginMillis()
                        ? "it gets too little CPU time"
                        : "its store is far behind");
    }

    /** Returns 1 for the delays at which clients should leave. A slow WAL delays no client, and the clients of a distant member may be near it. */
    private double severity(Health health, LeaderPolicy policy) {
        return Math.max(
                health.getCpuMillis() / (4.0 * policy.marginMillis()),
                (double) health.getStoreMillis() / config.electionTimeout().toMillis());
    }

    private void report(ServiceStatus before, @Nullable Degradation found) {
        boolean hung = delays.stalledNanos()
                > (before.hung()
                        ? timeoutNanos
                        : found == null
                                ? HUNG_AFTER * timeoutNanos
                                : config.requestTimeout().toNanos());
        boolean changed = !Objects.equals(before.degradation(), found);
        if (hung && !before.hung()) log.error("the store of this member hangs");
        if (changed && found == null) log.info("this member no longer sends its clients to the other members");
        if (changed && found != null)
            log.warn("this member sends its clients to the other members, because {}", found.reason());
        if (changed || hung != before.hung()) dependencies.onDegradation().accept(found, hung);
    }

    private static String describe(Health health) {
        return "cpu=%dms wal=%dms store=%dms links=%dms"
                .formatted(
                        health.getCpuMillis(), health.getWalMillis(), health.getStoreMillis(), health.getLinkMillis());
    }
}
