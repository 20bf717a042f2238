package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.raft.AbsentPeerRetention.Usage;
import io.actd.persistence.mvcc.space.RecordCount;
import java.util.List;
import org.junit.jupiter.api.Test;

class AbsentPeerRetentionTest {
    private static final long NONE = Long.MAX_VALUE;

    private final AbsentPeerRetention retention = new AbsentPeerRetention(10);

    /** The member compacts in time, so it always has room for 1 MB and for 1 000 revisions. */
    private static Usage after(long records, long bytes) {
        return new Usage(new RecordCount(records, bytes), 1_000_000, 120_000);
    }

    @Test
    void missedWritesExceedTheQuotaWithoutCompaction_logIsReleased() {
        assertEquals(90, retention.keepFromIndex(List.of(100L), 0, after(100, 5_000_000)));
        assertEquals(90, retention.keepFromIndex(List.of(100L), 0, after(200, 5_999_999)));
        assertEquals(NONE, retention.keepFromIndex(List.of(100L), 0, after(201, 6_000_000)));
    }

    @Test
    void missedRevisionsExceedTheHeapWithoutCompaction_logIsKeptOnlyForALaterPeer() {
        retention.keepFromIndex(List.of(100L), 0, after(100, 0));
        assertEquals(90, retention.keepFromIndex(List.of(100L, 900L), 0, after(900, 0)));
        assertEquals(890, retention.keepFromIndex(List.of(100L, 900L), 0, after(1100, 0)));
    }

    @Test
    void walCannotKeepAllThatAPeerLacks_keepsNothingForIt() {
        assertEquals(96, retention.keepFromIndex(List.of(100L), 95, after(0, 0)));
        assertEquals(NONE, retention.keepFromIndex(List.of(100L), 100, after(0, 0)));
    }
}
