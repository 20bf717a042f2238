package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RevisionJumpsTest {
    private final RevisionJumps jumps =
            RevisionJumps.NONE.plus(3, 7).plus(7, 10).plus(12, 15);

    @Test
    void onlyRevisionsInsideAJump_areLost() {
        assertEquals(
                List.of(4L, 5L, 6L, 8L, 9L, 13L, 14L),
                LongStream.range(-1, 20).filter(jumps::isLost).boxed().toList());
        assertEquals(List.of(7L, 10L), List.of(jumps.ceiling(4), jumps.ceiling(9)));
    }

    @Test
    void countingBack_skipsTheLostRevisions() {
        assertEquals(
                List.of(16L, 15L, 12L, 11L, 10L, 7L, 3L, 2L, 1L, 0L),
                LongStream.range(0, 10)
                        .mapToObj(count -> jumps.minus(16, count))
                        .toList());
        assertEquals(7, jumps.minus(11, 2));
    }

    @Test
    void malformedRecord_isInvalid() {
        assertEquals(jumps, RevisionJumps.decode(jumps.encode()));
        assertTrue(RevisionRecords.isValidMeta(RevisionJumps.RECORD, jumps.encode()));
        assertFalse(RevisionRecords.isValidMeta(RevisionJumps.RECORD, new byte[15]));
        assertFalse(RevisionRecords.isValidMeta(
                RevisionJumps.RECORD, jumps.plus(1, 20).encode()));
    }
}
