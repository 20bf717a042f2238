package io.actd.simulation.scenario;

import io.actd.simulation.runner.Failure;
import io.actd.simulation.runner.RunSummary;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.simulation.scenario.TimedScenario.Requirement;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The results of a scenario with several seeds.
 *
 * @param bySeed the result of each seed, from seed 1 on
 */
public record ScenarioResult(TimedScenario scenario, List<RunSummary> bySeed) {
    public ScenarioResult {
        bySeed = List.copyOf(bySeed);
    }

    /** Runs the scenario with the seeds from 1 on, each of them twice. */
    public static ScenarioResult of(TimedScenario scenario, int seeds) {
        var bySeed = LongStream.rangeClosed(1, seeds)
                .mapToObj(seed ->
                        SimulationRunner.run(List.of(scenario.plan(seed)).iterator(), 1, true, failure -> {}))
                .toList();
        return new ScenarioResult(scenario, bySeed);
    }

    /** The failures of all seeds. */
    public List<Failure> failures() {
        return bySeed.stream().flatMap(summary -> summary.failures().stream()).toList();
    }

    /**
     * Describes the required events that occurred in fewer than half of the seeds; if there are any, the scenario does
     * not test its bug.
     */
    public List<String> unmetRequirements() {
        return scenario.requirements.stream()
                .filter(requirement -> 2 * seedsWith(requirement) < bySeed.size())
                .map(requirement ->
                        requirement.description() + " in " + seedsWith(requirement) + " of " + bySeed.size() + " seeds")
                .toList();
    }

    private long seedsWith(Requirement requirement) {
        return bySeed.stream()
                .filter(summary -> requirement.times().applyAsLong(summary) > 0)
                .count();
    }

    /** Formats the results as one line. */
    public String summary() {
        var counts = scenario.requirements.stream()
                .map(requirement -> requirement.description() + " "
                        + bySeed.stream().mapToLong(requirement.times()).sum())
                .collect(Collectors.joining(", "));
        return "%-16s %s; in %d seeds: %s; %s"
                .formatted(
                        scenario.name,
                        scenario.description,
                        bySeed.size(),
                        counts,
                        failures().isEmpty() ? "none failed" : failures().size() + " FAILED");
    }
}
