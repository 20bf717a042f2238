package io.actd.actors.health;

import com.google.common.collect.Sets;
import io.actd.actors.api.HealthReport;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.Health;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Measures this member's delays, and announces its {@link HealthReport} to its peers about twice per election timeout,
 * with its version (spec OP-53) and its peer URLs. Followers would otherwise never hear from each other (spec OP-55).
 *
 * <p>It has a thread of its own, so that it measures the CPU time that the process gets, and not the work that a leader
 * has. On failure: restarted, and measures anew.
 */
public final class DelayMonitor extends AbstractTimerBehavior<DelayMonitor.Command> {
    /** The fractions of its multiples are spread evenly, even over a few samples. */
    private static final double GOLDEN_RATIO = 1.6180339887;

    /** The messages of the monitor. */
    public sealed interface Command {}

    /** A peer has announced itself. */
    public record Reported(long peer, Health health) implements Command {}

    /** This member's problems have changed, so its peers should get a report at once. */
    public record Announce() implements Command {}

    /** The member has measured what the commands that are exempt from NOSPACE may add to it. */
    public record ExemptLimitMeasured(long bytes) implements Command {}

    private record Tick(long dueNanos) implements Command {}

    /** What the monitor uses of its member. The consumer must not block. */
    public record Dependencies(
            MemberApi member,
            MemberConfig config,
            PeerTransport peers,
            Clock clock,
            OperationTimer walTimer,
            OperationTimer flushTimer,
            Consumer<Measurement> onMeasured) {}

    private final Dependencies dependencies;
    private final MemberApi member;
    private final Clock clock;
    private final DelaySampler delays;
    private double spread;

    /** Whether each peer was connected at the last tick. It lacks those that never were. */
    private final Map<Long, Boolean> connected = new HashMap<>();

    /** Negative until it is measured. */
    private long exemptLimitBytes = -1;

    /** Creates the behavior, which must run on {@code actd.health-dispatcher}. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return setup((context, timers) -> new DelayMonitor(context, timers, dependencies));
    }

    private DelayMonitor(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context, timers);
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.clock = dependencies.clock();
        this.delays = new DelaySampler(dependencies);
        delays.sample(0, clock.nanoTime());
        schedule(dependencies.config().heartbeat().toNanos()); // peers may be waiting for the first announcement
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Reported(long peer, var health) -> delays.onReport(peer, health, clock.nanoTime());
            case Announce() -> announce(clock.nanoTime());
            case ExemptLimitMeasured(long bytes) -> onExemptLimit(bytes);
            case Tick(long dueNanos) -> onTick(dueNanos, clock.nanoTime());
        }
        return this;
    }

    private void onExemptLimit(long bytes) {
        boolean urgent = exemptLimitBytes < 0 || bytes < exemptLimitBytes;
        exemptLimitBytes = bytes;
        if (urgent) announce(clock.nanoTime());
    }

    private void schedule(long delayNanos) {
        timers.startSingleTimer(Tick.class, new Tick(clock.nanoTime() + delayNanos), Duration.ofNanos(delayNanos));
    }

    private void onTick(long dueNanos, long now) {
        // A fixed interval could always meet the moment at which a throttled process runs.
        spread = (spread + GOLDEN_RATIO) % 1;
        schedule((long) (dependencies.config().electionTimeout().toNanos() * (0.35 + 0.3 * spread)));
        var problems = delays.sample(now - dueNanos, now);
        announce(now);
        dependencies.onMeasured().accept(new Measurement.Progress(problems));
        reportConnections();
    }

    private void reportConnections() {
        var membership = member.state().membership();
        var members = Sets.union(membership.voters(), membership.learners());
        connected.keySet().retainAll(members);
        for (long peer : members) {
            boolean now = member.connections().isConnected(peer);
            if (!now && !connected.containsKey(peer)) continue;
            var before = connected.put(peer, now);
            if (before != null && before != now) {
                member.listener().onEvent(new MemberEvent.PeerConnectionChanged(peer, now));
            }
        }
    }

    private HealthReport report(boolean forPeers) {
        var status = member.serviceStatus();
        var measured = delays.estimate(forPeers)
                .setStarting(status.phase().compareTo(Phase.SERVING) < 0)
                .setCommitIndex(member.status().commitIndex())
                .setAppliedIndex(member.state().appliedIndex());
        if (exemptLimitBytes >= 0) measured.setExemptLimitBytes(exemptLimitBytes);
        return new HealthReport(measured.build(), status.fitness().problems());
    }

    private void announce(long now) {
        var state = member.state();
        long self = member.memberId();
        member.connections().recordHealth(self, report(false));
        var health = report(true).encode().setSentNanos(now | 1);
        var listed = state.members().find(self);
        List<String> urls = listed == null ? List.of() : listed.getPeerURLsList();
        for (long peer :
                Sets.union(state.membership().voters(), state.membership().learners())) {
            if (peer == self) continue;
            var alive = PeerProto.Alive.newBuilder()
                    .setVersion(state.options().version().toString())
                    .addAllPeerUrls(urls)
                    .setHealth(health.setEchoNanos(delays.echoNanos(peer, now))
                            .setSilenceMillis(member.connections().silenceMillis(peer)));
            if (peer == member.status().leader() && !state.isCorrupt()) {
                alive.putAllRevisions(new TreeMap<>(state.maintenance().revisionSamples()));
            }
            var envelope = Envelope.newBuilder().setAlive(alive);
            dependencies.peers().send(new PeerMessage.Protobuf(self, peer, envelope));
        }
    }
}
