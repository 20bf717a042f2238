package io.actd.simulation;

import ch.qos.logback.classic.Level;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.protocol.api.Member;
import io.actd.simulation.check.AppliedStateChecker;
import io.actd.simulation.check.CoverageCounters;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.check.RaftInvariants;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.client.Compactor;
import io.actd.simulation.client.KvClient;
import io.actd.simulation.client.LeaseClient;
import io.actd.simulation.client.LivenessChecker;
import io.actd.simulation.client.PermissionClient;
import io.actd.simulation.client.Recorder;
import io.actd.simulation.client.WatchWorkload;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.fault.DiskCorruptions;
import io.actd.simulation.fault.FaultGenerator;
import io.actd.simulation.fault.LostDisks;
import io.actd.simulation.fault.MemberChanges;
import io.actd.simulation.fault.Nemesis;
import io.actd.simulation.scheduler.ObservedJournal;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseChecker;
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
import org.jspecify.annotations.Nullable;

/**
 * Simulates one cluster. Clients and faults act for a while; then everything heals, and all observations are checked. It runs
 * only on the calling thread. Equal plans give equal reports.
 */
public final class Simulation {
    /** The least number of calls in a window of the search for an order. */
    private static final int WINDOW = 20;

    private static final int FIRST_HOLDER = 50;
    private static final int FIRST_INSISTENT = 70;
    private static final KvClient.Pace INSISTENT = new KvClient.Pace(200_000_000, 20, 200_000_000);

    private static final Duration STANDOFF = LivenessChecker.MAJORITY_WITHIN.plusSeconds(5);
    /** About three times the longest time in some hundred seeds. */
    private static final Duration REPAIRED_WITHIN = Duration.ofSeconds(40);

    /** About three times the longest time in some thousand seeds, repairs included: 28 s. */
    private static final Duration QUIET_WITHIN = Duration.ofSeconds(80);

    private static final Duration STRIDE = Duration.ofMillis(100);
    private static final long LONGEST_RESTART_NANOS = 3_000_000_000L;
    private static final long SOON_NANOS = 100_000_000L;

    /** Longer than any pause. */
    private static final long LONGEST_STOP_NANOS = 10_000_000_000L;

    /** A hundred times the steps of the longest simulation. */
    private static final long MOST_STEPS = 50_000_000;

    private final Plan plan;
    private final boolean judged;
    private final Trace trace;
    private final RunQueue queue;
    private final VirtualProcess environment;
    private final SplittableRandom random;
    private final List<Machine> machines = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final Recorder recorder;
    private final StabilityTracker calm;
    private final LivenessChecker liveness;
    private final RaftInvariants promises;
    private final AppliedStateChecker states;
    private final MemberChanges changes;
    private final DiskCorruptions repairs;
    private final LostDisks lostDisks;
    private final long longestRestartNanos;
    private String lastError = "";
    private int searchedWindows;

    private Simulation(Plan plan, boolean judged, @Nullable Consumer<String> lines) {
        this.plan = plan;
        this.judged = judged;
        this.random = new SplittableRandom(plan.seed());
        this.trace = new Trace(lines);
        this.queue = new RunQueue(random.split(), trace);
        this.environment = new VirtualProcess("*", queue, 1);
        this.recorder = new Recorder(queue);
        this.calm = new StabilityTracker(queue::now);
        this.liveness = new LivenessChecker(queue::now, calm::untouchedSinceNanos, machines, this::violated);
        this.promises = new RaftInvariants(machines, this::ledAnew, this::violated);
        this.states = new AppliedStateChecker(machines, this::violated);
        this.changes = new MemberChanges(machines, queue, random.split(), calm);
        this.repairs = new DiskCorruptions(machines, changes, queue, random.split(), calm, this::beyondHelp);
        this.lostDisks = new LostDisks(machines, changes, repairs, queue, calm);
        this.longestRestartNanos = random.nextInt(4) == 0 ? SOON_NANOS : LONGEST_RESTART_NANOS;
        queue.latenessUpTo(plan.latenessNanos());
    }

    /** Runs a plan to its end. */
    public static Report run(Plan plan) {
        return run(plan, null);
    }

    /** @param lines gets the trace, line by line */
    public static Report run(Plan plan, @Nullable Consumer<String> lines) {
        return new Simulation(plan, true, lines).run();
    }

    /**
     * Runs a successful plan a second time, only for the hash of its report. An equal hash means an equal history, so states and
     * answers are not checked again.
     */
    public static Report again(Plan plan) {
        return new Simulation(plan, false, null).run();
    }

    private Report run() {
        LogCapture.read(trace.isRead() ? Level.INFO : Level.ERROR, this::logged);
        try {
            return simulate();
        } finally {
            LogCapture.stopReading();
        }
    }

    private void logged(Level level, String line) {
        if (level == Level.ERROR) lastError = line;
        trace.note(queue.now(), "log", line);
    }

