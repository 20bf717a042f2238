package io.actd.simulation.mutation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that all mutants still apply to the sources, and simulates one of them. {@code testing/mutation-test} simulates
 * all.
 */
class MutationTesterTest {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path scratch;

    static List<Mutant> mutants() {
        return Mutant.all(ROOT.resolve(MutationTester.MUTANTS));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void everyMutant_stillApplies(Mutant mutant) throws IOException {
        assertFalse(mutant.reference().isEmpty(), mutant.name());
        assertFalse(mutant.description().isEmpty(), mutant.name());
        for (var changed : mutant.applyTo(ROOT).entrySet()) {
            assertNotEquals(Files.readString(ROOT.resolve(changed.getKey())), changed.getValue(), mutant.name());
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("mutants")
    void everyMutant_compiles(Mutant mutant) throws IOException {
        new MutationTester(ROOT, scratch, Duration.ZERO).compile(mutant);
    }

    /** Tests that the simulation can find a bug at all. */
    @Tag("slow")
    @Test
    void quickMutant_isCaught() throws Exception {
        var name = "raft-two-votes-a-term";
        assertTrue(test(name, 20).caught(), "testing/mutation-test --seeds 20 " + name);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            violation 7 AT_MOST_ONCE [a put]                                    | AT_MOST_ONCE
            violation 7 WINDOW NOT_LINEARIZABLE after revision 3: []            | WINDOW
            violation 7 STAYS_UP m1 exited: invariant log-has-no-gap broken: [] | log-has-no-gap
            violation 7 log matching, same entry: [1, 2]                        | log matching, same entry
            """)
    void violatedRule_findsMutantsThatNameItOrNoRule(String line, String rule) {
        var failure = FailedCheck.parse(line).orElseThrow();

        assertEquals(7, failure.seed());
        assertEquals(rule, failure.rule().orElseThrow());
        assertTrue(withHeader("").isFoundBy(failure));
        assertTrue(withHeader("Rules: LOG_KEPT; " + rule).isFoundBy(failure));
        assertFalse(withHeader("Rules: LOG_KEPT").isFoundBy(failure));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "crash 1 java.lang.NullPointerException",
                "crash 1 java.lang.AssertionError: endless message exchange: x",
                "violation 1 SCENARIO ISOLATE had no effect",
                "violation 1 LIVELOCK more than 50000000 steps",
                "violation 1 WINDOW UNKNOWN after revision 3: []",
                "violation 1 STAYS_UP m1 exited unexpectedly: java.lang.NoSuchMethodError: apply"
            })
    void otherFailure_violatesNoRule(String line) {
        var failure = FailedCheck.parse(line).orElseThrow();

        assertEquals(Optional.empty(), failure.rule());
        assertFalse(withHeader("").isFoundBy(failure));
    }

    @Test
    void unmetExpectation_findsOnlyAMutantThatNamesIt() {
        var failure = new FailedCheck(1, false, "EXPECTED writes at 9 s");

        assertFalse(withHeader("").isFoundBy(failure));
        assertTrue(withHeader("Rules: EXPECTED").isFoundBy(failure));
    }

    @Tag("slow")
    @Test
    void mutantCrashesTheSimulation_survives() throws Exception {
        var mutant = withFirstStatement("if (seed > 0) throw new IllegalStateException(\"injected\");");

        assertFalse(new MutationTester(ROOT, scratch, TIMEOUT).test(mutant, 2).caught());
        var output = Files.readString(scratch.resolve("test.txt"));
        assertTrue(output.contains("crash 2 java.lang.IllegalStateException: injected"), output);
    }

    @Tag("slow")
    @Test
    void mutantHangs_survives() throws Exception {
        var mutant = withFirstStatement("while (seed > 0) java.util.concurrent.locks.LockSupport.park();");

        assertFalse(new MutationTester(ROOT, scratch, Duration.ofMillis(100))
                .test(mutant, 1)
                .caught());
    }

    @Tag("slow")
    @Test
    void mutantDoesNotCompile_isAnError() {
        var tester = new MutationTester(ROOT, scratch, TIMEOUT);

        var error = assertThrows(IllegalStateException.class, () -> tester.test(withFirstStatement("wrong;"), 1));
        assertTrue(String.valueOf(error.getMessage()).contains("does not compile"), error::toString);
    }

    private static Mutant withHeader(String line) {
        return Mutant.parse("test", List.of(line));
    }

    /** Returns a mutant that begins each seed of the Raft core with this statement. */
    private static Mutant withFirstStatement(String statement) {
        var file = "raft/src/test/java/io/actd/raft/SimulationRunner.java";
        return Mutant.parse(
                "test",
                List.of(
                        "Environment: RAFT_CORE",
                        "--- a/" + file,
                        "+++ b/" + file,
                        "     static long run(long seed, int voters) {",
                        "+" + statement));
    }

    private MutationTester.Result test(String name, long seeds) throws Exception {
        var mutant = mutants().stream().filter(one -> one.name().equals(name)).toList();
        assertEquals(1, mutant.size(), name);
        return new MutationTester(ROOT, scratch, TIMEOUT).test(mutant.getFirst(), seeds);
    }
}
