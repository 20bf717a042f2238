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

/** Scenarios in which a lease could expire too early or too late (track record, series L). */
final class LeaseScenarios {
    private LeaseScenarios() {}

    static void addTo(TimedScenarios all) {
        all.add("L1", "a leader that was paused, or stalled on its disk, resumes after it was deposed")
                .leases(8)
                .rounds(
                        6_000,
                        new Step(0, Kind.SLOW_DISK, LEADER, 4_000, 2_000),
                        new Step(500, Kind.PAUSE, LEADER, 2_500))
                .requires(
                        fault(Kind.PAUSE),
                        fault(Kind.SLOW_DISK),
                        event(CoverageEvent.LEADER_CHANGED),
                        event(CoverageEvent.LEASE_EXPIRED));
        all.add("L2", "leases live through repeated leader changes")
                .leases(8)
                .durationSeconds(80)
                .rounds(2_500, new Step(0, Kind.MOVE_LEADER, RANDOM_HOST))
                .requires(
                        fault(Kind.MOVE_LEADER),
                        event(CoverageEvent.LEASE_RENEWED),
                        event(CoverageEvent.LEASE_EXPIRED));
        all.add("L3", "leases are renewed after their expiry, on any member")
                .leases(10)
                .rounds(4_000, new Step(0, Kind.SLOW_NET, ALL_LINKS, 2_000, 200))
                .requires(event(CoverageEvent.LEASE_REVOKED), event(CoverageEvent.LEASE_EXPIRED));
        all.add("L4", "remaining TTLs are requested while the leader changes")
                .leases(8)
                .rounds(4_000, new Step(0, Kind.KILL, LEADER))
                .requires(event(CoverageEvent.LEADER_CHANGED), event(CoverageEvent.LEASE_RENEWED));
        all.add("L5", "leases are renewed right after their grant on lagging members")
                .leases(10)
                .rounds(3_000, new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 2_000, 500))
                .rounds(4_000, new Step(0, Kind.SLOW_NET, ALL_LINKS, 2_000, 100))
                .requires(event(CoverageEvent.LEASE_RENEWED), fault(Kind.SLOW_DISK));
        all.add("L8", "revocation, expiry and loss of leadership race")
                .leases(12)
                .schedulingDelay(20)
                .rounds(600, new Step(0, Kind.MOVE_LEADER, RANDOM_HOST))
                .rounds(8_000, new Step(0, Kind.ISOLATE, LEADER, 2_000))
                .requires(
                        event(CoverageEvent.LEASE_REVOKED),
                        event(CoverageEvent.LEASE_EXPIRED),
                        fault(Kind.MOVE_LEADER));
        all.add("L9", "many leases expire within the same seconds")
                .clients(2, Mix.MIXED, 20)
                .leases(40)
                .rounds(10_000, new Step(0, Kind.KILL, LEADER))
                .requires(event(CoverageEvent.LEASE_EXPIRED), event(CoverageEvent.LEADER_CHANGED));
    }
}
