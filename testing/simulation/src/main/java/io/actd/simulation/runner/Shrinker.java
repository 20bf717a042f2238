package io.actd.simulation.runner;

import io.actd.simulation.Plan;
import io.actd.simulation.PlanSubset;
import io.actd.simulation.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Minimizes a failing simulation: removes faults, clients and time as long as the same invariant is still violated.
 *
 * <p>Faults are removed by delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing
 * input"): halves first, then ever smaller parts. Removing faults changes the effect of later random choices, so each
 * subset is tried with several seeds.
 */
public final class Shrinker {
    /**
     * The smallest simulation found that still fails.
     *
     * @param subset the remaining part of the plan
     * @param violation the violation that it causes
     * @param runs the number of simulations that were needed to find it
     */
    public record Result(Plan plan, PlanSubset subset, String violation, int runs) {
        /** Returns the command line that replays it. */
        public String command() {
            return plan.command() + " " + subset.arguments();
        }
    }

    private static final int MAX_RUNS = 2_000;
    private static final Duration MIN_TIME_STEP = Duration.ofSeconds(1);

    private final Plan plan;
    private final int seedsPerSubset;
    private final int maxRuns;
    private final Consumer<PlanSubset> progress;
    private String rule = "";
    private String violation = "";
    private PlanSubset best;
    private int runs;

    private Shrinker(Plan plan, int seedsPerSubset, int maxRuns, Consumer<PlanSubset> progress) {
        this.plan = plan;
        this.seedsPerSubset = seedsPerSubset;
        this.maxRuns = maxRuns;
        this.progress = progress;
        this.best = PlanSubset.whole(plan);
    }

    /**
     * Shrinks a plan; empty if it does not fail.
     *
     * @param seedsPerSubset the number of seeds with which each subset is tried
     * @param progress receives each smaller subset that still fails
     */
    public static Optional<Result> shrink(Plan plan, int seedsPerSubset, Consumer<PlanSubset> progress) {
        return shrink(plan, seedsPerSubset, MAX_RUNS, progress);
    }

    /** Shrinks a plan, but stops after {@code maxRuns} simulations. */
    static Optional<Result> shrink(Plan plan, int seedsPerSubset, int maxRuns, Consumer<PlanSubset> progress) {
        return new Shrinker(plan, seedsPerSubset, maxRuns, progress).run();
    }

    private Optional<Result> run() {
        var whole = violations(best);
        if (whole.isEmpty()) return Optional.empty();
        violation = whole.getFirst();
        rule = ruleOf(violation);
        shrinkFaults();
        shrinkClients();
        shrinkDuration();
        shrinkFaults();
        return Optional.of(new Result(plan, best, violation, runs));
    }

    private void shrinkFaults() {
        int parts = 2;
        while (!best.faults().isEmpty()) {
            int size = best.faults().size();
            if (failsWithoutOnePart(Math.min(parts, size))) parts = Math.max(2, parts - 1);
            else if (parts >= size) return;
            else parts = Math.min(size, parts * 2);
        }
    }

    private boolean failsWithoutOnePart(int parts) {
        var faults = best.faults();
        for (int part = 0; part < parts; part++) {
            int from = faults.size() * part / parts;
            int to = faults.size() * (part + 1) / parts;
            var rest = new ArrayList<>(faults.subList(0, from));
            rest.addAll(faults.subList(to, faults.size()));
            if (stillFails(best.withFaults(rest))) return true;
        }
        return false;
    }

    private void shrinkClients() {
        while (best.clients() > 0 && stillFails(best.withClients(best.clients() - 1))) {}
    }

    private void shrinkDuration() {
        var step = best.load().dividedBy(2);
        while (step.compareTo(MIN_TIME_STEP) >= 0) {
            var shorter = best.load().minus(step);
            if (shorter.isNegative() || shorter.isZero() || !stillFails(best.withLoad(shorter))) {
                step = step.dividedBy(2);
            }
        }
    }

    private boolean stillFails(PlanSubset subset) {
        for (int attempt = 0; attempt < seedsPerSubset && runs < maxRuns; attempt++) {
            var tried = subset.withRunSeed(attempt == 0 ? subset.runSeed() : plan.seed() + attempt);
            for (var violation : violations(tried)) {
                if (!ruleOf(violation).equals(rule)) continue;
                best = tried;
                this.violation = violation;
                progress.accept(best);
                return true;
            }
        }
        return false;
    }

    private List<String> violations(PlanSubset subset) {
        runs++;
        try {
            return Simulation.run(plan.subset(subset)).violations();
        } catch (RuntimeException | Error e) { // a crash is a failure, as in SimulationRunner
            return List.of(Failure.crash(e));
        }
    }

    /** A violation begins with the name of the invariant. */
    private static String ruleOf(String violation) {
        int end = violation.indexOf(' ');
        return end < 0 ? violation : violation.substring(0, end);
    }
}
