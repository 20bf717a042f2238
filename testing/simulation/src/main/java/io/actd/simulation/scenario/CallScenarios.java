package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.TimedScenario.ALL_LINKS;
import static io.actd.simulation.scenario.TimedScenario.RANDOM_HOST;
import static io.actd.simulation.scenario.TimedScenario.Requirement.event;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;

/** Scenarios in which a member could act on a call that is given up, or on a state that is out of date. */
final class CallScenarios {
    private CallScenarios() {}

    static void addTo(TimedScenarios all) {
        all.add(
                        "abandoned-calls",
                        "clients give up their calls at a member that is cut off or paused, and then returns")
                .clients(1, Mix.IMPATIENT, 100)
                .rounds(6_000, new Step(0, Kind.ISOLATE, RANDOM_HOST, 2_000))
                .rounds(2_500, new Step(0, Kind.PAUSE, RANDOM_HOST, 800))
                .requires(event(CoverageEvent.WRITE_ABANDONED), event(CoverageEvent.LOCK_REPEATED));
        all.add("disarmed-alarm", "a client writes to a member that has not yet applied the end of an alarm")
                .clients(1, Mix.ALARMS, 100)
                .leases(0)
                .rounds(4_000, new Step(0, Kind.SLOW_NET, ALL_LINKS, 3_000, 50))
                .requires(event(CoverageEvent.ALARM_DISARMED));
    }
}