    private Report simulate() {
        var network = new SimulatedNetwork(queue, random.split(), promises::sent);
        var nemesis = new Nemesis(machines, network, queue, calm, changes, repairs, lostDisks);
        addMachines(network);
        nemesis.plan(plan.faults());
        machines.stream().filter(Machine::isInService).forEach(Machine::start);
        var load = new Load();
        load.start();
        runFor(plan.load());
        long majorityNanos = isWhole() && !plan.minority().isEmpty() ? standOff(nemesis, load) : 0;
        nemesis.healAll();
        long healedNanos = queue.now();
        load.stop();
        if (!runUntil(this::isWhole, REPAIRED_WITHIN))
            violated("LIVENESS a change of members or a repair did not come about in " + REPAIRED_WITHIN);
        var ending = new FinalChecks(plan, machines, recorder, queue, random.split());
        ending.begin();
        runUntil(() -> load.isOver(ending), QUIET_WITHIN);
        long quietNanos = queue.now() - healedNanos;
        if (violations.isEmpty())
            violations.addAll(ending.verify(load.watches.log().seenRevision()));
        if (violations.isEmpty()) violations.addAll(load.watches.lacking());
        var log = load.watches.log().events();
        load.watches.stop();
        var history = new History(recorder.operations(), log, recorder.watches(), recorder.mayExpire());
        if (judged && violations.isEmpty()) check(history);
        return new Report(
                trace.hash(),
                queue.now(),
                quietNanos,
                majorityNanos,
                queue.steps(),
                recorder.operations().size(),
                recorder.answered(),
                load.watches.log().seenRevision(),
                nemesis.losses(),
                nemesis.happened(),
                nemesis.deaths(),
                moments(history),
                searchedWindows,
                violations);
    }

    /**
     * Heals all machines except a minority. The majority must answer all calls soon, and from then on all the time.
     *
     * @return the time until the majority answered all calls
     */
    private long standOff(Nemesis nemesis, Load load) {
        var majority = nemesis.healAllBut(plan.minority());
        liveness.majority(majority);
        majority.forEach(load::insistAt);
        runFor(STANDOFF);
        return liveness.majorityEnds();
    }

    private boolean isWhole() {
        return changes.isIdle() && repairs.isIdle() && lostDisks.isIdle();
    }

    private void runFor(Duration time) {
        long until = queue.now() + time.toNanos();
        while (violations.isEmpty() && queue.step(until)) {
            promises.afterStep();
            if (judged) states.afterStep();
            if (queue.steps() > MOST_STEPS) violated("LIVELOCK more than " + MOST_STEPS + " steps");
        }
    }

    /** Runs until the condition is true; false if it was not in that time. */
    private boolean runUntil(BooleanSupplier isSo, Duration within) {
        long end = queue.now() + within.toNanos();
        while (!isSo.getAsBoolean() && violations.isEmpty() && queue.now() < end) runFor(STRIDE);
        return isSo.getAsBoolean() || !violations.isEmpty();
    }

    private void ledAnew(long leader) {
        calm.ledAnew();
        liveness.ledAnew(leader);
    }

    private void violated(String what) {
        violations.add(what);
        trace.event(queue.now(), "!", "VIOLATION " + what);
    }

    private Map<CoverageEvent, Long> moments(History history) {
        if (!judged) return Map.of();
        var moments = CoverageCounters.of(history, recorder.leases());
        promises.addTo(moments);
        return moments;
    }

    private void check(History history) {
        for (var violation : RevisionOrderChecker.check(history))
            violated(violation.rule() + " " + violation.evidence());
        var windows = WindowedLinearizabilityChecker.check(history, WINDOW);
        searchedWindows = windows.windows();
        windows.failures().forEach(failure -> violated("WINDOW " + failure));
        for (var violation : LeaseChecker.check(history, recorder.leases(), 1 + FaultGenerator.drift(plan.faults())))
            violated(violation.rule() + " " + violation.evidence());
    }

