package io.actd.persistence.wal;

import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records that are written and synced together: the event of the {@code WalWriter}.
 *
 * <p>A snapshot received from the leader (§7) comes without entries, and with a hard state that commits it. Its record
 * is then written first, and takes effect once both are written. If the WAL has a different entry at its index, that
 * entry and all later ones are discarded.
 *
 * @param entries in index order; an existing index replaces that entry and all later ones (spec FM-22)
 * @param hardState written after the entries; null if unchanged
 * @param snapshot a snapshot record, normally written last; segments entirely before it may be deleted (spec FM-28)
 * @param mustSync false if only the commit index advanced, which needs no sync (spec FM-23)
 * @param keepFromIndex entries from this index on may still be read back, although the snapshot covers them
 */
public record WalBatch(
        List<Entry> entries,
        @Nullable HardState hardState,
        @Nullable SnapshotMetadata snapshot,
        boolean mustSync,
        long keepFromIndex) {
    /** Creates a batch whose snapshot releases all entries that it covers. */
    public WalBatch(
            List<Entry> entries, @Nullable HardState hardState, @Nullable SnapshotMetadata snapshot, boolean mustSync) {
        this(entries, hardState, snapshot, mustSync, Long.MAX_VALUE);
    }
}
