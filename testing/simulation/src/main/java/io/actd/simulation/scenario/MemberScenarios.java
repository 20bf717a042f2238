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

/** Scenarios in which members join, leave or lose their disks (track record, series M). */
final class MemberScenarios {
    private static final int AS_LEARNER = 0;
    private static final int AS_VOTER = 1;
    private static final int NEVER = 1_000_000;

    private MemberScenarios() {}

    static void addTo(TimedScenarios all) {
        all.add("M3", "a learner joins while one of three members is isolated")
                .spares(1)
                .rounds(
                        15_000,
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 8_000),
                        new Step(1_000, Kind.MEMBER_JOINS, RANDOM_HOST, 0, AS_LEARNER),
                        new Step(12_000, Kind.MEMBER_LEAVES, RANDOM_HOST))
                .requires(fault(Kind.MEMBER_JOINS), fault(Kind.ISOLATE));
        all.add("M4", "messages for a removed member reach its replacement")
                .rounds(
                        8_000,
                        new Step(0, Kind.SLOW_NET, ALL_LINKS, 6_000, 800),
                        new Step(500, Kind.MEMBER_REPLACED, RANDOM_HOST, 0, AS_VOTER))
                .requires(fault(Kind.MEMBER_REPLACED), fault(Kind.SLOW_NET));
        all.add("M5", "members are replaced, with restarts and snapshots in between")
                .shortLog()
                .rounds(
                        8_000,
                        new Step(0, Kind.MEMBER_REPLACED, RANDOM_HOST, 0, AS_LEARNER),
                        new Step(6_000, Kind.KILL, RANDOM_HOST))
                .rounds(6_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(fault(Kind.MEMBER_REPLACED), event(CoverageEvent.SNAPSHOT_INSTALLED));
        all.add("M10", "a single member grows to three through learners")
                .members(1)
                .spares(2)
                .durationSeconds(40)
                .rounds(10_000, new Step(0, Kind.MEMBER_JOINS, 0, 0, AS_LEARNER))
                .requires(fault(Kind.MEMBER_JOINS));
        all.add("removed-leader", "the leader of a small cluster is removed while leases expire")
                .members(1)
                .spares(1)
                .leases(10)
                .rounds(
                        5_000,
                        new Step(0, Kind.MEMBER_JOINS, 0, 0, AS_VOTER),
                        new Step(2_500, Kind.MEMBER_LEAVES, LEADER))
                .requires(fault(Kind.MEMBER_JOINS), fault(Kind.MEMBER_LEAVES));
        all.add(
                        "last-voter",
                        "one of two voters is removed, and the other loses power before it has written anything else")
                .members(1)
                .spares(1)
                .clients(1, Mix.MIXED, 2_000)
                .leases(0)
                .compactsEvery(NEVER)
                .rounds(
                        8_000,
                        new Step(0, Kind.MEMBER_JOINS, 0, 0, AS_VOTER),
                        new Step(4_000, Kind.MEMBER_LEAVES, 1),
                        new Step(4_300, Kind.POWER_LOSS, 0),
                        new Step(4_700, Kind.POWER_LOSS, 0))
                .requires(fault(Kind.MEMBER_LEAVES));
        all.add("lost-disk", "a disk is lost, and the process restarted; meanwhile peers are killed and isolated")
                .shortLog()
                .durationSeconds(80)
                .rounds(9_000, new Step(0, Kind.DISK_LOST, RANDOM_HOST))
                .rounds(5_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .rounds(8_000, new Step(0, Kind.ISOLATE, RANDOM_HOST, 1_500))
                .requires(fault(Kind.DISK_LOST));
        all.add("missing-disks", "a majority of the disks is temporarily replaced by empty ones")
                .shortLog()
                .durationSeconds(80)
                .rounds(9_000, new Step(0, Kind.DISKS_MISSING, RANDOM_HOST, 3_000))
                .rounds(20_000, new Step(0, Kind.DISK_LOST, RANDOM_HOST))
                .rounds(7_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(fault(Kind.DISKS_MISSING));
        all.add("disk-copied", "a second process runs with a copy of a member's disk, during repeated elections")
                .shortLog()
                .durationSeconds(80)
                .rounds(9_000, new Step(0, Kind.DISK_CLONED, RANDOM_HOST, 8_000))
                .rounds(5_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(fault(Kind.DISK_CLONED));
        all.add("disk-put-back", "the disk of a follower is rolled back to an earlier state")
                .durationSeconds(80)
                .rounds(9_000, new Step(0, Kind.DISK_ROLLBACK, RANDOM_HOST, 3_000))
                .requires(fault(Kind.DISK_ROLLBACK));
    }
}
