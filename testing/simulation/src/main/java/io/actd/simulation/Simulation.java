package io.actd.simulation;

import ch.qos.logback.classic.Level;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutRequest;
import io.actd.simulation.check.AppliedStateChecker;
import io.actd.simulation.check.CommandChecker;
import io.actd.simulation.check.CoverageCounters;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.check.RaftInvariants;
import io.actd.simulation.check.RepairChecker;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.client.Aggressor;
import io.actd.simulation.client.AlarmClient;
import io.actd.simulation.client.Client;
import io.actd.simulation.client.Compactor;
import io.actd.simulation.client.ExpiringPutClient;
import io.actd.simulation.client.ImpatientClient;
import io.actd.simulation.client.KvClient;
import io.actd.simulation.client.LeaseClient;
import io.actd.simulation.client.LivenessChecker;
import io.actd.simulation.client.LockClient;
import io.actd.simulation.client.PermissionClient;
import io.actd.simulation.client.QuietWatchClient;
import io.actd.simulation.client.QuotaClient;
import io.actd.simulation.client.Recorder;
import io.actd.simulation.client.UndoClient;
import io.actd.simulation.client.WatchWorkload;
import io.actd.simulation.client.Workload;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.fault.DamagedStores;
import io.actd.simulation.fault.DiskCorruptions;
import io.actd.simulation.fault.FaultGenerator;
import io.actd.simulation.fault.LostDisks;
import io.actd.simulation.fault.MemberChanges;
import io.actd.simulation.fault.Nemesis;
import io.actd.simulation.fault.SimulatedCluster;
import io.actd.simulation.scheduler.ObservedJournal;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.testkit.check.ExpiringPuts;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseChecker;
import io.actd.testkit.check.Operation.Success;
import io.actd.testkit.check.QuotaChecker;
import io.actd.testkit.check.RevisionOrderChecker;
import io.actd.testkit.check.WindowedLinearizabilityChecker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one cluster. Clients and faults are active for a while; then all faults heal, and the recorded history is
 * checked. Everything runs on the calling thread, and equal plans give equal reports.
 */
public final class Simulation {
    /** The minimum number of calls in a window of the linearizability check. */
    private static final int MIN_WINDOW_OPERATIONS = 20;

    private static final int LOCK_CLIENTS = 3;
    private static final KvClient.Pacing PINNED_CLIENT_PACING = new KvClient.Pacing(200_000_000, 20, 200_000_000);

    private static final Duration MINORITY_FAULT_DURATION = LivenessChecker.MAJORITY_RECOVERY_TIMEOUT.plusSeconds(5);
    /** About three times the maximum observed over several hundred seeds. */
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(40);

    /** About three times the maximum observed over several thousand seeds, repairs included: 28 s. */
    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(80);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final long MAX_RESTART_DELAY_NANOS = 3_000_000_000L;
    private static final long FAST_RESTART_DELAY_NANOS = 100_000_000L;

    /** Longer than any injected pause. */
    private static final long MAX_EXIT_DELAY_NANOS = 10_000_000_000L;

    /** A hundred times the steps of the longest simulation. */
    private static final long MAX_STEPS = 50_000_000;

    private final Plan plan;
    private final boolean checksEnabled;
    private final Trace trace;
    private final RunQueue queue;
    private final VirtualProcess environment;
    private final SplittableRandom random;
    private final List<Host> hosts = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Recorder recorder;
    private final StabilityTracker stability;
    private final LivenessChecker liveness;
    private final RaftInvariants invariants;
    private final CommandChecker commands;
    private final AppliedStateChecker appliedStates;
    private final MemberChanges changes;
    private final DiskCorruptions corruptions;
    private final LostDisks lostDisks;
    private final DamagedStores damagedStores;
    private final RepairChecker repairs;
    private final long maxRestartDelayNanos;
    private String lastError = "";
    private int searchedWindows;

    /** Null for manual membership. */
    private @Nullable ManagedRun managed;

