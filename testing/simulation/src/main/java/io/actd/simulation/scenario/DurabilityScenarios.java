package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.TimedScenario.LEADER;
import static io.actd.simulation.scenario.TimedScenario.NEXT_HOST;
import static io.actd.simulation.scenario.TimedScenario.RANDOM_HOST;
import static io.actd.simulation.scenario.TimedScenario.Requirement.crash;
import static io.actd.simulation.scenario.TimedScenario.Requirement.event;
import static io.actd.simulation.scenario.TimedScenario.Requirement.fault;
import static io.actd.simulation.scenario.TimedScenario.SECOND_NEXT_HOST;
import static io.actd.simulation.scenario.TimedScenario.crashAt;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;

/** Scenarios in which acknowledged writes could be lost, or members could diverge (track record, series D). */
final class DurabilityScenarios {
    /** For arguments of network faults: the direction from a host to the next host. */
    private static final int TO_NEXT = 2_000;

    private static final int TO_SECOND_NEXT = 3_000;

    private DurabilityScenarios() {}

    static void addTo(TimedScenarios all) {
        all.add("D1", "killed between the writes of data and applied index, under many puts")
                .clients(4, Mix.WRITES, 10)
                .rounds(4_000, crashAt(0, RANDOM_HOST, "backend-before-flush", false))
                .rounds(4_000, crashAt(0, RANDOM_HOST, "backend-after-revisions", true))
                .rounds(4_000, crashAt(0, RANDOM_HOST, "backend-after-flush", true))
                .requires(
                        crash("backend-before-flush"), crash("backend-after-revisions"), crash("backend-after-flush"));
        all.add("D2", "a single-member cluster loses power around the time of its responses")
                .members(1)
                .clients(4, Mix.WRITES, 10)
                .rounds(4_000, crashAt(0, 0, "wal-after-sync", true))
                .rounds(4_000, new Step(0, Kind.SLOW_DISK, 0, 4_000, 100), new Step(1_000, Kind.POWER_LOSS, 0))
                .requires(crash("wal-after-sync"), fault(Kind.POWER_LOSS));
        all.add("D3", "killed while space is reclaimed")
                .clients(4, Mix.WRITES, 15)
                .compactsEvery(500)
                .rounds(3_000, crashAt(0, RANDOM_HOST, "compaction-before-finish", false))
                .rounds(5_000, crashAt(0, RANDOM_HOST, "backend-after-flush", false))
                .requires(crash("compaction-before-finish"), event(CoverageEvent.COMPACTED));
        all.add("D4", "a snapshot is installed while space is reclaimed")
                .clients(4, Mix.WRITES, 15)
                .compactsEvery(300)
                .shortLog()
                .rounds(6_000, new Step(0, Kind.ISOLATE, RANDOM_HOST, 4_000))
                .requires(event(CoverageEvent.SNAPSHOT_INSTALLED), event(CoverageEvent.COMPACTED));
        all.add("D5", "transactions whose last operation fails")
                .clients(4, Mix.FAILING_TXNS, 30)
                .rounds(4_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.TXN_REJECTED), fault(Kind.KILL));
        all.add("D6", "transactions read past revisions on members whose compaction progress differs")
                .compactsEvery(300)
                .rounds(3_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.COMPACTED), event(CoverageEvent.TXN_REJECTED));
        all.add("D7", "leases with negative ids, among others")
                .leases(8)
                .rounds(6_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.LEASE_EXPIRED), event(CoverageEvent.LEASE_REVOKED));
        all.add("D8", "restarts with grants and revocations at the end of the log")
                .leases(8)
                .rounds(2_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .rounds(4_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(fault(Kind.KILL), event(CoverageEvent.LEASE_REVOKED));
        all.add("D9", "a member that installed a snapshot becomes leader, and must know the leases")
                .clients(4, Mix.WRITES, 15)
                .leases(8)
                .shortLog()
                .rounds(
                        6_000,
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 3_000),
                        new Step(4_000, Kind.MOVE_LEADER, RANDOM_HOST))
                .requires(
                        event(CoverageEvent.SNAPSHOT_INSTALLED),
                        fault(Kind.MOVE_LEADER),
                        event(CoverageEvent.LEASE_EXPIRED));
        all.add("D10", "keys are put, deleted and read faster than anything is flushed")
                .clients(6, Mix.MIXED, 4)
                .pauses(50)
                .durationSeconds(10)
                .requires(event(CoverageEvent.READ_SERVED), event(CoverageEvent.SERIALIZABLE_READ_SERVED));
        all.add("D11", "killed between two batches of a compaction")
                .clients(4, Mix.WRITES, 15)
                .compactsEvery(500)
                .rounds(3_000, crashAt(0, RANDOM_HOST, "compaction-after-batch", false))
                .rounds(3_000, crashAt(0, RANDOM_HOST, "compaction-after-batch", true))
                .requires(crash("compaction-after-batch"));
        all.add("D12", "the last record is torn, and sometimes the member crashes again during the repair")
                .clients(4, Mix.WRITES, 15)
                .rounds(
                        4_000,
                        crashAt(0, RANDOM_HOST, "wal-after-write-before-sync", true),
                        crashAt(0, RANDOM_HOST, "wal-before-repair-truncate", false))
                .rounds(
                        4_000,
                        crashAt(0, RANDOM_HOST, "wal-after-write-before-sync", true),
                        crashAt(0, RANDOM_HOST, "wal-after-repair-truncate-before-sync", true))
                .requires(crash("wal-after-write-before-sync"));
        all.add("D13", "entries larger than what is left of a segment")
                .clients(4, Mix.LARGE, 50)
                .rounds(3_000, crashAt(0, RANDOM_HOST, "wal-after-cut", true))
                .rounds(3_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(crash("wal-after-cut"), fault(Kind.KILL));
        all.add("D14", "a minority loses everything unsynced at any moment")
                .clients(4, Mix.WRITES, 10)
                .rounds(2_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(fault(Kind.POWER_LOSS));
        all.add("D15", "bits flip in files at rest")
                .rounds(12_000, new Step(0, Kind.FLIPPED_BIT, RANDOM_HOST, 0, 2))
                .rounds(12_000, new Step(6_000, Kind.FLIPPED_BIT, RANDOM_HOST, 0, 5))
                .requires(fault(Kind.FLIPPED_BIT));
        all.add("D16", "killed after renaming a segment but before syncing its directory, then a power loss")
                .members(1)
                .clients(5, Mix.LARGE, 50)
                .rounds(
                        4_000,
                        crashAt(0, 0, "wal-after-cut-rename-before-dirsync", false),
                        new Step(1_500, Kind.POWER_LOSS, 0),
                        new Step(3_000, Kind.POWER_LOSS, 0))
                .requires(crash("wal-after-cut-rename-before-dirsync"), fault(Kind.POWER_LOSS));
        all.add("D17", "crashes between writing the snapshot record to the WAL and installing the snapshot")
                .clients(4, Mix.WRITES, 15)
                .shortLog()
                .rounds(
                        5_000,
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 1_500),
                        crashAt(500, RANDOM_HOST, "wal-after-mark", false))
                .rounds(
                        9_000,
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 4_000),
                        crashAt(3_500, RANDOM_HOST, "copy-after-complete", true))
                .rounds(
                        5_000,
                        new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 5_000, 300),
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 800),
                        new Step(1_500, Kind.MOVE_LEADER, NEXT_HOST),
                        new Step(2_000, Kind.MOVE_LEADER, SECOND_NEXT_HOST),
                        crashAt(1_500, RANDOM_HOST, "copy-after-complete", true))
                .requires(
                        event(CoverageEvent.SNAPSHOT_INSTALLED), crash("wal-after-mark"), crash("copy-after-complete"));
        all.add("D18", "a newer snapshot is sent while one is being installed")
                .clients(4, Mix.WRITES, 15)
                .shortLog()
                .rounds(
                        8_000,
                        new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 7_000, 300),
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 3_000),
                        new Step(3_400, Kind.MOVE_LEADER, NEXT_HOST),
                        new Step(4_000, Kind.MOVE_LEADER, SECOND_NEXT_HOST),
                        new Step(4_600, Kind.MOVE_LEADER, NEXT_HOST))
                .requires(event(CoverageEvent.SNAPSHOT_INSTALLED), event(CoverageEvent.LEADER_CHANGED));
        all.add(
                        "D22",
                        "snapshot transfers are interrupted and resumed, while the"
                                + " store is compacted and the leader changes")
                .clients(4, Mix.WRITES, 6)
                .shortLog()
                .rounds(
                        7_000,
                        new Step(0, Kind.ISOLATE, RANDOM_HOST, 4_000),
                        crashAt(100, RANDOM_HOST, "copy-after-batch", true),
                        crashAt(200, RANDOM_HOST, "copy-before-complete", false),
                        new Step(5_500, Kind.MOVE_LEADER, NEXT_HOST))
                .requires(
                        crash("copy-after-batch"),
                        event(CoverageEvent.COMPACTED),
                        event(CoverageEvent.TRANSFER_RESUMED),
                        event(CoverageEvent.RESUMED_TRANSFER_REJECTED));
        all.add("D20", "a disk is full for a while")
                .rounds(8_000, new Step(0, Kind.DISK_FULL, RANDOM_HOST, 3_000, 1 << 12))
                .requires(fault(Kind.DISK_FULL));
        all.add("slow-wal", "a member applies entries that its slow WAL does not have yet, and loses power")
                .clients(5, Mix.WRITES, 15)
                .compactsEvery(700)
                .rounds(
                        6_000,
                        new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 4_000, 600),
                        crashAt(1_000, RANDOM_HOST, "backend-after-flush", true),
                        new Step(4_000, Kind.POWER_LOSS, RANDOM_HOST))
                .rounds(
                        9_000,
                        new Step(0, Kind.SLOW_DISK, RANDOM_HOST, 3_000, 3_000),
                        new Step(2_000, Kind.POWER_LOSS_OF_ALL, RANDOM_HOST))
                .requires(event(CoverageEvent.APPLIED_AHEAD_OF_WAL), crash("backend-after-flush"));
        all.add("checkpoint", "crashes while a checkpoint of the key index is written, between compactions")
                .clients(4, Mix.WRITES, 15)
                .compactsEvery(1_500)
                .rounds(5_000, crashAt(0, RANDOM_HOST, "checkpoint-after-chunks", true))
                .rounds(5_000, crashAt(0, RANDOM_HOST, "checkpoint-after-rename-before-dirsync", true))
                .rounds(4_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(crash("checkpoint-after-chunks"), event(CoverageEvent.STARTED_FROM_CHECKPOINT));
        all.add("D21", "a failing entry is rejected identically by all members, also on replay")
                .members(5)
                .clients(4, Mix.FAILING_TXNS, 30)
                .leases(4)
                .rounds(3_000, new Step(0, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(event(CoverageEvent.TXN_REJECTED), fault(Kind.POWER_LOSS));
        all.add("C1", "responses to writes are lost, and proposals outlive the member that forwarded them")
                .clients(6, Mix.MIXED, 15)
                .rounds(5_000, new Step(0, Kind.ISOLATE, LEADER, 2_000))
                .rounds(
                        3_500,
                        new Step(0, Kind.SLOW_NET, RANDOM_HOST, 4_000, TO_NEXT + 990),
                        new Step(0, Kind.SLOW_NET, RANDOM_HOST, 4_000, TO_SECOND_NEXT + 990),
                        new Step(500, Kind.KILL, RANDOM_HOST),
                        new Step(1_400, Kind.KILL, RANDOM_HOST),
                        new Step(2_300, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.RESPONSE_LOST), event(CoverageEvent.LEADER_CHANGED));
        all.add(
                        "replaced-entries",
                        "a deposed leader's entries are replaced, and it crashes before the next flush (§5.3)")
                .clients(5, Mix.WRITES, 10)
                .rounds(
                        5_000,
                        new Step(0, Kind.MOVE_LEADER, RANDOM_HOST),
                        new Step(600, Kind.ISOLATE, RANDOM_HOST, 2_000),
                        crashAt(1_200, RANDOM_HOST, "backend-before-flush", false))
                .requires(event(CoverageEvent.ENTRIES_REPLACED), crash("backend-before-flush"));
    }
}
