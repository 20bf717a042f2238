package io.actd.actors.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.actd.raft.Membership;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RevisionComparisonTest {
    private static final Membership MEMBERS = Membership.of(Set.of(1L, 2L, 3L), Set.of(4L));
    private final RevisionComparison comparison = new RevisionComparison();

    @Test
    void laggingMember_isComparedOnlyAtCommonIndexes() {
        comparison.record(1, Map.of(64L, 50L, 99L, 80L));
        comparison.record(2, Map.of(64L, 50L, 65L, 51L));
        assertNull(comparison.compare(1, 2, MEMBERS));
    }

    @Test
    void leaderDiffers_isOutvotedOnlyOnceAMajorityOfVotersHasTheSameIndex() {
        comparison.record(1, Map.of(64L, 50L, 65L, 50L));
        comparison.record(4, Map.of(65L, 50L));
        comparison.record(2, Map.of(64L, 50L, 65L, 51L));
        comparison.record(3, Map.of(64L, 50L));
        assertEquals(Set.of(), comparison.compare(1, 2, MEMBERS).outvoted());
        comparison.record(3, Map.of(65L, 51L));
        assertEquals(Set.of(1L), comparison.compare(1, 3, MEMBERS).outvoted());
    }
}
