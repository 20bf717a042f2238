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
    void allHashesMatch_isEqual() {
        for (long member = 1; member <= 4; member++) comparison.recordHash(member, 5);
        assertTrue(comparison.awaited().isEmpty());
        assertEquals(new Equal(), comparison.verdict());
    }

    @Test
    void majorityDisagreesWithSelf_selfIsCorrupt() {
        comparison.recordHash(1, 6);
        comparison.recordHash(2, 5);
        assertFalse(comparison.hasMajority());
        assertEquals(new Undecided(Set.of(2L)), comparison.verdict());
        comparison.recordHash(3, 5);
        comparison.recordHash(4, 6);
        assertTrue(comparison.hasMajority());
        assertEquals(new Corrupt(Set.of(1L, 4L)), comparison.verdict());
    }

    @Test
    void learnerAgrees_doesNotMakeMajority() {
        comparison.recordHash(1, 6);
        comparison.recordHash(4, 6);
        comparison.recordHash(2, 5);
        comparison.recordUnavailable(3);
        assertTrue(comparison.awaited().isEmpty());
        assertEquals(new Undecided(Set.of(2L)), comparison.verdict());
    }

    @Test
    void ownHashUnknown_isUndecided() {
        comparison.recordUnavailable(1);
        comparison.recordHash(2, 5);
        comparison.recordHash(3, 6);
        assertEquals(new Undecided(Set.of(2L, 3L)), comparison.verdict());
    }

    @Test
    void onlyLearnerDiffers_votersAgree() {
        comparison.recordHash(1, 5);
        comparison.recordHash(4, 6);
        assertTrue(comparison.votersAgree());
        comparison.recordHash(2, 6);
        assertFalse(comparison.votersAgree());
    }
}