    private Simulation(Plan plan, boolean checksEnabled, @Nullable Consumer<String> lines) {
        this.plan = plan;
        this.checksEnabled = checksEnabled;
        this.random = new SplittableRandom(plan.seed());
        this.trace = new Trace(lines);
        this.queue = new RunQueue(random.split(), trace);
        this.environment = new VirtualProcess("*", queue, 1);
        this.recorder = new Recorder(queue);
        this.stability = new StabilityTracker(queue::now);
        this.liveness = new LivenessChecker(queue::now, stability::faultFreeSinceNanos, hosts, this::reportViolation);
        this.invariants = new RaftInvariants(hosts, this::onLeaderElected, this::reportViolation);
        this.commands = new CommandChecker(hosts, this::reportViolation);
        this.appliedStates = new AppliedStateChecker(hosts, plan.hasExtensions(), this::reportViolation);
        this.changes = new MemberChanges(hosts, queue, random.split(), stability);
        this.corruptions = new DiskCorruptions(hosts, changes, queue, random.split(), stability, this::onUnrecoverable);
        this.lostDisks = new LostDisks(hosts, changes, corruptions, queue, stability);
        this.damagedStores = new DamagedStores(hosts, changes, queue, this::reportViolation);
        this.repairs = new RepairChecker(hosts, this::reportViolation);
        this.maxRestartDelayNanos = random.nextInt(4) == 0 ? FAST_RESTART_DELAY_NANOS : MAX_RESTART_DELAY_NANOS;
        queue.setMaxSchedulingDelay(plan.schedulingDelayNanos());
    }

    /** Runs a plan to completion and checks it. */
    public static Report run(Plan plan) {
        return run(plan, null);
    }

    /**
     * Runs a plan to completion and checks it.
     *
     * @param lines receives the trace, line by line; null for no trace
     */
    public static Report run(Plan plan, @Nullable Consumer<String> lines) {
        return new Simulation(plan, true, lines).run();
    }

    /**
     * Runs a successful plan a second time, only to compute its hash. An equal hash implies an equal history, so the
     * responses are not checked again.
     */
    public static Report replay(Plan plan) {
        return new Simulation(plan, false, null).run();
    }

    private Report run() {
        LogCapture.start(trace.isPrinting() ? Level.INFO : Level.ERROR, this::onLog);
        try {
            return simulate();
        } finally {
            LogCapture.stopCapturing();
        }
    }

    private void onLog(Level level, String line) {
        if (level == Level.ERROR) lastError = line;
        trace.note(queue.now(), "log", line);
    }

    private Report simulate() {
        var network = new SimulatedNetwork(queue, random.split(), message -> {
            invariants.onSent(message);
            commands.onSent(message);
            liveness.onSent(message);
            if (managed != null) managed.onSent(message);
        });
        var nemesis = new Nemesis(hosts, network, queue, stability, changes, corruptions, lostDisks, damagedStores);
        addMachines(network);
        if (plan.managed() != null) {
            managed = new ManagedRun(
                    plan.managed(), hosts, nemesis, network, queue, random.split(), stability, this::reportViolation);
        }
        nemesis.schedule(plan.faults());
        hosts.stream().filter(Host::shouldRun).forEach(Host::start);
        var load = new Clients();
        load.start();
        runFor(plan.load());
        playSteps(nemesis);
        long outageNanos = longestOutageNanos();
        long majorityNanos =
                isRepaired() && !plan.minorityFaults().isEmpty() ? runWithMinorityFaults(nemesis, load) : 0;
        nemesis.healAll();
        long healedNanos = queue.now();
        load.stop();
        long slowNanos = Math.max(0, liveness.slowUntilNanos() - healedNanos);
        if (managed != null) {
            awaitMembership(managed, healedNanos + slowNanos);
        } else if (!runUntil(this::isRepaired, REPAIR_TIMEOUT.plusNanos(slowNanos))) {
            reportViolation("LIVENESS a membership change or repair did not complete within " + REPAIR_TIMEOUT);
        }
        var finalChecks = new FinalChecks(load.context);
        finalChecks.start();
        runUntil(() -> load.isDone(finalChecks), CONVERGENCE_TIMEOUT);
        long quietNanos = queue.now() - healedNanos;
        if (violations.isEmpty()) {
            violations.addAll(finalChecks.verify(load.watches.log().seenRevision()));
        }
        if (violations.isEmpty()) violations.addAll(load.watches.livenessViolations());
        var log = load.watches.log().events();
        load.watches.stop();
        var history = ExpiringPuts.resolve(
                new History(recorder.operations(), log, recorder.watches(), recorder.expirableLeases()));
        // A defragmentation is one task, so all its syncs are slow if the first one is.
        if (!runUntil(() -> finalChecks.unreleasedMemory().isEmpty(), CONVERGENCE_TIMEOUT.plusNanos(slowNanos))) {
            violations.addAll(finalChecks.unreleasedMemory());
        }
        if (checksEnabled && violations.isEmpty()) check(history);
        return new Report(
                trace.hash(),
                queue.now(),
                quietNanos,
                majorityNanos,
                outageNanos,
                queue.steps(),
                recorder.operations().size(),
                recorder.succeeded(),
                load.watches.log().seenRevision(),
                nemesis.singleHostPowerLosses(),
                nemesis.effectiveFaults(),
                nemesis.crashes(),
                coverage(history),
                searchedWindows,
                violations);
    }

