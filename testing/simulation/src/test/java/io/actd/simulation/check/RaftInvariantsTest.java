package io.actd.simulation.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.check.SimulatedGroup.Flaw;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks more than a thousand groups with one flaw each, and as many without a flaw. */
class RaftInvariantsTest {
    private static final int SEEDS = 200;
    private static final int MIN_RUNS_PER_FLAW = 100;

    @Test
    void correctGroup_isAccepted() {
        for (long seed = 0; seed < SEEDS * Flaw.values().length; seed++) {
            assertEquals(List.of(), SimulatedGroup.correct(seed).rules(), "seed " + seed);
        }
    }

    @ParameterizedTest
    @EnumSource
    void flawedGroup_violatesExpectedInvariant(Flaw flaw) {
        int flawedRuns = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            var result = SimulatedGroup.flawed(seed, flaw);
            if (!result.flawed()) continue;
            flawedRuns++;
            assertTrue(result.rules().contains(flaw.rule()), flaw + " of seed " + seed + ": " + result.rules());
        }
        assertTrue(flawedRuns >= MIN_RUNS_PER_FLAW, flaw + " made only " + flawedRuns);
    }
}
