package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.testkit.fault.Scenario;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays scenarios on the cluster of a subclass, each as a test of its own. {@code -Dfaults.scenario=REGEX} plays only
 * those whose names contain a match.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ScenarioTestBase {
    private static final Pattern SELECTED = Pattern.compile(System.getProperty("faults.scenario", ""));

    /** The scenarios for which the subclass's cluster has the members and the devices. */
    abstract List<Scenario> scenarios();

    Stream<Scenario> selectedScenarios() {
        return scenarios().stream()
                .filter(scenario -> SELECTED.matcher(scenario.name()).find());
    }

    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("selectedScenarios")
    void scenario_keepsAllGuarantees(Scenario scenario, FaultCluster cluster) {
        cluster.play(scenario);
    }
}