    private void playSteps(Nemesis nemesis) {
        var steps = plan.steps();
        if (steps == null) return;
        var cluster = new SimulatedCluster(
                hosts, nemesis, recorder, queue, random.split(), this::isRepaired, this::runUnlessViolated);
        try {
            cluster.heal(); // a scenario begins when all members serve
            steps.playOn(cluster);
        } catch (AssertionError e) {
            if (violations.isEmpty()) reportViolation("SCENARIO " + e.getMessage());
        }
    }

    private void runUnlessViolated(Duration time) {
        runFor(time);
        if (!violations.isEmpty()) throw new AssertionError(violations.getFirst());
    }

    /**
     * Heals all hosts except a minority. The majority must soon serve all calls, and keep doing so.
     *
     * @return the time until the majority served all calls
     */
    private long runWithMinorityFaults(Nemesis nemesis, Clients load) {
        var majority = nemesis.healAllBut(plan.minorityFaults());
        liveness.beginMajorityCheck(majority);
        majority.forEach(load::addPinnedClient);
        runFor(MINORITY_FAULT_DURATION);
        return liveness.endMajorityCheck();
    }

    /** Returns the longest time so far without a successful put, counted from the first one. */
    private long longestOutageNanos() {
        var puts = recorder.operations().stream()
                .filter(call -> call.request() instanceof PutRequest && call.outcome() instanceof Success)
                .mapToLong(call -> call.returnNanos());
        long[] times =
                LongStream.concat(puts, LongStream.of(queue.now())).sorted().toArray();
        return IntStream.range(1, times.length)
                .mapToLong(i -> times[i] - times[i - 1])
                .max()
                .orElse(0);
    }

    /** Selects one in {@code modulus} of the plans that are no scenario. */
    private boolean isMixedSeed(int remainder, int modulus) {
        return plan.scenario().isEmpty() && Math.floorMod(plan.seed(), modulus) == remainder;
    }

    private void awaitMembership(ManagedRun run, long healedNanos) {
        if (!runUntil(
                () -> run.converge(healedNanos), ManagedRun.CONVERGENCE_TIMEOUT.plusNanos(healedNanos - queue.now()))) {
            reportViolation(run.violation());
        }
    }

    private boolean isRepaired() {
        return changes.isIdle() && corruptions.isIdle() && lostDisks.isIdle();
    }

    private void runFor(Duration time) {
        long until = queue.now() + time.toNanos();
        while (violations.isEmpty() && queue.step(until)) {
            if (managed != null) managed.afterStep();
            invariants.afterStep();
            repairs.afterStep();
            for (var host : hosts) {
                var api = host.openedApi();
                if (api != null) stability.onApplied(api.state().appliedTerm());
            }
            appliedStates.afterStep(); // also in a replay, because its reads may find damage
            if (queue.steps() > MAX_STEPS) reportViolation("LIVELOCK more than " + MAX_STEPS + " steps");
        }
    }

    /** Runs until the condition holds or an invariant is violated; returns false on timeout. */
    private boolean runUntil(BooleanSupplier condition, Duration timeout) {
        long end = queue.now() + timeout.toNanos();
        while (!condition.getAsBoolean() && violations.isEmpty() && queue.now() < end) runFor(POLL_INTERVAL);
        return condition.getAsBoolean() || !violations.isEmpty();
    }

    private void onLeaderElected(long leader) {
        stability.onLeaderElected();
        liveness.onLeaderElected(leader);
    }

    private void reportViolation(String violation) {
        violations.add(violation);
        trace.event(queue.now(), "!", "VIOLATION " + violation);
    }

    private Map<CoverageEvent, Long> coverage(History history) {
        if (!checksEnabled) return Map.of();
        var coverage = CoverageCounters.of(history, recorder.leases());
        coverage.putAll(recorder.coverage());
        invariants.addTo(coverage);
        for (var host : hosts) {
            coverage.merge(CoverageEvent.STARTED_FROM_CHECKPOINT, host.startsFromCheckpoint(), Long::sum);
        }
        coverage.putAll(repairs.coverage());
        coverage.put(CoverageEvent.SEVERAL_STORES_DAMAGED, damagedStores.overlaps());
        coverage.put(CoverageEvent.MAJORITY_OF_STORES_DAMAGED, damagedStores.majorities());
        if (managed != null) coverage.putAll(managed.checker.coverage());
        return coverage;
    }

