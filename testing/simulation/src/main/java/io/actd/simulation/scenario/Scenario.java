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
 * @param name as in the track record
 * @param what describes the situation
 * @param members number of members at the start
 * @param script sets clients and faults
 * @param needs events that must occur; otherwise the scenario did not reach its situation
 */
public record Scenario(String name, String what, int members, Consumer<PlanBuilder> script, List<Need> needs) {
    /**
     * An event that must occur.
     *
     * @param what its name
     * @param times counts how often it occurred
     */
    public record Need(String what, ToLongFunction<RunSummary> times) {
        static Need fault(Fault.Kind kind) {
            return new Need(kind.name(), tally -> tally.faults(kind));
        }

        static Need death(String failpoint) {
            return new Need("death at " + failpoint, tally -> tally.deaths().getOrDefault(failpoint, 0L));
        }

        static Need moment(CoverageEvent moment) {
            return new Need(moment.name(), tally -> tally.times(moment));
        }
    }

    public Scenario {
        needs = List.copyOf(needs);
    }

    static Scenario of(String name, String what, int members, Consumer<PlanBuilder> script, Need... needs) {
        return new Scenario(name, what, members, script, Arrays.asList(needs));
    }

    /** The plan of this scenario for one seed. */
    public Plan plan(long seed) {
        var plan = new PlanBuilder(name, members, seed);
        script.accept(plan);
        return plan.plan();
    }
}
