package io.actd.persistence.wal;

import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records that are written and synced at once: the event of the {@code WalWriter}.
 *
 * <p>A mark ahead of the log (§7, a store received from the leader) comes without entries, and with a hard state that commits it.
 * The mark is written first, and counts once both are written. If the log holds another entry at its index, that entry and
 * everything behind it is then void.
 *
 * @param entries in index order; an index already present replaces it and everything behind it (spec FM-22)
 * @param hardState written behind the entries, null if unchanged
 * @param snapshot a snapshot mark, written last; segments wholly before it may go (spec FM-28)
 * @param mustSync false if only the commit index moved: then no sync is owed (spec FM-23)
 * @param keepFromIndex entries from there on may still be read back, although the mark covers them
 */
public record WalBatch(
        List<Entry> entries,
        @Nullable HardState hardState,
        @Nullable SnapshotMetadata snapshot,
        boolean mustSync,
        long keepFromIndex) {
    /** A batch whose mark lets go of all entries that it covers. */
    public WalBatch(
            List<Entry> entries, @Nullable HardState hardState, @Nullable SnapshotMetadata snapshot, boolean mustSync) {
        this(entries, hardState, snapshot, mustSync, Long.MAX_VALUE);
    }
}