    private void check(History history) {
        for (var violation : RevisionOrderChecker.check(history)) {
            reportViolation(violation.rule() + " " + violation.evidence());
        }
        for (var violation : QuotaChecker.check(history.log(), recorder.usages())) {
            reportViolation(violation.rule() + " " + violation.evidence());
        }
        var windows = WindowedLinearizabilityChecker.check(history, MIN_WINDOW_OPERATIONS);
        searchedWindows = windows.windows();
        windows.failures().forEach(failure -> reportViolation("WINDOW " + failure));
        var leases = new ArrayList<>(recorder.leases());
        leases.addAll(ExpiringPuts.leases(history.operations(), history.log()));
        for (var violation : LeaseChecker.check(history, leases, 1 + FaultGenerator.maxClockDrift(plan.faults()))) {
            reportViolation(violation.rule() + " " + violation.evidence());
        }
    }

    // ---- hosts

    private void addMachines(SimulatedNetwork network) {
        var all = new ArrayList<Member>();
        for (int i = 1; i <= plan.members() + plan.spares(); i++) {
            all.add(Member.newBuilder()
                    .setID(0x100 + i)
                    .setName("m" + i)
                    .addPeerURLs("http://10.0.0." + i + ":2380")
                    .addClientURLs("http://10.0.0." + i + ":2379")
                    .build());
        }
        var initial = all.stream()
                .limit(plan.members())
                .map(m -> m.toBuilder().clearClientURLs().build())
                .toList();
        var managedPlan = plan.managed();
        for (var self : all) {
            var reconfiguration =
                    managedPlan == null ? MemberConfig.Reconfiguration.DEFAULTS : managedPlan.flagsOf(hosts.size());
            var host = new Host(
                    MemberSettings.of(plan, self, initial, reconfiguration),
                    managedPlan == null ? null : managedPlan.settings(),
                    network,
                    queue,
                    random.split(),
                    hostListener,
                    hosts);
            switch (plan.injectedBug()) {
                case NONE -> {}
                case LYING_DISKS -> host.disk().ignoreSync();
                case NO_IDENTITIES -> host.ignoreDiskIdentity();
            }
            if (isMixedSeed(4, 5)) host.useSmallBudgets();
            if (plan.damagesStores() && random.nextInt(4) != 0) host.disableRecordCache();
            if (!plan.hasExtensions()) host.omitExtensions();
            hosts.add(host);
        }
        hosts.subList(managedPlan == null ? plan.members() : managedPlan.processes(), hosts.size())
                .forEach(Host::decommission);
    }

    private final Host.Listener hostListener = new Host.Listener() {
        @Override
        public void onMemberStart(Host host) {
            invariants.onStart(host.memberId());
            recordDisturbance(host);
        }

        @Override
        public void onEvent(Host host, MemberEvent event) {
            repairs.onEvent(host, event);
        }

        @Override
        public void onDiskReplaced(Host host) {
            invariants.onDiskReplaced(host.memberId());
        }

        @Override
        public ObservedJournal.Listener walListener(Host host) {
            return invariants.walListener(host.memberId());
        }

        @Override
        public void onDiskFailure(Host host, Operation operation, Path path) {
            Simulation.this.onDiskFailure(host, operation, path);
        }

        @Override
        public void onProcessExit(Host host, Host.ExitCause cause, @Nullable Throwable reason) {
            Simulation.this.onProcessExit(host, cause, reason);
        }
    };

    /** After a failed write or sync of the WAL, the content of the disk is unknown, so the member must exit. */
    private void onDiskFailure(Host host, Operation operation, Path path) {
        recordDisturbance(host);
        trace.event(queue.now(), host.name(), operation + " of " + path + " fails");
        boolean fatal = operation == Operation.WRITE || operation == Operation.SYNC;
        var process = host.process();
        if (!fatal || !path.toString().endsWith(".wal") || process == null) return;
        environment.after(MAX_EXIT_DELAY_NANOS, "stopped?", () -> {
            if (process.isAlive() && !process.isPaused()) {
                reportViolation("EXITS_ON_WAL_ERROR " + host.name() + " keeps running after a failed " + operation
                        + " of " + path);
            }
        });
    }

    private void recordDisturbance(Host host) {
        stability.recordDisturbance();
        liveness.recordDisturbance(host);
    }

    private void onUnrecoverable(Host host) {
        reportViolation("STARTS_AFTER_REPAIR " + host.name() + " does not start with its restored files: " + lastError);
    }

