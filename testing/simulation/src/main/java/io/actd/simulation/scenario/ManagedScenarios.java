package io.actd.simulation.scenario;

import static io.actd.simulation.check.Expectation.changesAtMost;
import static io.actd.simulation.check.Expectation.commits;
import static io.actd.simulation.check.Expectation.members;
import static io.actd.simulation.check.Expectation.noWrites;
import static io.actd.simulation.check.Expectation.started;
import static io.actd.simulation.check.Expectation.writes;
import static io.actd.simulation.scenario.TimedScenario.Requirement.event;
import static io.actd.simulation.scenario.TimedScenario.Requirement.fault;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload;
import io.actd.simulation.cluster.FailureDetector.Lie;
import io.actd.simulation.fault.ChangeFault;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;
import java.util.stream.IntStream;

/**
 * Scenarios with managed membership, after failures of other systems (see the track record). Host 0 is {@code m1}.
 * After 8 s, all processes have joined, and the replicas are standbys.
 */
final class ManagedScenarios {
    private ManagedScenarios() {}

    static void addTo(TimedScenarios all) {
        addBootstraps(all);
        addUnwantedChanges(all);
        addInterruptedMoves(all);
        addRepairs(all);
    }

    private static void addBootstraps(TimedScenarios all) {
        all.add(
                        "one-survivor",
                        "two of three initial members start with empty disks, and the third is isolated at first")
                .managed(3, 3, 22)
                .once(new Step(8_000, Kind.DISKS_MISSING, 0, 12_000), new Step(8_001, Kind.ISOLATE, 2, 6_000))
                .expects(started(13, 1), started(19, 1), changesAtMost(8, 22, 0))
                .requires(fault(Kind.DISKS_MISSING));
        all.add("joiners-wait", "six processes in two groups cannot reach the initial members")
                .managed(3, 9, 10)
                .once(new Step(0, Kind.SPLIT, 3, 10_000, 0b11), new Step(0, Kind.SPLIT, 6, 10_000, 0b11))
                .expects(started(9, 3))
                .requires(event(CoverageEvent.REPLICA_JOINED));
        all.add(
                        "hidden-cluster",
                        "empty processes with the names of all members start where they cannot reach the cluster")
                .managed(5, 5, 34)
                .once(new Step(8_000, Kind.SECOND_CLUSTER, 0, 24_000))
                .requires(fault(Kind.SECOND_CLUSTER));
    }

    private static void addUnwantedChanges(TimedScenarios all) {
        all.add("no-standby", "two of five voters are down, and there is no replica")
                .members(5)
                .managed(5, 5, 20)
                .replicaGrace(4_000)
                .once(new Step(8_000, Kind.OFF, 0, 12_000), new Step(8_000, Kind.OFF, 1, 12_000))
                .expects(members(19, "m1 m2 m3 m4 m5"), writes(15, 19))
                .requires(fault(Kind.OFF));
        all.add("rolling-restart", "each voter is killed in turn, and then each is stopped gracefully")
                .managed(3, 4, 36)
                .once(IntStream.range(0, 6)
                        .mapToObj(i -> new Step(8_000 + 4_500 * i, i < 3 ? Kind.OFF : Kind.GRACEFUL_STOP, i % 3, 2_300))
                        .toArray(Step[]::new))
                .expects(changesAtMost(7, 36, 0))
                .requires(fault(Kind.OFF), fault(Kind.GRACEFUL_STOP));
        all.add("slow-snapshot", "a replica needs longer than its grace period to install a snapshot")
                .managed(3, 4, 26)
                .replicaGrace(4_000)
                .shortLog()
                .clients(3, Workload.Mix.WRITES, 150)
                .once(
                        lie(Lie.NONE_REACHABLE),
                        new Step(8_000, Kind.ISOLATE, 3, 2_000),
                        new Step(9_900, Kind.SLOW_DISK, 3, 14_000, 2_000))
                .expects(changesAtMost(7, 26, 0))
                .requires(fault(Kind.SLOW_DISK), event(CoverageEvent.SNAPSHOT_INSTALLED));
        all.add(
                        "flapping-member",
                        "the only member of a zone fails again and again, each time for longer than the grace period")
                .managed(3, 4, 52)
                .zones("abca")
                .once(IntStream.range(0, 4)
                        .mapToObj(i -> new Step(8_000 + 11_000 * i, Kind.ISOLATE, 2, 7_000))
                        .toArray(Step[]::new))
                .expects(changesAtMost(7, 52, 2))
                .requires(event(CoverageEvent.VOTER_DEMOTED));
    }

