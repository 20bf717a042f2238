package io.actd.statemachine.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import org.junit.jupiter.api.Test;

/** The targets are part of the log's format, so the numbers must not change. */
class RevisionJumpTest {
    private static final long MILLIS = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();
    private static final long OF_CLOCK = 315_360_000_000L;

    @Test
    void laterRecovery_passesTheEarlierOneWhateverItsData() {
        assertEquals(OF_CLOCK, new RevisionJump(MILLIS).target(5));
        assertEquals(OF_CLOCK + 10_000, new RevisionJump(MILLIS + 1000).target(2));
        assertEquals(OF_CLOCK + 10_000, new RevisionJump(MILLIS + 1000).target(OF_CLOCK + 7));
    }

    @Test
    void clockBehindTheRevisionOrWrong_stillJumps() {
        assertEquals(OF_CLOCK + 1_000_000_000, new RevisionJump(MILLIS).target(OF_CLOCK));
        assertEquals(1_000_000_005, new RevisionJump(0).target(5));
    }

    @Test
    void farthestJump_leavesRoomForTheOffsetsOfAJournal() {
        long room = Long.MAX_VALUE / 1_000_000 - new RevisionJump(Long.MAX_VALUE).target(5);
        assertTrue(room > 1_000_000_000_000L, () -> room + " revisions are left");
    }
}
