package io.actd.simulation;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A reduction of a plan, used to find the smallest plan that still fails.
 *
 * @param faults the indices in the plan of the faults that remain
 * @param clients the number of KV clients
 * @param load how long clients and faults are active
 * @param runSeed seeds all random choices during the simulation
 */
public record PlanSubset(List<Integer> faults, int clients, Duration load, long runSeed) {
    public PlanSubset {
        faults = List.copyOf(faults);
    }

    /** Returns the subset that keeps the whole plan. */
    public static PlanSubset whole(Plan plan) {
        var all = IntStream.range(0, plan.faults().size()).boxed().toList();
        return new PlanSubset(all, plan.clients().kvClients(), plan.load(), plan.seed());
    }

    /** Returns a copy that keeps only the faults with these indices. */
    public PlanSubset withFaults(List<Integer> fewer) {
        return new PlanSubset(fewer, clients, load, runSeed);
    }

    /** Returns a copy with this number of KV clients. */
    public PlanSubset withClients(int fewer) {
        return new PlanSubset(faults, fewer, load, runSeed);
    }

    /** Returns a copy in which clients and faults are active for this long. */
    public PlanSubset withLoad(Duration shorter) {
        return new PlanSubset(faults, clients, shorter, runSeed);
    }

    /** Returns a copy that runs the same faults with other random choices. */
    public PlanSubset withRunSeed(long seed) {
        return new PlanSubset(faults, clients, load, seed);
    }

    /** Formats this subset as arguments of {@code testing/simulate}. */
    public String arguments() {
        var numbers = faults.stream().map(String::valueOf).collect(Collectors.joining(","));
        return "--faults " + (numbers.isEmpty() ? "none" : numbers) + " --clients " + clients + " --load-millis "
                + load.toMillis() + " --run-seed " + runSeed;
    }
}
