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
 * @param draw seed of all random choices during the simulation
 */
public record PlanSubset(List<Integer> faults, int clients, Duration load, long draw) {
    public PlanSubset {
        faults = List.copyOf(faults);
    }

    /** The whole plan. */
    public static PlanSubset none(Plan plan) {
        var all = IntStream.range(0, plan.faults().size()).boxed().toList();
        return new PlanSubset(all, plan.clients().pairs(), plan.load(), plan.seed());
    }

    public PlanSubset withFaults(List<Integer> fewer) {
        return new PlanSubset(fewer, clients, load, draw);
    }

    public PlanSubset withClients(int fewer) {
        return new PlanSubset(faults, fewer, load, draw);
    }

    public PlanSubset withLoad(Duration shorter) {
        return new PlanSubset(faults, clients, shorter, draw);
    }

    public PlanSubset withDraw(long other) {
        return new PlanSubset(faults, clients, load, other);
    }

    /** As arguments of {@code testing/simulate}. */
    public String arguments() {
        var numbers = faults.stream().map(String::valueOf).collect(Collectors.joining(","));
        return "--faults " + (numbers.isEmpty() ? "none" : numbers) + " --clients " + clients + " --load-millis "
                + load.toMillis() + " --draw " + draw;
    }
}