    private static void addInterruptedMoves(TimedScenarios all) {
        all.add("standby-fails", "a voter dies, and a standby fails after each step of its replacement")
                .managed(3, 5, 24)
                .once(inEachChange(ChangeFault.STANDBY_FAILS, 16_000), new Step(8_000, Kind.PROCESS_DIES, 2))
                .expects(writes(14, 17), writes(17, 20), writes(20, 23))
                .requires(fault(Kind.FAULT_IN_CHANGE), event(CoverageEvent.REPLICA_PROMOTED));
        all.add("restart-in-move", "a voter dies and another is drained; all hosts lose power after each step")
                .managed(3, 5, 60)
                .once(
                        inEachChange(ChangeFault.ALL_RESTART, 52_000),
                        new Step(8_000, Kind.DRAIN, 1),
                        new Step(30_000, Kind.PROCESS_DIES, 2))
                .requires(fault(Kind.FAULT_IN_CHANGE), event(CoverageEvent.REPLICA_REMOVED));
        all.add(
                        "commit-unknown",
                        "a voter is drained; after each step the leader fails, and only one member knows of the commit")
                .managed(3, 4, 30)
                .once(inEachChange(ChangeFault.COMMIT_NOTICE_LOST, 22_000), new Step(8_000, Kind.DRAIN, 2))
                .expects(commits(9, 16)) // the next leader may commit the second step at once, and then fails too
                .requires(fault(Kind.FAULT_IN_CHANGE), event(CoverageEvent.VOTER_DEMOTED));
        all.add("demoted-leader", "a member wins an election while its demotion is uncommitted")
                .managed(3, 4, 20)
                .zones("aabc")
                .once(new Step(0, Kind.OFF, 3, 8_000), inEachChange(ChangeFault.DEMOTED_MEMBER_CAMPAIGNS, 12_000))
                .expects(members(20, "m1 (m2) m3 m4|(m1) m2 m3 m4"), writes(16, 20))
                .requires(fault(Kind.FAULT_IN_CHANGE));
        all.add("zone-lost-in-move", "a zone fails while it has two of four votes")
                .managed(3, 4, 28)
                .zones("aabc")
                .once(new Step(0, Kind.OFF, 3, 8_000), inEachChange(ChangeFault.ZONE_FAILS, 7_000))
                .expects(noWrites(14, 18), writes(22, 28))
                .requires(fault(Kind.ZONE_OFF));
    }

    private static void addRepairs(TimedScenarios all) {
        all.add("zone-returns", "a zone fails and returns, and then the zone that had taken its vote fails")
                .managed(3, 4, 36)
                .zones("abca")
                .once(new Step(8_000, Kind.ZONE_OFF, 2, 9_000), new Step(28_000, Kind.ZONE_OFF, 0, 8_000))
                .expects(members(16, "m1 m2 (m3) m4"), writes(31, 35))
                .requires(fault(Kind.ZONE_OFF));
        all.add(
                        "drained-stays-out",
                        "after a drain, snapshots and a restart of all, the member"
                                + " starts with its old disk and an empty one")
                .managed(3, 4, 32)
                .shortLog()
                .once(
                        new Step(8_000, Kind.DRAIN, 2),
                        new Step(16_000, Kind.POWER_LOSS_OF_ALL, 0),
                        new Step(22_000, Kind.PROCESS_STARTS, 2),
                        new Step(27_000, Kind.DISK_LOST, 2),
                        new Step(28_000, Kind.PROCESS_STARTS, 2))
                .expects(members(15, "m1 m2 m4"), changesAtMost(15, 32, 0))
                .requires(fault(Kind.PROCESS_STARTS), fault(Kind.DISK_LOST));
        all.add("detector-stuck", "a voter dies and the standby restarts, while Pekko Cluster reports all as reachable")
                .managed(3, 4, 20)
                .once(lie(Lie.ALL_REACHABLE), new Step(8_000, Kind.PROCESS_DIES, 2), new Step(9_000, Kind.KILL, 3))
                .expects(members(13, "m1 m2 m3 (m4)"), members(20, "m1 m2 (m3) m4"))
                .requires(event(CoverageEvent.REPLICA_PROMOTED));
        all.add("scale-down", "five processes become three and five again; the two that stop are voters")
                .managed(3, 5, 34)
                .zones("aaabc")
                .replicaGrace(6_000)
                .once(new Step(12_000, Kind.GRACEFUL_STOP, 3, 18_000), new Step(12_000, Kind.GRACEFUL_STOP, 4, 18_000))
                .expects(members(11, ".* m4 m5"), writes(17, 20), members(29, "m1 m2 m3"))
                .requires(fault(Kind.GRACEFUL_STOP), event(CoverageEvent.REPLICA_REMOVED));
    }

    private static Step inEachChange(ChangeFault fault, int durationMillis) {
        return new Step(7_900, Kind.FAULT_IN_CHANGE, 0, durationMillis, ChangeFault.ALL.indexOf(fault));
    }

    private static Step lie(Lie lie) {
        return new Step(0, Kind.DETECTOR_LIES, 0, 60_000, Lie.ALL.indexOf(lie));
    }
}
