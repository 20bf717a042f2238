package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.PlanBuilder.LEADER;
import static io.actd.simulation.scenario.PlanBuilder.NEXT_HOST;
import static io.actd.simulation.scenario.PlanBuilder.RANDOM_HOST;
import static io.actd.simulation.scenario.PlanBuilder.SECOND_NEXT_HOST;
import static io.actd.simulation.scenario.PlanBuilder.crashAt;
import static io.actd.simulation.scenario.Scenario.Requirement.crash;
import static io.actd.simulation.scenario.Scenario.Requirement.event;
import static io.actd.simulation.scenario.Scenario.Requirement.fault;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.fault.Fault.Kind;
import io.actd.simulation.scenario.PlanBuilder.Step;
import java.util.List;

/** Scenarios in which acknowledged writes could be lost, or members could diverge (track record, series D). */
final class DurabilityScenarios {
    /** For arguments of network faults: the direction from a host to the next host. */
    private static final int TO_NEXT = 2_000;

    private static final int TO_SECOND_NEXT = 3_000;

    private DurabilityScenarios() {}

    static List<Scenario> all() {
        return List.of(
                Scenario.of(
                        "D1",
                        "killed between the writes of data and applied index, under many puts",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 10)
                                .rounds(4_000, crashAt(0, RANDOM_HOST, "backend-before-flush", false))
                                .rounds(4_000, crashAt(0, RANDOM_HOST, "backend-after-revisions", true))
                                .rounds(4_000, crashAt(0, RANDOM_HOST, "backend-after-flush", true)),
                        crash("backend-before-flush"),
                        crash("backend-after-revisions"),
                        crash("backend-after-flush")),
                Scenario.of(
                        "D2",
                        "a single-member cluster loses power around the time of its responses",
                        1,
                        builder -> builder.clients(4, Mix.WRITES, 10)
                                .rounds(4_000, crashAt(0, 0, "wal-after-sync", true))
                                .rounds(
                                        4_000,
                                        new Step(0, Kind.SLOW_DISK, 0, 4_000, 100),
                                        new Step(1_000, Kind.POWER_LOSS, 0)),
                        crash("wal-after-sync"),
                        fault(Kind.POWER_LOSS)),
                Scenario.of(
                        "D3",
                        "killed while space is reclaimed",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .compactsEvery(500)
                                .rounds(3_000, crashAt(0, RANDOM_HOST, "compaction-before-finish", false))
                                .rounds(5_000, crashAt(0, RANDOM_HOST, "backend-after-flush", false)),
                        crash("compaction-before-finish"),
                        event(CoverageEvent.COMPACTED)),
                Scenario.of(
                        "D4",
                        "a snapshot is installed while space is reclaimed",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .compactsEvery(300)
                                .shortLog()
                                .rounds(6_000, new Step(0, Kind.ISOLATE, RANDOM_HOST, 4_000)),
                        event(CoverageEvent.SNAPSHOT_INSTALLED),
                        event(CoverageEvent.COMPACTED)),
                Scenario.of(
                        "D5",
                        "transactions whose last operation fails",
                        3,
                        builder -> builder.clients(4, Mix.FAILING_TXNS, 30)
                                .rounds(4_000, new Step(0, Kind.KILL, RANDOM_HOST)),
                        event(CoverageEvent.TXN_REJECTED),
                        fault(Kind.KILL)),
                Scenario.of(
                        "D6",
                        "transactions read past revisions on members whose compaction progress differs",
                        3,
                        builder -> builder.compactsEvery(300).rounds(3_000, new Step(0, Kind.KILL, RANDOM_HOST)),
                        event(CoverageEvent.COMPACTED),
                        event(CoverageEvent.TXN_REJECTED)),
                Scenario.of(
                        "D7",
                        "leases with negative ids, among others",
                        3,
                        builder -> builder.leases(8).rounds(6_000, new Step(0, Kind.KILL, RANDOM_HOST)),
                        event(CoverageEvent.LEASE_EXPIRED),
                        event(CoverageEvent.LEASE_REVOKED)),
                Scenario.of(
                        "D8",
                        "restarts with grants and revocations at the end of the log",
                        3,
                        builder -> builder.leases(8)
                                .rounds(2_000, new Step(0, Kind.KILL, RANDOM_HOST))
                                .rounds(4_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST)),
                        fault(Kind.KILL),
                        event(CoverageEvent.LEASE_REVOKED)),
                Scenario.of(
                        "D9",
                        "a member that installed a snapshot becomes leader, and must know the leases",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .leases(8)
                                .shortLog()
                                .rounds(
                                        6_000,
                                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 3_000),
                                        new Step(4_000, Kind.MOVE_LEADER, RANDOM_HOST)),
                        event(CoverageEvent.SNAPSHOT_INSTALLED),
                        fault(Kind.MOVE_LEADER),
                        event(CoverageEvent.LEASE_EXPIRED)),
                Scenario.of(
                        "D10",
                        "keys are put, deleted and read faster than anything is flushed",
                        3,
                        builder -> builder.clients(6, Mix.MIXED, 4).pauses(50).durationSeconds(10),
                        event(CoverageEvent.READ_SERVED),
                        event(CoverageEvent.SERIALIZABLE_READ_SERVED)),
                Scenario.of(
                        "D11",
                        "killed between two batches of a compaction",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .compactsEvery(500)
                                .rounds(3_000, crashAt(0, RANDOM_HOST, "compaction-after-batch", false))
                                .rounds(3_000, crashAt(0, RANDOM_HOST, "compaction-after-batch", true)),
                        crash("compaction-after-batch")),
                Scenario.of(
                        "D12",
                        "the last record is torn, and sometimes the member crashes again during the repair",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .rounds(
                                        4_000,
                                        crashAt(0, RANDOM_HOST, "wal-after-write-before-sync", true),
                                        crashAt(0, RANDOM_HOST, "wal-before-repair-truncate", false))
                                .rounds(
                                        4_000,
                                        crashAt(0, RANDOM_HOST, "wal-after-write-before-sync", true),
                                        crashAt(0, RANDOM_HOST, "wal-after-repair-truncate-before-sync", true)),
                        crash("wal-after-write-before-sync")),
                Scenario.of(
                        "D13",
                        "entries larger than what is left of a segment",
                        3,
                        builder -> builder.clients(4, Mix.LARGE, 50)
                                .rounds(3_000, crashAt(0, RANDOM_HOST, "wal-after-cut", true))
                                .rounds(3_000, new Step(0, Kind.KILL, RANDOM_HOST)),
                        crash("wal-after-cut"),
                        fault(Kind.KILL)),
                Scenario.of(
                        "D14",
                        "a minority loses everything unsynced at any moment",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 10)
                                .rounds(2_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST)),
                        fault(Kind.POWER_LOSS)),
                Scenario.of(
                        "D15",
                        "bits flip in files at rest",
                        3,
                        builder -> builder.rounds(12_000, new Step(0, Kind.FLIPPED_BIT, RANDOM_HOST, 0, 2))
                                .rounds(12_000, new Step(6_000, Kind.FLIPPED_BIT, RANDOM_HOST, 0, 5)),
                        fault(Kind.FLIPPED_BIT)),
                Scenario.of(
                        "D16",
                        "killed after renaming a segment but before syncing its directory, then a power loss",
                        1,
                        builder -> builder.clients(5, Mix.LARGE, 50)
                                .rounds(
                                        4_000,
                                        crashAt(0, 0, "wal-after-cut-rename-before-dirsync", false),
                                        new Step(1_500, Kind.POWER_LOSS, 0),
                                        new Step(3_000, Kind.POWER_LOSS, 0)),
                        crash("wal-after-cut-rename-before-dirsync"),
                        fault(Kind.POWER_LOSS)),
                Scenario.of(
                        "D17",
                        "crashes between writing the snapshot record to the WAL and installing the snapshot",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .shortLog()
                                .rounds(
                                        5_000,
                                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 1_500),
                                        crashAt(500, RANDOM_HOST, "wal-after-mark", false))
                                .rounds(
                                        5_000,
                                        new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 5_000, 300),
                                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 800),
                                        new Step(1_500, Kind.MOVE_LEADER, NEXT_HOST),
                                        new Step(2_000, Kind.MOVE_LEADER, SECOND_NEXT_HOST),
                                        crashAt(1_500, RANDOM_HOST, "copy-after-complete", true)),
                        event(CoverageEvent.SNAPSHOT_INSTALLED),
                        crash("wal-after-mark"),
                        crash("copy-after-complete")),
                Scenario.of(
                        "D18",
                        "a newer snapshot is sent while one is being installed",
                        3,
                        builder -> builder.clients(4, Mix.WRITES, 15)
                                .shortLog()
                                .rounds(
                                        4_000,
                                        new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 5_000, 300),
                                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 800),
                                        new Step(1_200, Kind.MOVE_LEADER, NEXT_HOST),
                                        new Step(1_800, Kind.MOVE_LEADER, SECOND_NEXT_HOST),
                                        new Step(2_400, Kind.MOVE_LEADER, NEXT_HOST)),
                        event(CoverageEvent.SNAPSHOT_INSTALLED),
                        event(CoverageEvent.LEADER_CHANGED)),
                Scenario.of(
                        "D20",
                        "a disk is full for a while",
                        3,
                        builder -> builder.rounds(8_000, new Step(0, Kind.DISK_FULL, RANDOM_HOST, 3_000, 1 << 12)),
                        fault(Kind.DISK_FULL)),
                Scenario.of(
                        "D21",
                        "a failing entry is rejected identically by all members, also on replay",
                        5,
                        builder -> builder.clients(4, Mix.FAILING_TXNS, 30)
                                .leases(4)
                                .rounds(3_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST)),
                        event(CoverageEvent.TXN_REJECTED),
                        fault(Kind.POWER_LOSS)),
                Scenario.of(
                        "C1",
                        "responses to writes are lost, and proposals outlive the member that forwarded them",
                        3,
                        builder -> builder.clients(6, Mix.MIXED, 15)
                                .rounds(5_000, new Step(0, Kind.ISOLATE, LEADER, 2_000))
                                .rounds(
                                        3_500,
                                        new Step(0, Kind.SLOW_NET, RANDOM_HOST, 4_000, TO_NEXT + 990),
                                        new Step(0, Kind.SLOW_NET, RANDOM_HOST, 4_000, TO_SECOND_NEXT + 990),
                                        new Step(500, Kind.KILL, RANDOM_HOST),
                                        new Step(1_400, Kind.KILL, RANDOM_HOST),
                                        new Step(2_300, Kind.KILL, RANDOM_HOST)),
                        event(CoverageEvent.RESPONSE_LOST),
                        event(CoverageEvent.LEADER_CHANGED)),
                Scenario.of(
                        "replaced-entries",
                        "a deposed leader's entries are replaced, and it crashes before the next flush (§5.3)",
                        3,
                        builder -> builder.clients(5, Mix.WRITES, 10)
                                .rounds(
                                        5_000,
                                        new Step(0, Kind.MOVE_LEADER, RANDOM_HOST),
                                        new Step(600, Kind.ISOLATE, RANDOM_HOST, 2_000),
                                        crashAt(1_200, RANDOM_HOST, "backend-before-flush", false)),
                        event(CoverageEvent.ENTRIES_REPLACED),
                        crash("backend-before-flush")));
    }
}
