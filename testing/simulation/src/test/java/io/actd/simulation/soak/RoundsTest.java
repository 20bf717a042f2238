package io.actd.simulation.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RoundsTest {
    private static final Set<String> ALL = Set.of("AIT", "BIT", "CIT", "DIT", "EIT");

    private final Rounds rounds = new Rounds(List.copyOf(ALL), 70);

    @Test
    void noTimeForOneTest_yieldsNoRound() {
        assertEquals(Optional.empty(), rounds.next(40));
    }

    @Test
    void littleTime_spreadsTestsOverRounds() {
        var assigned = new ArrayList<String>();
        for (long seed = 70; assigned.size() < ALL.size(); seed++) {
            var round = rounds.next(60).orElseThrow();
            assertEquals(new Round(seed, round.testNames(), 1), round);
            assertEquals(1, round.testNames().size());
            assigned.addAll(round.testNames());
        }
        assertEquals(ALL, new TreeSet<>(assigned));
    }

    @Test
    void plentyOfTime_runsAllTestsAtGrowingScale() {
        for (int scale = 1; scale <= 3; scale++) {
            var round = rounds.next(10_000).orElseThrow();
            assertEquals(ALL, Set.copyOf(round.testNames()));
            assertEquals(scale, round.scale());
        }
    }

    @Test
    void slowTests_makeRoundsSmaller() {
        var first = rounds.next(200).orElseThrow();
        assertEquals(5, first.testNames().size());
        rounds.recordDuration(first, 30 + 5 * 60);
        var second = rounds.next(30 + 2 * 60).orElseThrow();
        assertEquals(2, second.testNames().size() * second.scale());
    }

    @Test
    void testCommand_containsSeedAndScale() {
        var round = new Round(7, List.of("AIT", "BIT"), 2);
        var arguments = List.of(round.arguments(Path.of("/logs")).split(" "));
        assertTrue(
                arguments.containsAll(
                        List.of("-Dit.test=AIT,BIT", "-Dfaults.seed=7", "-Dfaults.scale=2", "-Dkept.logs='/logs'")),
                arguments.toString());
        assertTrue(
                round.replayCommand("BIT")
                        .contains("-Dit.test=BIT -Dexcluded.tags=nothing -Dfaults.seed=7 -Dfaults.scale=2"),
                round.replayCommand("BIT"));
    }
}
