package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.PlanBuilder.ALL_LINKS;
import static io.actd.simulation.scenario.PlanBuilder.LEADER;
import static io.actd.simulation.scenario.PlanBuilder.RANDOM_HOST;
import static io.actd.simulation.scenario.Scenario.Requirement.event;
import static io.actd.simulation.scenario.Scenario.Requirement.fault;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.fault.Fault.Kind;
import io.actd.simulation.scenario.PlanBuilder.Step;
import java.util.List;

/** Scenarios in which a lease could expire too early or too late (track record, series L). */
final class LeaseScenarios {
    private LeaseScenarios() {}

    static List<Scenario> all() {
        return List.of(
                Scenario.of(
                        "L1",
                        "a leader that was paused, or stalled on its disk, resumes after it was deposed",
                        3,
                        builder -> builder.leases(8)
                                .rounds(
                                        6_000,
                                        new Step(0, Kind.SLOW_DISK, LEADER, 4_000, 2_000),
                                        new Step(500, Kind.PAUSE, LEADER, 2_500)),
                        fault(Kind.PAUSE),
                        fault(Kind.SLOW_DISK),
                        event(CoverageEvent.LEADER_CHANGED),
                        event(CoverageEvent.LEASE_EXPIRED)),
                Scenario.of(
                        "L2",
                        "leases live through repeated leader changes",
                        3,
                        builder -> builder.leases(8)
                                .durationSeconds(80)
                                .rounds(2_500, new Step(0, Kind.MOVE_LEADER, RANDOM_HOST)),
                        fault(Kind.MOVE_LEADER),
                        event(CoverageEvent.LEASE_RENEWED),
                        event(CoverageEvent.LEASE_EXPIRED)),
                Scenario.of(
                        "L3",
                        "leases are renewed after their expiry, on any member",
                        3,
                        builder -> builder.leases(10).rounds(4_000, new Step(0, Kind.SLOW_NET, ALL_LINKS, 2_000, 200)),
                        event(CoverageEvent.LEASE_REVOKED),
                        event(CoverageEvent.LEASE_EXPIRED)),
                Scenario.of(
                        "L4",
                        "remaining TTLs are requested while the leader changes",
                        3,
                        builder -> builder.leases(8).rounds(4_000, new Step(0, Kind.KILL, LEADER)),
                        event(CoverageEvent.LEADER_CHANGED),
                        event(CoverageEvent.LEASE_RENEWED)),
                Scenario.of(
                        "L5",
                        "leases are renewed right after their grant on lagging members",
                        3,
                        builder -> builder.leases(10)
                                .rounds(3_000, new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 2_000, 500))
                                .rounds(4_000, new Step(0, Kind.SLOW_NET, ALL_LINKS, 2_000, 100)),
                        event(CoverageEvent.LEASE_RENEWED),
                        fault(Kind.SLOW_DISK)),
                Scenario.of(
                        "L8",
                        "revocation, expiry and loss of leadership race",
                        3,
                        builder -> builder.leases(12)
                                .schedulingDelay(20)
                                .rounds(600, new Step(0, Kind.MOVE_LEADER, RANDOM_HOST))
                                .rounds(8_000, new Step(0, Kind.ISOLATE, LEADER, 2_000)),
                        event(CoverageEvent.LEASE_REVOKED),
                        event(CoverageEvent.LEASE_EXPIRED),
                        fault(Kind.MOVE_LEADER)),
                Scenario.of(
                        "L9",
                        "many leases expire within the same seconds",
                        3,
                        builder -> builder.clients(2, Mix.MIXED, 20)
                                .leases(40)
                                .rounds(10_000, new Step(0, Kind.KILL, LEADER)),
                        event(CoverageEvent.LEASE_EXPIRED),
                        event(CoverageEvent.LEADER_CHANGED)));
    }
}
