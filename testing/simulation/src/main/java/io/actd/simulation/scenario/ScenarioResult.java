package io.actd.simulation.scenario;

import io.actd.simulation.runner.Failure;
import io.actd.simulation.runner.RunSummary;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.simulation.scenario.Scenario.Need;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The results of a scenario with several seeds.
 *
 * @param bySeed the result of each seed, from seed 1 on
 */
public record ScenarioResult(Scenario scenario, List<RunSummary> bySeed) {
    public ScenarioResult {
        bySeed = List.copyOf(bySeed);
    }

    /** Runs the scenario with the seeds from 1 on, each of them twice. */
    public static ScenarioResult of(Scenario scenario, int seeds) {
        var bySeed = LongStream.rangeClosed(1, seeds)
                .mapToObj(seed ->
                        SimulationRunner.run(List.of(scenario.plan(seed)).iterator(), 1, true, failure -> {}))
                .toList();
        return new ScenarioResult(scenario, bySeed);
    }

    /** The failures of all seeds. */
    public List<Failure> failures() {
        return bySeed.stream().flatMap(tally -> tally.failures().stream()).toList();
    }

    /** The required events that occurred in fewer than half of the seeds: then the scenario does not test its bug. */
    public List<String> missing() {
        return scenario.needs().stream()
                .filter(need -> 2 * seedsWith(need) < bySeed.size())
                .map(need -> need.what() + " in " + seedsWith(need) + " of " + bySeed.size() + " seeds")
                .toList();
    }

    private long seedsWith(Need need) {
        return bySeed.stream()
                .filter(tally -> need.times().applyAsLong(tally) > 0)
                .count();
    }

    /** One line with the results. */
    public String summary() {
        var came = scenario.needs().stream()
                .map(need -> need.what() + " "
                        + bySeed.stream().mapToLong(need.times()).sum())
                .collect(Collectors.joining(", "));
        return "%-16s %s; in %d seeds: %s; %s"
                .formatted(
                        scenario.name(),
                        scenario.what(),
                        bySeed.size(),
                        came,
                        failures().isEmpty() ? "none failed" : failures().size() + " FAILED");
    }
}
