package io.actd.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.simulation.Simulation;
import io.actd.simulation.runner.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the scenarios, and tests that each reaches its situation and violates no invariant. */
class ScenariosTest {
    /** The number of seeds for each scenario; {@code testing/soak} uses two. */
    private static final int SEEDS = Integer.getInteger("simulation.each", 1);

    private static final Pattern ROW = Pattern.compile("^\\| ((?:[A-Z]\\d+(?:, )?)+)[ (]", Pattern.MULTILINE);
    private static final Pattern NOT_SIMULATED = Pattern.compile("^- ((?:[A-Z]\\d+(?:, )?)+): ", Pattern.MULTILINE);

    /** Every twentieth scenario runs in each build of CI, and the others in one slice. */
    private static final int PART = 20;

    static List<String> simulated() {
        var names = Scenarios.names();
        return IntStream.range(0, names.size())
                .filter(i -> i % PART == 0)
                .mapToObj(names::get)
                .toList();
    }

    static List<String> others() {
        return Scenarios.names().stream()
                .filter(name -> !simulated().contains(name))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("others")
    @Tag("rotating")
    void otherScenario_meetsRequirementsWithoutViolations(String name) {
        scenario_meetsRequirementsWithoutViolations(name);
    }

    @ParameterizedTest
    @MethodSource("simulated")
    @Tag("slow")
    void scenario_meetsRequirementsWithoutViolations(String name) {
        var result = ScenarioResult.of(Scenarios.named(name), SEEDS);
        // Some scenarios need one more seed to reach all required events.
        if (result.failures().isEmpty() && !result.unmetRequirements().isEmpty()) {
            result = ScenarioResult.of(Scenarios.named(name), SEEDS + 1);
        }
        var failures = result.failures().stream().map(Failure::toString).toList();
        assertEquals(List.of(), failures);
        assertEquals(List.of(), result.unmetRequirements());
    }

    @ParameterizedTest
    @ValueSource(strings = {"scrub", "damaged-values", "damaged-laggard", "lost-stores"})
    @Tag("slow")
    void damagedStores_healWithoutAnOperator(String name) {
        scenario_meetsRequirementsWithoutViolations(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"one-survivor", "standby-fails", "demoted-leader", "scale-down"})
    @Tag("slow")
    void shortManagedScenario_meetsItsExpectations(String name) {
        assertEquals(List.of(), Simulation.run(Scenarios.named(name).plan(1)).violations());
    }

    @Test
    void managedScenario_isInTheTrackRecord() throws IOException {
        var record = Files.readString(Path.of("../../docs/design/track-record.md"));
        var unlisted = Scenarios.all().stream()
                .filter(scenario -> scenario.plan(1).managed() != null)
                .map(scenario -> scenario.name)
                .filter(name -> !record.contains("| `" + name + "` |"));
        assertEquals(List.of(), unlisted.toList());
    }

    @Test
    void trackRecordEntry_isSimulatedOrExplained() throws IOException {
        var record = Files.readString(Path.of("../../docs/design/track-record.md"));
        var table = record.substring(record.indexOf("| scenario | ")).split("(?m)^## ", 2)[0];
        var simulated = Scenarios.names().stream()
                .filter(name -> name.matches("[A-Z]\\d+"))
                .collect(Collectors.toSet());
        var accountedFor = ids(NOT_SIMULATED, table);
        accountedFor.addAll(simulated);
        assertEquals(ids(ROW, table), accountedFor);
    }

    private static Set<String> ids(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .flatMap(found -> List.of(found.group(1).split(", ")).stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void unknownName_isRejected() {
        assertThrows(NoSuchElementException.class, () -> Scenarios.named("D99"));
    }
}
