package io.actd.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import io.actd.simulation.Plan;
import io.actd.simulation.Simulation;
import io.actd.simulation.fault.PlannedFault;
import io.actd.simulation.runner.Failure;
import io.actd.simulation.runner.SimulationRunner;
import io.actd.simulation.scenario.TimedScenario.Requirement;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Fault.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the timed scenarios, and tests that each reaches its situation and violates no invariant. */
class TimedScenariosTest {
    /** The number of seeds with which each scenario also runs at its full length, and is replayed. */
    private static final int FULL_RUNS = Integer.getInteger("simulation.each", TestSize.of(0, 2));

    private static final int MAX_SHORT_RUNS = 20;

    private static final Pattern ROW = Pattern.compile("^\\| ((?:[A-Z]\\d+(?:, )?)+)[ (]", Pattern.MULTILINE);
    private static final Pattern NOT_SIMULATED = Pattern.compile("^- ((?:[A-Z]\\d+(?:, )?)+): ", Pattern.MULTILINE);

    /** The kinds that no random plan has, and that no timed scenario requires. */
    private static final Set<Kind> NOT_PLANNED = EnumSet.of(Kind.UNPLUGGED, Kind.FLAPPING, Kind.DISK_HANGS);

    private static final long SECOND = 1_000_000_000L;

    @ParameterizedTest
    @MethodSource("io.actd.simulation.scenario.TimedScenarios#names")
    @Tag("slow")
    void scenario_meetsRequirementsWithoutViolations(String name) {
        var scenario = TimedScenarios.named(name);
        assertShortRunsMeetRequirements(scenario);
        if (FULL_RUNS > 0) assertMostFullRunsMeetRequirements(scenario);
    }

    /** Stops as soon as each required event has occurred in some run. */
    private static void assertShortRunsMeetRequirements(TimedScenario scenario) {
        var unmet = new ArrayList<>(scenario.requirements);
        for (int seed = 1; seed <= MAX_SHORT_RUNS && !unmet.isEmpty(); seed++) {
            var plan = scenario.plan(seed).withLoad(scenario.shortLoad());
            var summary = SimulationRunner.run(List.of(plan).iterator(), 1, false, failure -> {});
            assertEquals(
                    List.of(),
                    summary.failures().stream().map(Failure::violation).toList(),
                    plan.command() + " --load-millis " + plan.load().toMillis());
            unmet.removeIf(requirement -> requirement.times().applyAsLong(summary) > 0);
        }
        assertEquals(List.of(), unmet.stream().map(Requirement::description).toList());
    }

    private static void assertMostFullRunsMeetRequirements(TimedScenario scenario) {
        var result = ScenarioResult.of(scenario, FULL_RUNS);
        // Some scenarios need one more seed to reach all required events.
        if (result.failures().isEmpty() && !result.unmetRequirements().isEmpty()) {
            result = ScenarioResult.of(scenario, FULL_RUNS + 1);
        }
        var failures = result.failures().stream().map(Failure::toString).toList();
        assertEquals(List.of(), failures);
        assertEquals(List.of(), result.unmetRequirements());
    }

    /** Without a requirement, the loop over the short runs would not run the scenario at all. */
    @Test
    void everyScenario_requiresAnEvent() {
        for (var scenario : TimedScenarios.all()) assertFalse(scenario.requirements.isEmpty(), scenario.name);
    }

    static List<Kind> kindsThatNoScenarioRequires() {
        var required = TimedScenarios.all().stream()
                .flatMap(scenario -> scenario.requirements.stream())
                .map(Requirement::description)
                .collect(Collectors.toSet());
        return Stream.of(Kind.values())
                .filter(kind -> !required.contains(kind.name()) && !NOT_PLANNED.contains(kind))
                .toList();
    }

    /** Takes the faults from random plans, so that it also tests that they have each kind. */
    @ParameterizedTest
    @MethodSource("kindsThatNoScenarioRequires")
    @Tag("slow")
    void otherKindOfFault_takesEffectWithoutViolations(Kind kind) {
        var plans = LongStream.rangeClosed(1, 10_000)
                .mapToObj(Plan::of)
                .filter(plan -> plan.members() == 3)
                .flatMap(plan -> withOnlyOneFault(plan, kind).stream())
                .limit(MAX_SHORT_RUNS)
                .toList();
        for (var plan : plans) {
            var report = Simulation.run(plan);
            assertEquals(List.of(), report.violations(), "seed " + plan.seed() + " with " + plan.faults());
            if (report.faults().containsKey(kind)) return;
        }
        fail("no effect in " + plans.size() + " runs");
    }

    /** Shortens the plan to its first fault of this kind, which begins as soon as the members serve. */
    private static Optional<Plan> withOnlyOneFault(Plan plan, Kind kind) {
        return Stream.concat(plan.faults().stream(), plan.minorityFaults().stream())
                .filter(fault -> fault.kind() == kind)
                .findFirst()
                .map(fault -> new PlannedFault(
                        Math.min(fault.atNanos(), 3 * SECOND), kind, fault.host(), 3 * SECOND, fault.argument()))
                .map(fault -> plan.withFaults(List.of(fault)).withLoad(Duration.ofSeconds(7)));
    }

    @Test
    void managedScenario_isInTheTrackRecord() throws IOException {
        var record = Files.readString(Path.of("../../docs/design/track-record.md"));
        var unlisted = TimedScenarios.all().stream()
                .filter(scenario -> scenario.plan(1).managed() != null)
                .map(scenario -> scenario.name)
                .filter(name -> !record.contains("| `" + name + "` |"));
        assertEquals(List.of(), unlisted.toList());
    }

    @Test
    void trackRecordEntry_isSimulatedOrExplained() throws IOException {
        var record = Files.readString(Path.of("../../docs/design/track-record.md"));
        var table = record.substring(record.indexOf("| scenario | ")).split("(?m)^## ", 2)[0];
        var simulated = TimedScenarios.names().stream()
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
        assertThrows(NoSuchElementException.class, () -> TimedScenarios.named("D99"));
    }
}
