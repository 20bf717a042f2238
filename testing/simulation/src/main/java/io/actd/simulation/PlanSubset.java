package io.actd.simulation;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A part of a plan, to find the smallest part that still fails.
 *
 * @param faults numbers of the faults that remain, from 0 in the order of the plan
 * @param clients number of clients that read and write pairs
 * @param load how long clients and faults continue
 * @param runSeed seed of all random choices during the simulation
 */
public record PlanSubset(List<Integer> faults, int clients, Duration load, long runSeed) {
    public PlanSubset {
        faults = List.copyOf(faults);
    }

    /** The whole plan. */
    public static PlanSubset whole(Plan plan) {
        var all = IntStream.range(0, plan.faults().size()).boxed().toList();
        return new PlanSubset(all, plan.clients().kvClients(), plan.load(), plan.seed());
    }

    public PlanSubset withFaults(List<Integer> fewer) {
        return new PlanSubset(fewer, clients, load, runSeed);
    }

    public PlanSubset withClients(int fewer) {
        return new PlanSubset(faults, fewer, load, runSeed);
    }

    public PlanSubset withLoad(Duration shorter) {
        return new PlanSubset(faults, clients, shorter, runSeed);
    }

    public PlanSubset withRunSeed(long seed) {
        return new PlanSubset(faults, clients, load, seed);
    }

    /** As arguments of {@code testing/simulate}. */
    public String arguments() {
        var numbers = faults.stream().map(String::valueOf).collect(Collectors.joining(","));
        return "--faults " + (numbers.isEmpty() ? "none" : numbers) + " --clients " + clients + " --load-millis "
                + load.toMillis() + " --draw " + runSeed;
    }
}
