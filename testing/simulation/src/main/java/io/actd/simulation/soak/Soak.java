package io.actd.simulation.soak;

import io.actd.simulation.InjectedBug;
import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import io.actd.simulation.WalCorruptionCheck;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.runner.FailurePrinter;
import io.actd.simulation.runner.RunSummary;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.simulation.scenario.TimedScenarios;
import io.actd.testkit.check.ExtensionCounts;
import io.actd.testkit.fault.Fault.Kind;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs new seeds for a given time or up to a total, and prints the totals; see {@code testing/soak --help}. */
@Command(name = "testing/soak", mixinStandardHelpOptions = true, sortOptions = false, description = """
        Spends half of MINUTES on simulations and half on multi-JVM tests, and then prints the totals. \
        --simulation and --real-processes spend all the time on one of the two.

        Simulations run new seeds on T threads (default: all CPUs), starting at FIRST (default: derived from the \
        clock). A summary is printed every ten minutes.

        Multi-JVM tests run in rounds of at most ten minutes. Each round has its own seed, and runs its tests one, \
        two or three times as long as ./check does. With an odd seed, the fault tests use mutual TLS and \
        authentication. A round that would not finish in time is not started.

        A failure prints the command that reproduces it; the first failed simulation is also shrunk. A failed round \
        keeps its logs in multi-jvm-tests/target/soak/SEED. After any failure the exit status is 1.

        Three steps precede the simulations and take an hour or more on two CPUs, in addition to MINUTES:
        1. Control runs with disks that ignore syncs, and with members that keep their id on an empty disk. If \
        either goes undetected, the soak exits with status 3.
        2. A WAL of 64 KiB is truncated at every byte, and each of its bits is flipped.
        3. All tests of all modules run in full, including those tagged slow or nightly, unless --skip-full-tests is given.

        Instead of MINUTES, --seeds and --kills give totals to reach. Both run at the same time, \
        without the three steps.
        """)
public final class Soak implements Callable<Integer> {
    private static final int CONTROL_SEEDS = 40;
    private static final int IDENTITY_SEEDS = 300;

    /**
     * The share of runs with lost data, on disks that ignore syncs, in which a checker must report a violation. It
     * cannot be all of them: some lost data is no longer needed, or files survive the power loss by chance.
     */
    private static final double MIN_DETECTION_RATE = 0.6;

    private static final int LOG_BYTES = 64 << 10;
    private static final int BATCH_SEEDS = 250;
    private static final long MAX_BATCH_NANOS = 600_000_000_000L;

    private final Totals simulated = new Totals("Simulated");
    private final Totals real = new Totals("Real processes");
    private final RealProcesses processes = new RealProcesses(real);
    private final Clock clock = Clock.systemUTC();
    private final FailurePrinter failures = new FailurePrinter(System.out::println);

    @Parameters(paramLabel = "MINUTES", arity = "0..1", description = "the duration")
    private double minutes;

    @Option(names = "--seeds", paramLabel = "TOTAL", description = "simulates this many seeds")
    private long seeds;

    @Option(names = "--kills", paramLabel = "TOTAL", description = "kills this many real processes")
    private long kills;

    @Option(names = "--simulation", description = "runs only simulations")
    private boolean onlySimulation;

    @Option(names = "--real-processes", description = "runs only real processes")
    private boolean onlyRealProcesses;

    @Option(names = "--skip-full-tests", description = "omits step 3")
    private boolean skipFullTests;

    @Option(
            names = "--tests",
            paramLabel = "REGEX",
            description = "runs only the multi-JVM tests with these class names")
    private Pattern tests = Pattern.compile(".*");

    @Option(names = "--seed", paramLabel = "FIRST", description = "the first seed")
    private long seed = Instant.now(clock).getEpochSecond() * 1000;

    @Option(
            names = "--members",
            paramLabel = "M",
            description = "size of the simulated clusters; by default the seed chooses it")
    private int members;

    @Option(names = "--threads", paramLabel = "T", description = "number of simulations that run in parallel")
    private int threads = Runtime.getRuntime().availableProcessors();

    private Soak() {}

