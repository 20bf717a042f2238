package io.actd.simulation.scenario;

import static io.actd.simulation.cluster.FileDamage.Kind.FLIPPED_BIT;
import static io.actd.simulation.cluster.FileDamage.Kind.FLIPPED_BIT_IN_ENGINE;
import static io.actd.simulation.cluster.FileDamage.Kind.MISSING;
import static io.actd.simulation.cluster.FileDamage.Kind.TRUNCATED;
import static io.actd.simulation.cluster.FileDamage.Kind.UNREADABLE;
import static io.actd.simulation.cluster.FileDamage.Kind.ZEROED_RANGE;
import static io.actd.simulation.scenario.TimedScenario.LEADER;
import static io.actd.simulation.scenario.TimedScenario.NEXT_HOST;
import static io.actd.simulation.scenario.TimedScenario.RANDOM_HOST;
import static io.actd.simulation.scenario.TimedScenario.Requirement.event;
import static io.actd.simulation.scenario.TimedScenario.SECOND_NEXT_HOST;
import static io.actd.simulation.scenario.TimedScenario.crashAt;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.client.Workload.Mix;
import io.actd.simulation.cluster.FileDamage;
import io.actd.simulation.scenario.TimedScenario.Step;
import io.actd.testkit.fault.Fault.Kind;

/** Scenarios in which the cluster must repair damaged stores by itself (ADR 25). */
final class DamageScenarios {
    private static final int SCRUB_MILLIS = 1_500;

    private DamageScenarios() {}

    @SuppressWarnings("EnumOrdinal") // the argument of a fault is a number
    private static Step damage(int atMillis, int host, FileDamage.Kind kind) {
        return new Step(atMillis, Kind.STORE_DAMAGED, host, SCRUB_MILLIS, kind.ordinal());
    }

    static void addTo(TimedScenarios all) {
        all.add("scrub", "a value that the start does not read is damaged, and the member crashes during its repair")
                .durationSeconds(20)
                .compactsEvery(20_000)
                .rounds(
                        5_000,
                        new Step(0, Kind.OFF, RANDOM_HOST, 500),
                        damage(10, RANDOM_HOST, FLIPPED_BIT),
                        damage(10, RANDOM_HOST, ZEROED_RANGE),
                        new Step(1_000, Kind.POWER_LOSS, RANDOM_HOST))
                .requires(event(CoverageEvent.STARTED_FROM_CHECKPOINT), event(CoverageEvent.RECORDS_REPAIRED));
        all.add("damaged-values", "all members have damaged values, which requests and entries need")
                .durationSeconds(20)
                .clients(4, Mix.VALUE_COMPARES, 60)
                .pauses(300)
                .rounds(
                        2_000,
                        damage(0, RANDOM_HOST, TRUNCATED),
                        damage(0, RANDOM_HOST, UNREADABLE),
                        damage(0, NEXT_HOST, FLIPPED_BIT),
                        damage(0, SECOND_NEXT_HOST, FLIPPED_BIT))
                .rounds(12_000, new Step(0, Kind.POWER_LOSS_OF_ALL, RANDOM_HOST))
                .requires(
                        event(CoverageEvent.SEVERAL_STORES_DAMAGED),
                        event(CoverageEvent.RECORDS_REPAIRED),
                        event(CoverageEvent.APPLIER_AWAITED_REPAIR));
        all.add("damaged-laggard", "a lagging member has damaged values while its peers compact them")
                .durationSeconds(25)
                .clients(4, Mix.VALUE_COMPARES, 60)
                .compactsEvery(700)
                .rounds(
                        7_000,
                        new Step(0, Kind.OFF, RANDOM_HOST, 3_000),
                        damage(400, RANDOM_HOST, FLIPPED_BIT),
                        damage(400, RANDOM_HOST, TRUNCATED),
                        damage(400, RANDOM_HOST, FLIPPED_BIT),
                        damage(400, RANDOM_HOST, FLIPPED_BIT),
                        damage(3_000, LEADER, FLIPPED_BIT))
                .requires(event(CoverageEvent.SEVERAL_STORES_DAMAGED), event(CoverageEvent.RECORDS_REPAIRED));
        all.add("lost-stores", "two of three stores cannot be loaded, and members crash while they are replaced")
                .durationSeconds(25)
                .shortLog()
                .rounds(
                        7_000,
                        damage(0, RANDOM_HOST, FLIPPED_BIT_IN_ENGINE),
                        damage(100, NEXT_HOST, MISSING),
                        damage(300, NEXT_HOST, FLIPPED_BIT_IN_ENGINE),
                        crashAt(500, RANDOM_HOST, "copy-after-complete", true),
                        new Step(3_000, Kind.POWER_LOSS_OF_ALL, RANDOM_HOST))
                .requires(event(CoverageEvent.MAJORITY_OF_STORES_DAMAGED), event(CoverageEvent.STORE_REPLACED));
    }
}
