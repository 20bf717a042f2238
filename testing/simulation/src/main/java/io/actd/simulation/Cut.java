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
public record Cut(List<Integer> faults, int clients, Duration load, long draw) {
    public Cut {
        faults = List.copyOf(faults);
    }

    /** The whole plan. */
    public static Cut none(Plan plan) {
        var all = IntStream.range(0, plan.faults().size()).boxed().toList();
        return new Cut(all, plan.clients().pairs(), plan.load(), plan.seed());
    }

    public Cut withFaults(List<Integer> fewer) {
        return new Cut(fewer, clients, load, draw);
    }

    public Cut withClients(int fewer) {
        return new Cut(faults, fewer, load, draw);
    }

    public Cut withLoad(Duration shorter) {
        return new Cut(faults, clients, shorter, draw);
    }

    public Cut withDraw(long other) {
        return new Cut(faults, clients, load, other);
    }

    /** As arguments of {@code testing/simulate}. */
    public String arguments() {
        var numbers = faults.stream().map(String::valueOf).collect(Collectors.joining(","));
        return "--faults " + (numbers.isEmpty() ? "none" : numbers) + " --clients " + clients + " --load-millis "
                + load.toMillis() + " --draw " + draw;
    }
}
