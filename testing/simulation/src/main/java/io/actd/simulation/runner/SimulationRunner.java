package io.actd.simulation.runner;

import io.actd.simulation.Plan;
import io.actd.simulation.Report;
import io.actd.simulation.Simulation;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs many plans, each on one thread, with several threads in parallel. */
public final class SimulationRunner {
    private final Iterator<Plan> plans;
    private final boolean twice;
    private final Consumer<Failure> onFailure;
    private final RunSummary summary = new RunSummary();

    private SimulationRunner(Iterator<Plan> plans, boolean twice, Consumer<Failure> onFailure) {
        this.plans = plans;
        this.twice = twice;
        this.onFailure = onFailure;
    }

    /**
     * Runs all plans. A report with violations and a crash are failures.
     *
     * @param plans read by one thread at a time
     * @param twice whether each successful plan is run again, which must give the same trace
     * @param onFailure called at once for each failure, on any of the threads
     */
    public static RunSummary run(Iterator<Plan> plans, int threads, boolean twice, Consumer<Failure> onFailure) {
        var runner = new SimulationRunner(plans, twice, onFailure);
        try (var pool = Executors.newFixedThreadPool(threads)) {
            var workers = IntStream.range(0, threads)
                    .mapToObj(i -> CompletableFuture.runAsync(runner::work, pool))
                    .toArray(CompletableFuture<?>[]::new);
            CompletableFuture.allOf(workers).join();
        }
        return runner.summary;
    }

    private synchronized @Nullable Plan next() {
        return plans.hasNext() ? plans.next() : null;
    }

    private void work() {
        for (var plan = next(); plan != null; plan = next()) {
            var report = attempt(plan, Simulation::run);
            if (report != null) summary.add(report);
            if (report == null || !twice || !report.ok()) continue;
            var replay = attempt(plan, Simulation::replay);
            if (replay == null) continue;
            if (replay.hash() == report.hash()) summary.recordReplay();
            else reportFailure(plan, "NOT_DETERMINISTIC: the second run produced a different trace");
        }
    }

    private @Nullable Report attempt(Plan plan, Function<Plan, Report> simulation) {
        try {
            var report = simulation.apply(plan);
            if (!report.ok()) reportFailure(plan, String.join("; ", report.violations()));
            return report;
        } catch (RuntimeException | Error e) { // a crash is a failure, too
            reportFailure(plan, Failure.crash(e));
            return null;
        }
    }

    private void reportFailure(Plan plan, String violation) {
        var failure = new Failure(plan, violation);
        summary.recordFailure(failure);
        onFailure.accept(failure);
    }
}
