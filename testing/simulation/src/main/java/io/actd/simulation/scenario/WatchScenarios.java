package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.TimedScenario.RANDOM_HOST;
import static io.actd.simulation.scenario.TimedScenario.Requirement.event;
import static io.actd.simulation.scenario.TimedScenario.Requirement.fault;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;

/** Scenarios in which a watch could lose, repeat or invent events (track record, series W). */
final class WatchScenarios {
    private static final int NEVER = 1_000_000;

    private WatchScenarios() {}

    static void addTo(TimedScenarios all) {
        all.add("W1", "watches of a member that was isolated and receives a snapshot")
                .clients(4, Mix.WRITES, 15)
                .watches(5)
                .shortLog()
                .rounds(6_000, new Step(0, Kind.ISOLATE, RANDOM_HOST, 4_000))
                .requires(event(CoverageEvent.SNAPSHOT_INSTALLED), event(CoverageEvent.PROGRESS_NOTIFIED));
        all.add("W2", "watches that start at a future revision, on members that receive a snapshot")
                .clients(4, Mix.WRITES, 15)
                .watches(5)
                .shortLog()
                .rounds(6_000, new Step(0, Kind.ISOLATE, RANDOM_HOST, 4_000))
                .requires(event(CoverageEvent.SNAPSHOT_INSTALLED), event(CoverageEvent.WATCH_STARTED_IN_FUTURE));
        all.add("W3", "watches that request progress while they read history")
                .clients(5, Mix.WRITES, 15)
                .watches(5)
                .schedulingDelay(30)
                .compactsEvery(NEVER)
                .rounds(2_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.PROGRESS_NOTIFIED), event(CoverageEvent.WATCH_READ_HISTORY));
        all.add("late-hub", "watches read revisions from the history that the hub has not published yet")
                .clients(8, Mix.WRITES, 15)
                .pauses(50)
                .watches(24)
                .leases(0)
                .schedulingDelay(24) // from 25 ms on, a leader may hand over because it is short of CPU time
                .compactsEvery(100)
                .durationSeconds(20)
                .requires(event(CoverageEvent.PROGRESS_NOTIFIED), event(CoverageEvent.WATCH_READ_HISTORY));
        all.add("W4", "compaction overtakes watches that read slowly")
                .clients(5, Mix.WRITES, 15)
                .watches(5)
                .compactsEvery(400)
                .rounds(4_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.WATCH_COMPACTED));
        all.add("W5", "compaction exactly at a deletion that watches have not received yet")
                .clients(5, Mix.WRITES, 15)
                .watches(5)
                .compactsEvery(300)
                .rounds(3_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.COMPACTED_AT_TOMBSTONE), event(CoverageEvent.WATCH_RESUMED));
        all.add("W6", "watches begin at the compacted revision, which deleted a key")
                .clients(5, Mix.WRITES, 15)
                .watches(7)
                .compactsEvery(150)
                .rounds(1_500, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.COMPACTED_AT_TOMBSTONE), event(CoverageEvent.WATCH_COMPACTED));
        all.add("W7", "watches with filters resume repeatedly on other members")
                .watches(7)
                .rounds(1_500, new Step(0, Kind.KILL, RANDOM_HOST))
                .requires(event(CoverageEvent.WATCH_RESUMED), event(CoverageEvent.WATCH_READ_HISTORY));
        all.add("W10", "watches of an almost idle store")
                .clients(1, Mix.MIXED, 1_000)
                .pauses(20_000)
                .leases(0)
                .rounds(20_000, new Step(0, Kind.MOVE_LEADER, RANDOM_HOST))
                .requires(event(CoverageEvent.PROGRESS_NOTIFIED));
        all.add("W13", "watches resume after their last revision, across any disconnect")
                .clients(5, Mix.WRITES, 8)
                .watches(5)
                .schedulingDelay(20)
                .compactsEvery(NEVER)
                .rounds(2_000, new Step(0, Kind.KILL, RANDOM_HOST))
                .rounds(4_000, new Step(0, Kind.PAUSE, RANDOM_HOST, 1_500))
                .requires(
                        fault(Kind.KILL), event(CoverageEvent.WATCH_RESUMED), event(CoverageEvent.WATCH_READ_HISTORY));
    }
}
