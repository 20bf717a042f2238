package io.actd.extensions.registry.health;

import com.google.protobuf.ByteString;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.actors.supervision.Supervision;
import io.actd.extensions.registry.client.FairShares;
import io.actd.extensions.registry.client.ListWatch;
import io.actd.extensions.registry.client.LocalClient;
import io.actd.extensions.registry.client.Tenants;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.mvcc.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.stream.KillSwitch;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * While this member leads, runs a {@link Check} for each definition, and removes the keys of checks that have none.
 * Each term begins with a linearizable list, so it also catches up on changes made while no leader ran checks.
 *
 * <p>Senders: its timers; its {@link ListWatch}; the probes and writes of its checks; the shutdown.
 *
 * <p>Limits: {@value #MAX_CHECKS} checks, one update with its removals, and one read at a time. It waits for that read,
 * so it runs on a dispatcher for blocking work.
 *
 * <p>On failure: restarted, and continues from the stored state.
 */
public final class ServiceChecker {
    private sealed interface Command {}

    private record Tick() implements Command {}

    private record Stop() implements Command {}

    private record Updated(CheckStore store, ListWatch.Update update, CompletableFuture<CompletionStage<?>> removals)
            implements Command {}

    private record ForCheck(Check check, Check.Event event) implements Command {}

    /** What runs during one term as leader. */
    private record Leadership(CheckStore store, KillSwitch updates) {}

    static final int MAX_CHECKS = 1000;

    /** The rank of a check that yields to all earlier ones of its tenant. A lower rank keeps its place longer. */
    private static final long LAST_RANK = Long.MAX_VALUE;

    private static final Duration TICK = Duration.ofMillis(100);

    private final ActorRef<Command> self;
    private final TimerScheduler<Command> timers;
    private final LocalClient client;
    private final ByteString servicePrefix;
    private final Check.Dependencies dependencies;
    private final Map<ByteString, Check> checks = new LinkedHashMap<>();

    /** The checks that ran before the current list, and whose definitions have not been in it so far. */
    private final Set<ByteString> unlisted = new HashSet<>();

    /** The removals that the current update has caused. */
    private final List<CompletableFuture<?>> removals = new ArrayList<>();

    private @Nullable Leadership leadership;
    private Tenants tenants = new Tenants(List.of());
    private FairShares shares = new FairShares();
    private int definitions;
    private boolean listing;

    /** Whether a definition has found no room since the last list started. */
    private boolean incomplete;

    /** Polled by the {@link ListWatch}. */
    private final AtomicBoolean relist = new AtomicBoolean();

    /**
     * Starts the actor, which runs checks until the member shuts down. It terminates only after repeated failures.
     *
     * @param servicePrefix the prefix of the instance keys
     * @param allowed the networks to which probes may connect
     */
    public static ActorRef<?> start(
            LocalClient client,
            String servicePrefix,
            List<Network> allowed,
            Environment environment,
            MetricRegistry metrics) {
        var system = client.system();
        var prober = new Prober(allowed);
        system.getWhenTerminated().thenRun(prober::close);
        var clock = environment.clock();
        var warnings = new RateLimitedLogger(LoggerFactory.getLogger(ServiceChecker.class), clock);
        var dependencies = new Check.Dependencies(prober, clock, new CheckMeters(metrics), warnings);
        var prefix = ByteString.copyFromUtf8(servicePrefix);
        Behavior<Command> behavior = Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new ServiceChecker(context.getSelf(), timers, client, prefix, dependencies).behavior()));

        var actor = system.systemActorOf(
                Supervision.restartSlowly(behavior, environment.failpoints()),
                "service-checker",
                DispatcherSelector.fromConfig("actd.registry-dispatcher"));
        CoordinatedShutdown.get(system).addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "health-checks", () -> {
            actor.tell(new Stop());
            return CompletableFuture.completedFuture(Done.getInstance());
        });
        return actor;
    }

    private ServiceChecker(
            ActorRef<Command> self,
            TimerScheduler<Command> timers,
            LocalClient client,
            ByteString servicePrefix,
            Check.Dependencies dependencies) {
        this.self = self;
        this.timers = timers;
        this.client = client;
        this.servicePrefix = servicePrefix;
        this.dependencies = dependencies;
    }

    private Behavior<Command> behavior() {
        timers.startTimerWithFixedDelay(new Tick(), TICK);
        return Behaviors.receive(Command.class)
                .onAnyMessage(this::onMessage)
                .onSignal(PreRestart.class, signal -> endTerm())
                .onSignal(PostStop.class, signal -> endTerm())
                .build();
    }

    /** Passes an event to a check, unless that has stopped by then. Thread-safe. */
    void tell(Check check, Check.Event event) {
        self.tell(new ForCheck(check, event));
    }

    void schedule(Check check, Check.Event event, Duration delay) {
        timers.startSingleTimer(check, new ForCheck(check, event), delay);
    }

    private Behavior<Command> onMessage(Command message) {
        switch (message) {
            case Tick tick -> onTick();
            case Updated updated -> onUpdated(updated);
            case ForCheck(var check, var event) -> onCheckEvent(check, event);
            case Stop stop -> {
                endTerm();
                timers.cancelAll();
                return Behaviors.ignore();
            }
        }
        return Behaviors.same();
    }

    private void onTick() {
        long term = client.processor().info().leaderTerm();
        if (leadership != null && leadership.store().term() != term) endTerm();
        if (leadership != null || term == 0) return;
        var store = new CheckStore(client, term, servicePrefix);
        // Checks that have a status go first, so that under a new leader no further definition displaces them.
        var prefixes = List.of(CheckStore.STATUSES, CheckStore.DEFINITIONS, servicePrefix);
        var updates = new ListWatch(client, prefixes, true, relist::get).start(update -> {
            var handled = new CompletableFuture<CompletionStage<?>>();
            self.tell(new Updated(store, update, handled));
            return handled.thenCompose(removed -> removed);
        });
        leadership = new Leadership(store, updates);
    }

    private Behavior<Command> endTerm() {
        if (leadership != null) leadership.updates().shutdown();
        leadership = null;
        List.copyOf(checks.values()).forEach(this::stop);
        dependencies.metrics().skipped.set(0);
        return Behaviors.same();
    }

    /**
     * Applies changed keys to the checks, unless they were read under an earlier leadership. A failed read or removal
     * fails the update, so that another list repeats it.
     */
    private void onUpdated(Updated updated) {
        if (leadership == null || !leadership.store().equals(updated.store())) return;
        try {
            apply(updated.update(), updated.store());
        } catch (CompletionException failedRead) {
            removals.add(CompletableFuture.failedFuture(failedRead));
        }
        relist.set(incomplete && checks.size() < MAX_CHECKS);
        dependencies.metrics().skipped.set(Math.max(0, definitions - checks.size()));
        updated.removals().complete(CompletableFuture.allOf(removals.toArray(CompletableFuture<?>[]::new)));
        removals.clear();
    }

    private void apply(ListWatch.Update update, CheckStore store) {
        switch (update) {
            case ListWatch.ListStarted started -> {
                tenants = started.tenants();
                shares = new FairShares();
                checks.keySet().forEach(id -> charge(id, 0));
                unlisted.addAll(checks.keySet());
                definitions = 0;
                incomplete = false;
                listing = true;
            }
            case ListWatch.ListEnded ended -> {
                listing = false;
                List.copyOf(unlisted).forEach(id -> remove(id, store));
            }
            case ListWatch.Changes(var prefix, var changes) -> {
                for (var change : changes) {
                    if (prefix.equals(CheckStore.DEFINITIONS)) onDefinition(change, store);
                    else if (prefix.equals(servicePrefix)) onInstance(change);
                    else if (!change.tooLong()) onStatus(change, store);
                }
            }
        }
    }

    private void onDefinition(ListWatch.Change change, CheckStore store) {
        if (change.added()) definitions++;
        if (change.deleted()) definitions--;
        unlisted.remove(change.id());
        var check = checks.get(change.id());
        if (check != null && check.follow(change.keyValue())) return;
        if (change.tooLong()) warnSkipped("NAME/HOST:PORT exceeds " + ListWatch.MAX_ID_BYTES + " bytes");
        else if (change.deleted()) remove(change.id(), store);
        else run(change.id(), change.keyValue(), LAST_RANK, store);
    }

    /**
     * Has a check reconcile its keys, because its instance key has changed. A client may register an instance whose
     * check is critical, and the next probe may be hours away.
     */
    private void onInstance(ListWatch.Change change) {
        var check = checks.get(change.id());
        if (check != null) check.reconcile();
    }

    private void onStatus(ListWatch.Change change, CheckStore store) {
        var check = checks.get(change.id());
        if (check != null) {
            check.reconcile();
        } else if (!change.deleted()) {
            var source = store.get(CheckStore.DEFINITIONS, change.id());
            // A list may have more statuses than there is room for. The oldest are those of the checks that ran.
            long rank = listing ? change.keyValue().getCreateRevision() : LAST_RANK;
            if (source.getVersion() == 0) remove(change.id(), store);
            else run(change.id(), source, rank, store);
        }
    }

    /** Starts or replaces a check, if there is room. */
    private void run(ByteString id, KeyValue source, long rank, CheckStore store) {
        var replaced = checks.get(id);
        if (replaced == null && checks.size() == MAX_CHECKS && !makeRoom(id, rank, store)) return;
        var check = new Check(this, id, source, store, dependencies);
        if (replaced != null) stop(replaced);
        checks.put(id, check);
        charge(id, rank);
        check.start();
    }

    private void charge(ByteString id, long rank) {
        shares.add(tenants.of(CheckStore.DEFINITIONS, id), id, 1, rank);
    }

    /** Stops the last check of a tenant that has more than its share. Returns false if that is the new check. */
    private boolean makeRoom(ByteString id, long rank, CheckStore store) {
        charge(id, rank);
        var dropped = shares.nextToDrop(MAX_CHECKS);
        shares.remove(id);
        incomplete = true;
        warnSkipped("the limit of " + MAX_CHECKS + " checks is reached for " + Tenants.describe(dropped.tenant()));
        var running = checks.get(dropped.key());
        if (running != null) stop(running);
        // An instance that nobody probes must not stay published.
        if (store.get(CheckStore.STATUSES, dropped.key()).getVersion() != 0) {
            long revision = store.get(CheckStore.DEFINITIONS, dropped.key()).getModRevision();
            removals.add(store.withdraw(dropped.key(), revision).toCompletableFuture());
        }
        return running != null;
    }

    /**
     * Stops a check whose definition is gone, and deletes its keys. The status key identifies the check's own instance
     * key, but may have been deleted with the definition.
     */
    private void remove(ByteString id, CheckStore store) {
        var check = checks.get(id);
        long published = check == null ? 0 : check.publishedRevision();
        long revision = published != 0 && published == store.instanceRevision(id)
                ? published
                : store.get(CheckStore.STATUSES, id).getModRevision();
        if (check != null) stop(check);
        if (revision != 0) removals.add(store.remove(id, revision).toCompletableFuture());
    }

    private void stop(Check check) {
        checks.remove(check.id());
        shares.remove(check.id());
        unlisted.remove(check.id());
        timers.cancel(check);
        check.stop();
    }

    private void onCheckEvent(Check check, Check.Event event) {
        try {
            if (check.equals(checks.get(check.id()))) check.onEvent(event);
        } catch (CompletionException failedRead) {
            check.warn("cannot read its state", String.valueOf(failedRead.getCause()));
        }
    }

    private void warnSkipped(String reason) {
        dependencies.warnings().warn(reason, "skipping health checks: " + reason);
    }
}
