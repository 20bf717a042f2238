package io.actd.simulation.scenario;

import io.actd.simulation.Plan;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.fault.Fault;
import io.actd.simulation.runner.RunSummary;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * A situation that is simulated with many seeds.
 *
 * @param name its name in the track record
 * @param description describes the situation
 * @param members the initial cluster size
 * @param setup configures clients and faults
 * @param requirements the events that must occur; otherwise the scenario did not reach its situation
 */
public record Scenario(
        String name, String description, int members, Consumer<PlanBuilder> setup, List<Requirement> requirements) {
    /**
     * An event that must occur.
     *
     * @param description its name
     * @param times counts how often it occurred
     */
    public record Requirement(String description, ToLongFunction<RunSummary> times) {
        static Requirement fault(Fault.Kind kind) {
            return new Requirement(kind.name(), summary -> summary.faults(kind));
        }

        static Requirement crash(String failpoint) {
            return new Requirement(
                    "crash at " + failpoint, summary -> summary.crashes().getOrDefault(failpoint, 0L));
        }

        static Requirement event(CoverageEvent event) {
            return new Requirement(event.name(), summary -> summary.times(event));
        }
    }

    public Scenario {
        requirements = List.copyOf(requirements);
    }

    static Scenario of(
            String name, String description, int members, Consumer<PlanBuilder> setup, Requirement... requirements) {
        return new Scenario(name, description, members, setup, Arrays.asList(requirements));
    }

    /** The plan of this scenario for one seed. */
    public Plan plan(long seed) {
        var plan = new PlanBuilder(name, members, seed);
        setup.accept(plan);
        return plan.plan();
    }
}
