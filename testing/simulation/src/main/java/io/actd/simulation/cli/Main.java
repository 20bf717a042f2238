package io.actd.simulation.cli;

import io.actd.simulation.InjectedBug;
import io.actd.simulation.Plan;
import io.actd.simulation.PlanSubset;
import io.actd.simulation.Report;
import io.actd.simulation.Simulation;
import io.actd.simulation.runner.Failure;
import io.actd.simulation.runner.FailurePrinter;
import io.actd.simulation.runner.Shrinker;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.simulation.scenario.ScenarioResult;
import io.actd.simulation.scenario.TimedScenarios;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs simulations by seed; see {@code testing/simulate --help}. */
@Command(
        name = "testing/simulate",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {"Simulates a cluster with clients and faults from a seed, and checks its invariants."})
public final class Main implements Callable<Integer> {
    private static final int SEEDS_PER_SUBSET = 4;
    private static final long PROGRESS_INTERVAL_NANOS = 10_000_000_000L;
    private static final int SEEDS_PER_SCENARIO = 10;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "the seed, or the first seed with --seeds (default: ${DEFAULT-VALUE})")
    private long seed = 1;

    @Option(names = "--seeds", paramLabel = "COUNT", description = "runs this number of consecutive seeds")
    private int seeds;

    @Option(
            names = "--members",
            paramLabel = "M",
            description = "size of the cluster; by default the seed chooses 1, 3 or 5")
    private int members;

    @Option(names = "--managed", description = "uses managed membership; by default one seed in seven does")
    private boolean managed;

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "number of seeds that run in parallel (default: ${DEFAULT-VALUE})")
    private int threads = 1;

    private @Nullable LongFunction<Plan> scenario;

    @Option(
            names = "--scenario",
            paramLabel = "NAME",
            description = "runs one scenario instead of a mix of all faults: one of docs/design/track-record.md"
                    + " (D1, R1, W1...), or one that real processes also play (\"leader killed\"...)")
    void scenario(String name) {
        scenario = plansOf(name);
    }

    @Option(
            names = "--scenarios",
            description = "runs all timed scenarios with a few seeds, and prints the events that they reached")
    private boolean scenarios;

    @Option(names = "--trace", description = "prints the trace")
    private boolean trace;

    @Option(names = "--twice", description = "runs each seed twice and compares the traces")
    private boolean twice;

    @Option(
            names = "--shrink",
            description = "removes faults, clients and time from a failing seed as long as it still fails")
    private boolean shrink;

    @Option(
            names = "--no-shrink",
            description = "with --seeds: does not shrink the first failure, which takes up to 200 runs")
    private boolean noShrink;

    @Option(names = "--lying-disks", description = "injects disks that ignore syncs; most seeds must fail")
    private boolean lyingDisks;

    @Option(
            names = "--no-identities",
            description = "lets members keep their id on an empty disk, as in etcd; some seeds must fail")
    private boolean noIdentities;

    private @Nullable List<Integer> faults;

    @Option(
            names = "--faults",
            paramLabel = "3,7|none",
            description = "printed by --shrink: the indices of the faults to keep")
    void faults(String numbers) {
        faults = numbers.equals("none")
                ? List.of()
                : Stream.of(numbers.split(",", -1)).map(Integer::valueOf).toList();
    }

    @Option(names = "--clients", paramLabel = "C", description = "printed by --shrink: the number of clients")
    private int clients = -1;

    @Option(names = "--load-millis", paramLabel = "L", description = "printed by --shrink: the duration of the load")
    private long loadMillis;

    @Option(
            names = "--run-seed",
            paramLabel = "R",
            description = "printed by --shrink: another seed for the random choices during the run")
    private @Nullable Long runSeed;

    private long lastProgressNanos = System.nanoTime();

    private Main() {}

    /** Runs the command; exits with status 1 if an invariant was violated. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new Main()).execute(args));
    }

    @Override
    public Integer call() {
        boolean ok = scenarios ? runScenarios() : seeds > 0 ? runMany() : shrink ? shrink() : runOne();
        return ok ? 0 : 1;
    }

    /** Returns the plans of the timed or shared scenario with this name, by seed. */
    private static LongFunction<Plan> plansOf(String name) {
        if (TimedScenarios.names().contains(name)) return TimedScenarios.named(name)::plan;
        for (var shared : Scenarios.all()) {
            if (shared.name().equals(name)) return s -> Plan.of(shared, s);
        }
        throw new NoSuchElementException(
                "no scenario " + name + "; there are " + TimedScenarios.names() + " and " + Scenarios.all());
    }

    private Plan plan(long s) {
        var plan = scenario != null
                ? scenario.apply(s)
                : managed ? Plan.managed(s) : members == 0 ? Plan.of(s) : Plan.mixed(s, members);
        return plan.with(
                lyingDisks ? InjectedBug.LYING_DISKS : noIdentities ? InjectedBug.NO_IDENTITIES : InjectedBug.NONE);
    }

    private void printProgress(long next) {
        if (System.nanoTime() - lastProgressNanos < PROGRESS_INTERVAL_NANOS) return;
        lastProgressNanos = System.nanoTime();
        System.err.println(next - seed + " of " + seeds + " seeds");
    }

    private boolean runMany() {
        long startNanos = System.nanoTime();
        var plans = LongStream.range(seed, seed + seeds)
                .peek(this::printProgress)
                .mapToObj(this::plan)
                .iterator();
        Consumer<Failure> printer = noShrink ? System.out::println : new FailurePrinter(System.out::println);
        var summary = SimulationRunner.run(plans, threads, twice, printer);
        System.out.println(summary.summary((System.nanoTime() - startNanos) / 1e9));
        System.out.println(summary.recoveryTimes());
        System.out.println("faults that took effect: " + summary.faultsByKind());
        System.out.println("crashes at failpoints: " + summary.crashes());
        return summary.failures().isEmpty();
    }

    private static boolean runScenarios() {
        boolean ok = true;
        for (var each : TimedScenarios.all()) {
            var result = ScenarioResult.of(each, SEEDS_PER_SCENARIO);
            System.out.println(result.summary());
            result.failures().forEach(System.out::println);
            result.unmetRequirements().forEach(missing -> System.out.println("  occurred too rarely: " + missing));
            ok &= result.failures().isEmpty() && result.unmetRequirements().isEmpty();
        }
        return ok;
    }

    private boolean shrink() {
        var shrunk = Shrinker.shrink(plan(seed), SEEDS_PER_SUBSET, subset -> System.out.println(subset.arguments()));
        if (shrunk.isEmpty()) {
            System.out.println("does not fail: " + plan(seed).command());
            return true;
        }
        var smallest = shrunk.get();
        System.out.println("after " + smallest.runs() + " runs still fails: " + smallest.violation());
        smallest.subset()
                .faults()
                .forEach(i -> System.out.println("  " + smallest.plan().faults().get(i)));
        System.out.println("replay: " + smallest.command() + " --trace");
        return false;
    }

    private boolean runOne() {
        var plan = plan(seed);
        var subset = subset(plan);
        var reduced = plan.subset(subset);
        @Nullable Consumer<String> lines = trace ? System.out::println : null;
        if (trace) {
            subset.faults()
                    .forEach(i -> System.out.println(i + ": " + plan.faults().get(i)));
        }
        var report = Simulation.run(reduced, lines);
        print(report);
        if (!twice) return report.ok();
        boolean same = Simulation.run(reduced).hash() == report.hash();
        System.out.println(same ? "the second run produced the same trace" : "NOT_DETERMINISTIC");
        return report.ok() && same;
    }

    private PlanSubset subset(Plan plan) {
        var subset = PlanSubset.whole(plan);
        if (faults != null) subset = subset.withFaults(faults);
        if (clients >= 0) subset = subset.withClients(clients);
        if (loadMillis > 0) subset = subset.withLoad(Duration.ofMillis(loadMillis));
        return runSeed == null ? subset : subset.withRunSeed(runSeed);
    }

    private void print(Report report) {
        System.out.printf(
                "seed %d: hash %016x, %.1f s, %d steps, %d operations (%d succeeded), revision %d, faults %s%n",
                seed,
                report.hash(),
                report.virtualNanos() / 1e9,
                report.steps(),
                report.operations(),
                report.succeeded(),
                report.revision(),
                report.faults());
        for (var violation : report.violations()) System.out.println("  VIOLATION " + violation);
        if (!report.ok()) System.out.println("  replay with --trace, minimize with --shrink");
    }
}
