package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.TimedScenario.ALL_LINKS;
import static io.actd.simulation.scenario.TimedScenario.LEADER;
import static io.actd.simulation.scenario.TimedScenario.RANDOM_HOST;
import static io.actd.simulation.scenario.TimedScenario.Requirement.event;
import static io.actd.simulation.scenario.TimedScenario.Requirement.fault;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;

/** Scenarios in which a linearizable read could return a stale state (track record, series R). */
final class ReadScenarios {
    private ReadScenarios() {}

    static void addTo(TimedScenarios all) {
        all.add("R1", "a paused leader resumes while duplicated requests and late responses are in flight")
                .clients(5, Mix.READS, 15)
                .rounds(5_000, new Step(0, Kind.LOSSY, ALL_LINKS, 4_000, 20), new Step(500, Kind.PAUSE, LEADER, 2_500))
                .requires(
                        fault(Kind.PAUSE),
                        fault(Kind.LOSSY),
                        event(CoverageEvent.LEADER_CHANGED),
                        event(CoverageEvent.READ_SERVED));
        all.add("R2", "leadership changes while reads are in flight")
                .clients(5, Mix.READS, 15)
                .rounds(800, new Step(0, Kind.MOVE_LEADER, RANDOM_HOST))
                .rounds(5_000, new Step(0, Kind.ISOLATE, LEADER, 2_000))
                .requires(fault(Kind.MOVE_LEADER), event(CoverageEvent.READ_SERVED));
        all.add("R3", "a new leader receives reads before it has committed anything")
                .clients(5, Mix.READS, 15)
                .rounds(
                        5_000,
                        new Step(0, Kind.SLOW_DISK, 0, 3_000, 300),
                        new Step(0, Kind.SLOW_DISK, 1, 3_000, 300),
                        new Step(0, Kind.SLOW_DISK, 2, 3_000, 300),
                        new Step(500, Kind.KILL, LEADER))
                .requires(fault(Kind.SLOW_DISK), event(CoverageEvent.LEADER_CHANGED), event(CoverageEvent.READ_SERVED));
        all.add("slow-disks", "all disks take seconds for each sync, so a leader change would not help")
                .leases(4)
                .rounds(
                        10_000,
                        new Step(0, Kind.SLOW_DISK, 0, 6_000, 4_000),
                        new Step(0, Kind.SLOW_DISK, 1, 6_000, 4_000),
                        new Step(0, Kind.SLOW_DISK, 2, 6_000, 4_000))
                .requires(fault(Kind.SLOW_DISK));
        all.add("R4", "a member starts with a store that is behind its log")
                .clients(4, Mix.MIXED, 15)
                .rounds(2_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .rounds(3_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(
                        fault(Kind.POWER_LOSS),
                        event(CoverageEvent.READ_SERVED),
                        event(CoverageEvent.SERIALIZABLE_READ_SERVED));
    }
}