    private void onProcessExit(Host host, Host.ExitCause cause, @Nullable Throwable reason) {
        recordDisturbance(host);
        liveness.onProcessExit(host);
        if (cause == Host.ExitCause.START_REJECTED) {
            onStartRejected(host, reason);
            return;
        }
        var causes = new StringBuilder();
        for (var next = reason; next != null; next = next.getCause()) {
            causes.append(next).append("; ");
        }
        var description = causes + lastError;
        if (cause == Host.ExitCause.EXITED && !host.mayHaveFailedOnDisk(description) && !host.isAllowedToExit()) {
            reportViolation("STAYS_UP " + host.name() + " exited unexpectedly: " + description);
        }
        environment.after(random.nextLong(maxRestartDelayNanos), "restart", () -> {
            if (!host.isRunning() && host.shouldRun() && !corruptions.isRepairing(host)) host.start();
        });
    }

    /** A member failed to start. Its error must name the corrupt directory, so that an operator can repair it. */
    private void onStartRejected(Host host, @Nullable Throwable reason) {
        var message = String.valueOf(reason);
        trace.event(queue.now(), host.name(), "fails to start: " + message);
        if (!message.contains(host.config().dataDir().resolve("member").toString())) {
            reportViolation("NAMES_CORRUPT_DIRECTORY " + host.name() + " does not report what is corrupt: " + message);
        }
        corruptions.onStartRejected(host);
    }

    // ---- clients

    private final class Clients {
        private final Client.Context context =
                new Client.Context(hosts, recorder, queue, random.split(), Simulation.this::reportViolation);
        private final List<Client> clients = new ArrayList<>();
        private final @Nullable PermissionClient permissionClient;
        private final WatchWorkload watches;

        Clients() {
            var settings = plan.clients();
            var pacing = new KvClient.Pacing(settings.thinkNanos(), 20, settings.pauseNanos());
            for (int i = 0; i < settings.kvClients(); i++) {
                var mix = plan.damagesStores() && i % 2 == 1 ? Workload.Mix.VALUE_COMPARES : settings.mix();
                clients.add(new KvClient(context, liveness, mix, pacing, this::mayRetry));
            }
            LongSupplier stableSince = () -> Math.max(stability.stableSinceNanos(), liveness.slowUntilNanos());
            for (int i = 0; i < settings.leaseClients(); i++) {
                clients.add(new LeaseClient(context, FaultGenerator.maxClockDrift(plan.faults()), stableSince));
            }
            permissionClient = settings.permissionClient() ? new PermissionClient(context) : null;
            if (permissionClient != null) clients.add(permissionClient);
            watches = new WatchWorkload(settings.watchStreams(), context);
            clients.add(new Compactor(context, watches.log()::seenRevision, settings.compactEveryNanos()));
            if (isMixedSeed(1, 4)) clients.add(new ExpiringPutClient(context));
            if (plan.hasExtensions() && isMixedSeed(2, 4)) clients.add(new UndoClient(context));
            // The second kind of seed has authentication.
            if (plan.hasExtensions() && (isMixedSeed(3, 4) || isMixedSeed(5, 8))) clients.add(new QuotaClient(context));
            if (isMixedSeed(2, 6)) clients.add(new Aggressor(context, plan.hasExtensions()));
            if (settings.mix() == Workload.Mix.ALARMS) clients.add(new AlarmClient(context));
            if (isMixedSeed(1, 3) || settings.mix() == Workload.Mix.IMPATIENT) {
                clients.add(new ImpatientClient(context, commands));
                clients.add(new QuietWatchClient(context));
                for (int i = 0; i < LOCK_CLIENTS; i++) clients.add(new LockClient(context));
            }
        }

        void start() {
            clients.forEach(Client::start);
            watches.start();
        }

        /** A request ID belongs to a user, so it does not protect a retry across {@code auth enable}. */
        private boolean mayRetry() {
            return plan.hasExtensions() && (permissionClient == null || permissionClient.isAuthEnabled());
        }

        /** Starts another client, which calls only this host and makes no long pauses. */
        void addPinnedClient(Host host) {
            var mix = plan.clients().mix();
            var client = new KvClient(context.pinnedTo(host), liveness, mix, PINNED_CLIENT_PACING, this::mayRetry);
            clients.add(client);
            client.start();
        }

        void stop() {
            clients.forEach(Client::stop);
            watches.stopCancelling();
        }

        /**
         * Returns whether all clients are done. Waits for every call to complete, because calls with an unknown outcome
         * belong in the history.
         */
        boolean isDone(FinalChecks finalChecks) {
            return finalChecks.hasConverged(watches.log().seenRevision())
                    && clients.stream().allMatch(Client::isIdle)
                    && watches.livenessViolations().isEmpty();
        }
    }
}
