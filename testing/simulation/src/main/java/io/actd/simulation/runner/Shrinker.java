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
 * Makes a failing simulation small: leaves out faults, clients and time as long as the same promise is still broken.
 *
 * <p>Faults are left out by delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input"): halves
 * first, then smaller and smaller parts. Without some faults, the random choices have other effects, so each cut is tried with
 * several seeds for them.
 */
public final class Shrinker {
    /**
     * The smallest simulation that still fails.
     *
     * @param cut the remaining part of the plan
     * @param what the promise that it breaks
     * @param runs number of simulations that were needed to find it
     */
    public record Shrunk(Plan plan, PlanSubset cut, String what, int runs) {
        /** The command that runs it. */
        public String command() {
            return plan.command() + " " + cut.arguments();
        }
    }

    private static final int MOST_RUNS = 2_000;
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private final Plan plan;
    private final int draws;
    private final int mostRuns;
    private final Consumer<PlanSubset> progress;
    private String rule = "";
    private String what = "";
    private PlanSubset best;
    private int runs;

    private Shrinker(Plan plan, int draws, int mostRuns, Consumer<PlanSubset> progress) {
        this.plan = plan;
        this.draws = draws;
        this.mostRuns = mostRuns;
        this.progress = progress;
        this.best = PlanSubset.none(plan);
    }

    /**
     * Shrinks a plan; empty if it does not fail.
     *
     * @param draws number of seeds with which each cut is tried
     * @param progress gets each smaller cut that still fails
     */
    public static Optional<Shrunk> shrink(Plan plan, int draws, Consumer<PlanSubset> progress) {
        return shrink(plan, draws, MOST_RUNS, progress);
    }

    /** Shrinks a plan, but stops after {@code mostRuns} simulations. */
    static Optional<Shrunk> shrink(Plan plan, int draws, int mostRuns, Consumer<PlanSubset> progress) {
        return new Shrinker(plan, draws, mostRuns, progress).run();
    }

    private Optional<Shrunk> run() {
        var whole = violations(best);
        if (whole.isEmpty()) return Optional.empty();
        what = whole.getFirst();
        rule = ruleOf(what);
        cutFaults();
        cutClients();
        cutTime();
        cutFaults();
        return Optional.of(new Shrunk(plan, best, what, runs));
    }

    private void cutFaults() {
        int parts = 2;
        while (!best.faults().isEmpty()) {
            int size = best.faults().size();
            if (withoutSomeOf(Math.min(parts, size))) parts = Math.max(2, parts - 1);
            else if (parts >= size) return;
            else parts = Math.min(size, parts * 2);
        }
    }

    private boolean withoutSomeOf(int parts) {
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

    private void cutClients() {
        while (best.clients() > 0 && stillFails(best.withClients(best.clients() - 1))) {}
    }

    private void cutTime() {
        var step = best.load().dividedBy(2);
        while (step.compareTo(SHORTEST) >= 0) {
            var shorter = best.load().minus(step);
            if (shorter.isNegative() || shorter.isZero() || !stillFails(best.withLoad(shorter)))
                step = step.dividedBy(2);
        }
    }

    private boolean stillFails(PlanSubset cut) {
        for (int draw = 0; draw < draws && runs < mostRuns; draw++) {
            var tried = cut.withDraw(draw == 0 ? cut.draw() : plan.seed() + draw);
            for (var violation : violations(tried)) {
                if (!ruleOf(violation).equals(rule)) continue;
                best = tried;
                what = violation;
                progress.accept(best);
                return true;
            }
        }
        return false;
    }

    private List<String> violations(PlanSubset cut) {
        runs++;
        try {
            return Simulation.run(plan.cut(cut)).violations();
        } catch (RuntimeException | Error e) { // a crash is a failure, as in a campaign
            return List.of(Failure.crash(e));
        }
    }

    /** A violation begins with the name of the promise. */
    private static String ruleOf(String violation) {
        int end = violation.indexOf(' ');
        return end < 0 ? violation : violation.substring(0, end);
    }
}
