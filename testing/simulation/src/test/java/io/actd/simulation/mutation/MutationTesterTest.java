package io.actd.simulation.mutation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that all mutants still apply to the sources, and simulates one of them. {@code testing/mutation-test} simulates
 * all.
 */
class MutationTesterTest {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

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

    private MutationTester.Result test(String name, long seeds) throws Exception {
        var mutant = mutants().stream().filter(one -> one.name().equals(name)).toList();
        assertEquals(1, mutant.size(), name);
        return new MutationTester(ROOT, scratch, Duration.ofMinutes(2)).test(mutant.getFirst(), seeds);
    }
}
