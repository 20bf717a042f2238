package io.actd.persistence.wal;

import com.google.common.collect.Lists;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;

/**
 * The recovered content of a WAL.
 *
 * @param hardState the last one saved, or {@link HardState#ZERO}
 * @param snapshot the last snapshot record whose index is committed (spec FM-29), or {@link SnapshotMetadata#NONE}; its
 *     membership is empty in WALs of etcd before 3.5
 * @param entries the consecutive entries after the snapshot, without those that were overwritten
 */
public record WalRecovery(WalMetadata metadata, HardState hardState, SnapshotMetadata snapshot, List<Entry> entries) {
    public WalRecovery {
        entries = List.copyOf(entries);
    }

    /** Returns the index of the last entry, or of the snapshot if there is none. */
    public long lastIndex() {
        return snapshot.index() + entries.size();
    }

    /** Returns the term at an index between the snapshot and the last entry, inclusive. */
    public long termAt(long index) {
        return index == snapshot.index()
                ? snapshot.term()
                : entries.get((int) (index - snapshot.index() - 1)).term();
    }

    /**
     * Converts the content to batches for replay: first the snapshot and hard state, then the entries.
     *
     * @return an empty list if nothing was ever appended
     */
    List<WalBatch> asBatches(int maxEntries) {
        var batches = new ArrayList<WalBatch>();
        if (snapshot.index() > 0 || !hardState.equals(HardState.ZERO)) {
            batches.add(new WalBatch(List.of(), hardState, snapshot.index() > 0 ? snapshot : null, true));
        }
        for (var part : Lists.partition(entries, maxEntries)) {
            batches.add(new WalBatch(List.copyOf(part), null, null, true));
        }
        return batches;
    }
}
