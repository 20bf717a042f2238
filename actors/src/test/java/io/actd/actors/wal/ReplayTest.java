package io.actd.actors.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.wal.WalBatch;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Recovers the Raft core's initial state from the batches in the WAL. */
class ReplayTest {
    private static final Membership THREE = Membership.of(Set.of(1L, 2L, 3L), Set.of());

    private final WalWriter.Replay replay = new WalWriter.Replay();

    private static List<Entry> entries(long term, long from, long to) {
        var entries = new ArrayList<Entry>();
        for (long index = from; index <= to; index++) {
            entries.add(new Entry(term, index, Entry.Type.NORMAL, Payload.EMPTY));
        }
        return entries;
    }

    // spec FM-22
    @Test
    void lowerIndex_replacesTheTail() {
        replay.add(new WalBatch(entries(1, 1, 5), new HardState(1, 1, 2), null, true));
        replay.add(new WalBatch(entries(2, 3, 4), new HardState(2, 2, 2), null, true));
        var expected = entries(1, 1, 2);
        expected.addAll(entries(2, 3, 4));
        assertEquals(new WalWriter.Recovered(new HardState(2, 2, 2), SnapshotMetadata.NONE, expected), replay.finish());
    }

    @Test
    void entriesCoveredBySnapshot_areOmitted() {
        var snapshot = new SnapshotMetadata(3, 1, THREE);
        replay.add(new WalBatch(entries(1, 1, 5), new HardState(1, 1, 4), null, true));
        replay.add(new WalBatch(List.of(), null, snapshot, true));
        assertEquals(new WalWriter.Recovered(new HardState(1, 1, 4), snapshot, entries(1, 4, 5)), replay.finish());
    }
}