    // ---- machines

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
        for (var self : all) {
            var machine = new Machine(
                    self.getName(),
                    MemberSettings.of(plan, self, initial),
                    network,
                    queue,
                    random.split(),
                    owner,
                    machines);
            switch (plan.flaw()) {
                case NONE -> {}
                case LYING_DISKS -> machine.disk().lie();
                case NO_IDENTITIES -> machine.takeAnyDisk();
            }
            machines.add(machine);
        }
        machines.subList(plan.members(), machines.size()).forEach(Machine::retire);
    }

    private final Machine.Owner owner = new Machine.Owner() {
        @Override
        public void starts(Machine machine) {
            promises.starts(machine.memberId());
            disturbed(machine);
        }

        @Override
        public void forgets(Machine machine) {
            promises.forgets(machine.memberId());
        }

        @Override
        public ObservedJournal.Reader reader(Machine machine) {
            return promises.log(machine.memberId());
        }

        @Override
        public void diskFailed(Machine machine, Operation operation, Path path) {
            Simulation.this.diskFailed(machine, operation, path);
        }

        @Override
        public void ended(Machine machine, Machine.End how, @Nullable Throwable reason) {
            Simulation.this.ended(machine, how, reason);
        }
    };

    /** After a failed write or sync of the log, it is unknown what is on the disk: the member must stop. */
    private void diskFailed(Machine machine, Operation operation, Path path) {
        disturbed(machine);
        trace.event(queue.now(), machine.name(), operation + " of " + path + " fails");
        boolean fatal = operation == Operation.WRITE || operation == Operation.SYNC;
        var process = machine.process();
        if (!fatal || !path.toString().endsWith(".wal") || process == null) return;
        environment.after(LONGEST_STOP_NANOS, "stopped?", () -> {
            if (process.isAlive() && !process.isPaused())
                violated("STOPS_ITSELF " + machine.name() + " goes on after a failed " + operation + " of " + path);
        });
    }

    private void disturbed(Machine machine) {
        calm.disturbed();
        liveness.disturbed(machine);
    }

    private void beyondHelp(Machine machine) {
        violated("BEYOND_HELP " + machine.name() + " does not start with files that are as they were: " + lastError);
    }

    private void ended(Machine machine, Machine.End how, @Nullable Throwable reason) {
        disturbed(machine);
        liveness.crashed(machine);
        if (how == Machine.End.REFUSED) {
            refused(machine, reason);
            return;
        }
        var why = reason == null ? lastError : reason + "; " + lastError;
        if (how == Machine.End.EXITED && !machine.diskHasFailed(why) && !machine.isAllowedToEnd())
            violated("STAYS_UP " + machine.name() + " ended by itself: " + why);
        environment.after(random.nextLong(longestRestartNanos), "restart", () -> {
            if (!machine.isRunning() && machine.isToRun() && !repairs.isMending(machine)) machine.start();
        });
    }

    /** A member has refused to start. Its message must name the damaged directory, so that the operator can repair it. */
    private void refused(Machine machine, @Nullable Throwable reason) {
        var told = String.valueOf(reason);
        trace.event(queue.now(), machine.name(), "refuses to start: " + told);
        if (!told.contains(machine.config().dataDir().resolve("member").toString()))
            violated("REASON " + machine.name() + " does not say what is damaged: " + told);
        repairs.refused(machine);
    }

    // ---- clients

    private final class Load {
        private final List<KvClient> clients = new ArrayList<>();
        private final List<LeaseClient> holders = new ArrayList<>();
        private final @Nullable PermissionClient rights;
        private final WatchWorkload watches;
        private final Compactor compactor;

        Load() {
            var who = plan.clients();
            var pace = new KvClient.Pace(who.thinkNanos(), 20, who.pauseNanos());
            for (int i = 0; i < who.pairs(); i++)
                clients.add(new KvClient(i, machines, recorder, liveness, queue, random.split(), who.mix(), pace));
            var around = LeaseClient.Surroundings.of(
                    machines,
                    recorder,
                    queue,
                    FaultGenerator.drift(plan.faults()),
                    MemberSettings.ELECTION_TIMEOUT.toNanos(),
                    MemberSettings.LEASE_CHECKPOINTS.toNanos(),
                    calm::sinceNanos,
                    Simulation.this::violated);
            for (int i = 0; i < who.leases(); i++)
                holders.add(new LeaseClient(FIRST_HOLDER + i, around, random.split()));
            rights = who.rights()
                    ? new PermissionClient(
                            FIRST_HOLDER - 1, machines, recorder, queue, random.split(), Simulation.this::violated)
                    : null;
            watches = new WatchWorkload(
                    who.watches(), machines, recorder, queue, random.split(), Simulation.this::violated);
            compactor = new Compactor(
                    machines, recorder, queue, random.split(), watches.log()::seenRevision, who.compactEveryNanos());
        }

        void start() {
            clients.forEach(KvClient::start);
            holders.forEach(LeaseClient::start);
            if (rights != null) rights.start();
            watches.start();
            compactor.start();
        }

        /** Starts one more client, which sends requests only to this machine, without long pauses. */
        void insistAt(Machine machine) {
            int number = FIRST_INSISTENT + machines.indexOf(machine);
            var mix = plan.clients().mix();
            var client =
                    new KvClient(number, List.of(machine), recorder, liveness, queue, random.split(), mix, INSISTENT);
            clients.add(client);
            client.start();
        }

        void stop() {
            clients.forEach(KvClient::stop);
            holders.forEach(LeaseClient::stop);
            if (rights != null) rights.stop();
            watches.cancelNoMore();
            compactor.stop();
        }

        /**
         * True when all clients are done. It waits for every answer, because calls with an unknown outcome belong to the history.
         */
        boolean isOver(FinalChecks ending) {
            return ending.isQuiet(watches.log().seenRevision())
                    && compactor.isIdle()
                    && clients.stream().allMatch(KvClient::isIdle)
                    && holders.stream().allMatch(LeaseClient::isIdle)
                    && (rights == null || rights.isIdle())
                    && watches.lacking().isEmpty();
        }
    }
}