    /**
     * Runs the command; exits with status 1 if an invariant was violated, and with 3 if an injected bug went
     * undetected.
     */
    public static void main(String[] args) {
        System.exit(new CommandLine(new Soak()).execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        boolean hasTotals = seeds > 0 || kills > 0;
        if (hasTotals
                ? minutes != 0 || onlySimulation || onlyRealProcesses
                : minutes <= 0 || (onlySimulation && onlyRealProcesses)) {
            CommandLine.usage(this, System.err);
            return CommandLine.ExitCode.USAGE;
        }
        // An interrupted soak prints its totals too.
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> List.of(simulated, real).forEach(Totals::print)));
        if (hasTotals) return reachTotals() ? 0 : 1;
        boolean ok = onlyRealProcesses || simulate();
        if (!onlySimulation) ok &= processes.run(secondsPerPhase(), seed, tests);
        return ok ? 0 : 1;
    }

    private boolean reachTotals() throws IOException, InterruptedException, ExecutionException {
        if (kills > 0 && !processes.build()) return false;
        long firstRound = seed;
        var killing = new FutureTask<>(() -> processes.killUntil(kills, firstRound));
        Thread.ofPlatform().name("real processes").start(killing);
        long end = seed + seeds;
        boolean ok = true;
        while (seed < end) {
            long batchEnd = Math.min(end, seed + BATCH_SEEDS);
            ok &= batch(() -> seed < batchEnd, killing.isDone() || kills == 0 ? threads : Math.max(1, threads - 1));
        }
        return killing.get() && ok;
    }

    private double secondsPerPhase() {
        return minutes * 60 / (onlySimulation || onlyRealProcesses ? 1 : 2);
    }

    private boolean simulate() throws IOException {
        if (!detectsLyingDisks()) {
            System.out.println("soak: disks that ignore syncs went undetected, so the checks cannot be trusted");
            System.exit(3);
        }
        if (!detectsIgnoredIdentities()) {
            System.out.println("soak: members that keep their id on an empty disk went"
                    + " undetected, so the checks cannot be trusted");
            System.exit(3);
        }
        boolean ok = checkWalCorruption();
        if (!skipFullTests) ok &= processes.testInFull();
        return run() && ok;
    }

    private boolean detectsLyingDisks() {
        var plans = LongStream.range(seed, seed + CONTROL_SEEDS)
                .mapToObj(s -> plan(s).with(InjectedBug.LYING_DISKS))
                .iterator();
        var result = SimulationRunner.run(plans, threads, false, failure -> {});
        long detected = result.runsWithDetectedLoss();
        System.out.printf(
                "control: of %d clusters on disks that ignore syncs, %d lost data and %d of those were detected%n",
                CONTROL_SEEDS, result.runsWithLostData(), detected);
        return detected >= MIN_DETECTION_RATE * result.runsWithLostData() && detected > 0;
    }

    /**
     * Without disk identities, a member on an empty disk votes for a leader that lacks what its lost disk had
     * acknowledged.
     */
    private boolean detectsIgnoredIdentities() {
        var found = LongStream.range(seed, seed + IDENTITY_SEEDS)
                .mapToObj(s -> Plan.mixed(s, 3).with(InjectedBug.NO_IDENTITIES))
                .filter(plan -> Simulation.run(plan).violations().stream()
                        .anyMatch(violation -> !violation.startsWith("LIVENESS")))
                .findFirst();
        found.ifPresent(
                plan -> System.out.println("control: " + plan.command() + " violates an invariant, as expected"));
        return found.isPresent();
    }

    private boolean checkWalCorruption() throws IOException {
        var check = new WalCorruptionCheck(seed, LOG_BYTES);
        var flips = check.checkBitFlips();
        var truncations = check.checkTruncations();
        System.out.printf(
                "WAL: %d bit flips detected, %d harmless; %d truncations%n",
                flips.detected(), flips.harmless(), truncations.tried());
        flips.problems().forEach(System.out::println);
        truncations.problems().forEach(System.out::println);
        simulated.add(Map.of(
                "bits flipped in logs and stores",
                flips.detected() + flips.harmless(),
                "logs cut",
                truncations.tried(),
                Totals.FAILED,
                (long) flips.problems().size() + truncations.problems().size()));
        return flips.problems().isEmpty() && truncations.problems().isEmpty();
    }

    private boolean run() {
        long end = System.nanoTime() + (long) (secondsPerPhase() * 1e9);
        boolean ok = true;
        while (System.nanoTime() < end) {
            long batchEnd = Math.min(end, System.nanoTime() + MAX_BATCH_NANOS);
            ok &= batch(() -> System.nanoTime() < batchEnd, threads);
        }
        return ok;
    }

    private boolean batch(BooleanSupplier hasMore, int parallelism) {
        long startNanos = System.nanoTime();
        long first = seed;
        var plans =
                Stream.generate(hasMore::getAsBoolean).takeWhile(more -> more).map(more -> plan(seed++));
        var result = SimulationRunner.run(plans.iterator(), parallelism, false, failures);
        System.out.println(first + " to " + (seed - 1) + ": " + result.summary((System.nanoTime() - startNanos) / 1e9));
        simulated.add(counts(first, result));
        return result.failures().isEmpty();
    }

    private Map<String, Long> counts(long first, RunSummary result) {
        Map<String, Long> counts = new LinkedHashMap<>();
        counts.put("runs", seed - first);
        counts.put(Totals.FAILED, (long) result.failures().size());
        counts.put(
                "runs with managed membership",
                LongStream.range(first, seed)
                        .filter(s -> plan(s).managed() != null)
                        .count());
        counts.put(Totals.MINUTES, result.virtualSeconds() / 60);
        counts.put("operations checked", result.operations());
        counts.putAll(new ExtensionCounts(
                        result.times(CoverageEvent.PUT_WITH_TTL),
                        result.times(CoverageEvent.UNDONE),
                        result.times(CoverageEvent.QUOTA_EXCEEDED))
                .rows());
        counts.put("quota usages checked", result.times(CoverageEvent.USAGE_READ));
        counts.put("writes repeated with a request ID", result.times(CoverageEvent.WRITE_DEDUPLICATED));
        counts.put("replicas promoted", result.times(CoverageEvent.REPLICA_PROMOTED));
        counts.put(Totals.KILLED, result.faults(Kind.KILL, Kind.OFF));
        counts.put("crashed while writing an index checkpoint", crashes(result, "checkpoint-"));
        counts.put("starts from an index checkpoint", result.times(CoverageEvent.STARTED_FROM_CHECKPOINT));
        counts.put("crashed while receiving a snapshot", crashes(result, "copy-"));
        counts.put("snapshot transfers resumed", result.times(CoverageEvent.TRANSFER_RESUMED));
        counts.put(
                "peer address changed or wrong",
                result.faults(Kind.ADDRESS_WRONG, Kind.ADDRESS_REUSED, Kind.ADDRESSES_SWAPPED, Kind.ADDRESSES_CHANGED));
        counts.put("disk lost", result.faults(Kind.DISK_LOST));
        counts.put("power lost", result.powerLosses());
        counts.put("power lost everywhere", result.faults(Kind.POWER_LOSS_OF_ALL));
        counts.put("bits flipped in logs and stores", result.faults(Kind.FLIPPED_BIT));
        counts.put("disk full", result.faults(Kind.DISK_FULL));
        counts.put("disk failing", result.faults(Kind.DISK_ERRORS));
        counts.put("disk slow", result.faults(Kind.SLOW_DISK));
        counts.put("store damaged", result.faults(Kind.STORE_DAMAGED));
        counts.put("slow CPU or WAL, or hanging store", result.faults(Kind.SLOW_CPU, Kind.SLOW_WAL, Kind.STORE_HANGS));
        counts.put("narrow links", result.faults(Kind.LOW_BANDWIDTH));
        counts.put("clock wrong", result.faults(Kind.CLOCK_JUMP, Kind.CLOCK_DRIFT));
        counts.put(
                "network cut",
                result.faults(
                        Kind.ISOLATE,
                        Kind.ISOLATE_INBOUND,
                        Kind.ISOLATE_OUTBOUND,
                        Kind.DISCONNECT_PAIR,
                        Kind.SPLIT,
                        Kind.SPLIT_ONE_WAY,
                        Kind.RING));
        counts.put("packets lost or late", result.faults(Kind.LOSSY, Kind.SLOW_NET, Kind.SLOW_ACKS));
        counts.put("paused", result.faults(Kind.PAUSE));
        counts.put("leadership moved", result.faults(Kind.MOVE_LEADER));
        return counts;
    }

    private static long crashes(RunSummary result, String failpointPrefix) {
        return result.crashes().entrySet().stream()
                .filter(crashes -> crashes.getKey().startsWith(failpointPrefix))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    private Plan plan(long s) {
        if (members != 0) return Plan.mixed(s, members);
        // A random mix of faults seldom interrupts a snapshot transfer.
        return Math.floorMod(s, 100) == 1 ? TimedScenarios.named("D22").plan(s) : Plan.of(s);
    }
}
