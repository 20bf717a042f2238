package io.actd.actors.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.corruption.HashComparison.Corrupt;
import io.actd.actors.corruption.HashComparison.Equal;
import io.actd.actors.corruption.HashComparison.Undecided;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Member 1 compares. Members 1, 2 and 3 vote; member 4 is a learner. */
class HashComparisonTest {
    private final HashComparison comparison = new HashComparison(1, 7, -1, Set.of(1L, 2L, 3L), List.of(1L, 2L, 3L, 4L));

    @Test
    void allEqual() {
        for (long member = 1; member <= 4; member++) comparison.known(member, 5);
        assertTrue(comparison.awaited().isEmpty());
        assertEquals(Equal.INSTANCE, comparison.verdict());
    }

    @Test
    void majorityOfVotersIsRight_alsoAgainstTheOneThatCompares() {
        comparison.known(1, 6);
        comparison.known(2, 5);
        assertFalse(comparison.hasMajority());
        assertEquals(new Undecided(Set.of(2L)), comparison.verdict());
        comparison.known(3, 5);
        comparison.known(4, 6);
        assertTrue(comparison.hasMajority());
        assertEquals(new Corrupt(Set.of(1L, 4L)), comparison.verdict());
    }

    @Test
    void learnersDoNotDecide() {
        comparison.known(1, 6);
        comparison.known(4, 6);
        comparison.known(2, 5);
        comparison.unknown(3);
        assertTrue(comparison.awaited().isEmpty());
        assertEquals(new Undecided(Set.of(2L)), comparison.verdict());
    }

    @Test
    void ownHashIsNotKnown_nobodyIsTakenForRight() {
        comparison.unknown(1);
        comparison.known(2, 5);
        comparison.known(3, 6);
        assertEquals(new Undecided(Set.of(2L, 3L)), comparison.verdict());
    }
}
