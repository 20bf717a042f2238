package io.actd.node.health;

import com.google.protobuf.ByteString;
import io.actd.actors.api.ReadTask;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * While this member leads, runs a {@link Check} for each definition, and removes the keys of checks that have none. It
 * acts on the content of the store, not on events, so it also catches up on changes made while no leader ran checks.
 *
 * <p>Senders: its own timer, reads and writes; the end of a child; the shutdown.
 *
 * <p>Limits: {@value #MAX_CHECKS} checks, one scan of the key index per tick, and one removal at a time. This actor and its
 * children read the store, so they have a dispatcher of their own.
 *
 * <p>On failure: restarted with its children, which continue from the stored state.
 */
public final class HealthChecker {
    private sealed interface Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    /** Repeats a removal that failed. */
    private enum Rescan implements Command {
        INSTANCE
    }

    private enum Stop implements Command {
        INSTANCE
    }

    /** This member has applied the writes of earlier leaders, or could not find that out. */
    private record CaughtUp(long term, boolean confirmed) implements Command {}

    private record CheckStopped(ByteString id) implements Command {}

    private record Removed(Outcome outcome) implements Command {}

    static final int MAX_CHECKS = 1000;
    private static final int MAX_ID_BYTES = 512;
    private static final int MAX_REMOVALS_PER_TXN = 128;
    /** A scan visits every key, however many a client has put. The pause after it is this many times its duration. */
    private static final int SCAN_PAUSE_FACTOR = 4;

    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration RESCAN_INTERVAL = Duration.ofSeconds(30);

    private final ActorContext<Command> context;
    private final MemberApi member;
    private final ByteString servicePrefix;
    private final Check.Dependencies dependencies;
    private final Map<ByteString, ActorRef<Check.Command>> checks = new HashMap<>();

    /** The term in which this member leads; 0 if it does not. */
    private long term;

    /** Null unless this member leads and has caught up. */
    private @Nullable ChangeSignal changes;

    private boolean scanDue;
    private long nextScanNanos;
    private boolean removing;

    /** The number of definitions that the last scan skipped. */
    private int skipped;

    /**
     * Starts the actor, which runs until the member shuts down.
     *
     * @param servicePrefix the prefix of the instance keys
     * @param allowed the networks to which probes may connect
     */
    public static void start(
            ActorSystem<?> system,
            MemberApi member,
            String servicePrefix,
            List<Network> allowed,
            Environment environment,
            CheckMetrics metrics) {
        var prober = new Prober(allowed);
        system.getWhenTerminated().thenRun(prober::close);
        var clock = environment.clock();
        var warnings = new RateLimitedLogger(LoggerFactory.getLogger(HealthChecker.class), clock);
        var behavior = create(
                member,
                ByteString.copyFromUtf8(servicePrefix),
                new Check.Dependencies(prober, clock, metrics, warnings));
        var backoff = SupervisorStrategy.restartWithBackoff(TICK, Duration.ofSeconds(10), 0.2);
        var actor = system.systemActorOf(
                Supervision.supervise(behavior, environment.failpoints(), backoff),
                "health-checker",
                DispatcherSelector.fromConfig("actd.health-checks-dispatcher"));
        CoordinatedShutdown.get(system).addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "health-checks", () -> {
            actor.tell(Stop.INSTANCE);
            return CompletableFuture.completedFuture(Done.getInstance());
        });
    }

    private static Behavior<Command> create(
            MemberApi member, ByteString servicePrefix, Check.Dependencies dependencies) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Tick.INSTANCE, TICK);
            timers.startTimerWithFixedDelay(Rescan.INSTANCE, RESCAN_INTERVAL);
            var checker = new HealthChecker(context, member, servicePrefix, dependencies);
            return Behaviors.receive(Command.class)
                    .onAnyMessage(checker::onMessage)
                    .onSignal(PreRestart.class, signal -> checker.closeWatch())
                    .onSignal(PostStop.class, signal -> checker.closeWatch())
                    .build();
        }));
    }

    private HealthChecker(
            ActorContext<Command> context,
            MemberApi member,
            ByteString servicePrefix,
            Check.Dependencies dependencies) {
        this.context = context;
        this.member = member;
        this.servicePrefix = servicePrefix;
        this.dependencies = dependencies;
        this.nextScanNanos = dependencies.clock().nanoTime();
    }

    private Behavior<Command> onMessage(Command message) {
        switch (message) {
            case Tick tick -> onTick();
            case Rescan rescan -> scanDue = true;
            case CaughtUp caughtUp -> onCaughtUp(caughtUp);
            case CheckStopped stopped -> onCheckStopped(stopped.id());
            case Removed removed -> onRemoved(removed.outcome());
            case Stop stop -> {
                return Behaviors.stopped();
            }
        }
        return Behaviors.same();
    }

    private void onTick() {
        var status = member.status();
        long leaderTerm = status.isLeader() ? status.term() : 0;
        if (leaderTerm != term) beginTerm(leaderTerm);
        if (changes == null) return;
        if (changes.isBroken()) {
            changes.close();
            changes = watch();
        }
        scanDue |= changes.poll();
        long startNanos = dependencies.clock().nanoTime();
        if (!scanDue || startNanos - nextScanNanos < 0) return;
        scan();
        long endNanos = dependencies.clock().nanoTime();
        nextScanNanos = endNanos + SCAN_PAUSE_FACTOR * (endNanos - startNanos);
    }

    private void beginTerm(long leaderTerm) {
        closeWatch();
        for (var check : checks.values()) {
            context.unwatch(check);
            context.stop(check);
        }
        checks.clear();
        dependencies.metrics().setSkipped(0);
        term = leaderTerm;
        if (term == 0) return;
        var self = context.getSelf();
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                self.tell(new CaughtUp(leaderTerm, true));
            }

            @Override
            public void reject(EtcdError error) {
                self.tell(new CaughtUp(leaderTerm, false));
            }
        });
    }

    private void onCaughtUp(CaughtUp caughtUp) {
        if (caughtUp.term() != term || changes != null) return;
        if (caughtUp.confirmed()) changes = watch();
        else term = 0; // the next tick asks again
    }

    private void onCheckStopped(ByteString id) {
        checks.remove(id);
        scanDue = true;
    }

    private void onRemoved(Outcome outcome) {
        removing = false;
        if (outcome instanceof Outcome.Success) scanDue = true;
    }

    /** Checks that have a status go first, so that definitions beyond the limit displace none, even under a new leader. */
    private void scan() {
        scanDue = false;
        checks.values().forEach(check -> check.tell(Check.Refresh.INSTANCE));
        var store = new CheckStore(member, term, servicePrefix);
        var orphans = new ArrayList<ByteString>();
        store.forEachId(CheckStore.STATUSES, id -> {
            if (store.modRevision(CheckStore.DEFINITIONS, id) != 0) run(id, store);
            else if (orphans.size() < MAX_REMOVALS_PER_TXN && id.size() <= MAX_ID_BYTES) orphans.add(id);
        });
        skipped = 0;
        store.forEachId(CheckStore.DEFINITIONS, id -> {
            if (!run(id, store)) skipped++;
        });
        reportSkipped();
        if (orphans.isEmpty() || removing) return;
        removing = true;
        var self = context.getSelf();
        store.remove(orphans).thenAccept(outcome -> self.tell(new Removed(outcome)));
    }

    /** Starts the check unless it is running. Returns false if a limit forbids that. */
    private boolean run(ByteString id, CheckStore store) {
        if (checks.containsKey(id)) return true;
        if (checks.size() == MAX_CHECKS || id.size() > MAX_ID_BYTES) return false;
        var check = context.spawnAnonymous(Check.create(id, store, dependencies), DispatcherSelector.sameAsParent());
        context.watchWith(check, new CheckStopped(id));
        checks.put(id, check);
        return true;
    }

    private void reportSkipped() {
        dependencies.metrics().setSkipped(skipped);
        if (skipped == 0) return;
        var text = "skipping %d health checks: the limits are %d checks, and %d bytes for NAME/HOST:PORT"
                .formatted(skipped, MAX_CHECKS, MAX_ID_BYTES);
        dependencies.warnings().warn("skipped", text);
    }

    private ChangeSignal watch() {
        return new ChangeSignal(member.watchHub(), KeyRange.ofPrefix(CheckStore.ROOT));
    }

    private Behavior<Command> closeWatch() {
        if (changes != null) changes.close();
        changes = null;
        return Behaviors.same();
    }
}
