package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Scenario;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays scenarios on the cluster of a subclass. The simulation plays all scenarios, so real processes play only a
 * sample, as one test with one history. At {@linkplain TestSize full size}, each scenario is a test of its own.
 * {@code -Dfaults.scenario=REGEX} plays those whose names contain a match, also if they are not in the sample.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ScenarioTestBase {
    /** The scenarios for which the subclass's cluster has the members and the devices. */
    abstract List<Scenario> scenarios();

    /** The {@link #scenarios} in which the operating system can cause a failure that the simulation would not find. */
    abstract List<Scenario> sample();

    List<Scenario> selectedScenarios() {
        var wanted = System.getProperty("faults.scenario");
        if (wanted == null) return TestSize.of(List.of(Scenario.sequence(sample())), scenarios());
        return scenarios().stream()
                .filter(scenario ->
                        Pattern.compile(wanted).matcher(scenario.name()).find())
                .toList();
    }

    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("selectedScenarios")
    void scenario_keepsAllGuarantees(Scenario scenario, FaultCluster cluster) {
        cluster.play(scenario);
    }
}
