package io.actd.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import io.actd.simulation.runner.Failure;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Cluster;
import io.actd.testkit.fault.Condition;
import io.actd.testkit.fault.Fault;
import io.actd.testkit.fault.Scenario;
import io.actd.testkit.fault.Scenarios;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Plays the scenarios that real processes also play, and tests that a scenario can fail. */
@Tag("slow")
class SharedScenariosTest {
    private static final int SEEDS = TestSize.of(1, 10);

    @ParameterizedTest
    @MethodSource("io.actd.testkit.fault.Scenarios#all")
    void scenario_violatesNoInvariant(Scenario scenario) {
        var plans = LongStream.rangeClosed(1, SEEDS).mapToObj(seed -> Plan.of(scenario, seed));

        var summary = SimulationRunner.run(plans.iterator(), 1, false, failure -> {});

        assertEquals(
                List.of(), summary.failures().stream().map(Failure::toString).toList());
    }

    @Test
    void sameSeed_producesSameTrace() {
        var plan = Plan.of(Scenarios.LEADER_KILLED, 2);

        assertEquals(Simulation.run(plan).hash(), Simulation.replay(plan).hash());
    }

    @Test
    void healthyClusterMustNotWrite_scenarioFails() {
        assertFails("a write was acknowledged", cluster -> {
            cluster.await(new Condition.NoWrites(Duration.ofSeconds(1)));
        });
    }

    @Test
    void killedLeaderMustKeepItsTerm_scenarioFails() {
        assertFails("has become", cluster -> {
            cluster.inject(new Fault(Fault.Kind.KILL, Fault.Target.LEADER));
            cluster.await(new Condition.HealthyLeader());
            cluster.await(new Condition.SameTerm());
        });
    }

    @Test
    void partitionDropsNoMessage_scenarioFails() {
        assertFails("ISOLATE had no effect", cluster -> {
            cluster.inject(new Fault(Fault.Kind.ISOLATE, Fault.Target.FOLLOWER));
            cluster.heal();
        });
    }

    private static void assertFails(String reason, Consumer<Cluster> steps) {
        var violations = Simulation.run(Plan.of(new Scenario("wrong", 3, List.of(steps)), 1))
                .violations();
        assertTrue(violations.toString().contains(reason), violations.toString());
    }
}
