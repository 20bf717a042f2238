package io.actd.persistence.mvcc.read;

import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.space.StoreSpace;
import java.util.function.LongSupplier;

/** Opens the read transactions of a store, and holds what they share. Thread-safe. */
public final class StoreReader {
    final KeyIndex index;
    final KeyValueReader records;
    final OpenReads openReads;
    final StoreSpace space;
    final LongSupplier compactedRevision;

    /**
     * Creates the reader of a store.
     *
     * @param compacted returns the compacted revision, which must advance before a compaction deletes anything
     */
    public StoreReader(
            KeyIndex index, KeyValueReader records, OpenReads openReads, StoreSpace space, LongSupplier compacted) {
        this.index = index;
        this.records = records;
        this.openReads = openReads;
        this.space = space;
        this.compactedRevision = compacted;
    }

    /**
     * Opens a transaction for long-running reads at this revision or later ones. While it is open and in use,
     * compactions retain these revisions for up to a minute. It must be closed.
     *
     * @throws ReadCompactedException if the revision is compacted
     */
    public ReadTxn read(long oldestRevision) {
        var txn = optimisticRead(oldestRevision);
        txn.pin();
        return txn.validated(txn);
    }

    /**
     * Returns a transaction for short reads, which takes no lock and need not be closed. No compaction waits for it.
     */
    public ReadTxn optimisticRead(long oldestRevision) {
        return new ReadTxn(this, oldestRevision, false);
    }

    /** Like {@link #optimisticRead}, but a read of key-values throws {@link CacheMissException} instead of blocking. */
    public ReadTxn cachedRead(long oldestRevision) {
        return new ReadTxn(this, oldestRevision, true);
    }

    /**
     * Returns an optimistic reader for the events from a revision on. Does no I/O.
     *
     * @param prevKv whether the reader provides previous key-values, unless they are compacted already (spec W-12)
     */
    public HistoryReader history(long fromRevision, boolean prevKv) {
        return new HistoryReader(this, fromRevision, prevKv);
    }

    /**
     * Estimates a read from the index alone, and stops after the key at which the cost exceeds {@code maxBytes}.
     *
     * @param limit the number of key-values to read, 0 or less for all
     * @param keysOnly whether the read is a {@link PagedRange#nextKeys}, whose cost does not depend on the values
     */
    public ReadCost readCost(KeyRange range, ReadRevision at, long limit, long maxBytes, boolean keysOnly) {
        long found = 0;
        long bytes = 0;
        long largest = 0;
        for (var keys = index.slice(range).ascending();
                (limit <= 0 || found < limit) && bytes <= maxBytes && keys.next(); ) {
            var history = keys.history();
            int live = at.liveIn(history);
            if (live >= 0) found++;
            long recordBytes = live < 0 ? 0 : history.recordBytes(live);
            if (keysOnly && live >= 0 && IndexedKey.isInIndex(history, live)) {
                recordBytes = Math.min(recordBytes, (long) keys.key().length + IndexedKey.MAX_OVERHEAD_BYTES);
            }
            bytes += Math.max(RangeSelection.MIN_KEY_BYTES, recordBytes);
            largest = Math.max(largest, recordBytes);
        }
        return new ReadCost(found, bytes, largest);
    }

    /** Returns the memory outside the heap that cached key-values use, in bytes. */
    public long cacheBytes() {
        return records.cache().allocatedBytes();
    }
}
