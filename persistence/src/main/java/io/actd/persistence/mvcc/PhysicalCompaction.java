package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Scans the records up to the compacted revision, and deletes the unreachable ones from the index and the backend. It
 * also hashes the records as they were before the compaction (spec FM-67, FM-76).
 *
 * <p>The index determines which records are retained, and deleting one does not affect the others. An interrupted
 * compaction can therefore simply restart from the beginning.
 * Each step is durable, and the last one records that the compaction is finished (spec C-4, D11).
 */
public final class PhysicalCompaction {
    private final MvccStore store;
    private final long revision;
    private final long previousCompact;
    private final boolean resumed;
    private final long acceptedNanos;
    private final HistoryCursor cursor;
    private @Nullable KvHash hash;
    private boolean finished;
    private long removedRecords;
    private long indexNanos;

    /**
     * Creates a compaction.
     *
     * @param resumed true if records may already be missing, in which case the hash would be wrong and is discarded
     */
    PhysicalCompaction(MvccStore store, long revision, long previousCompact, boolean resumed) {
        this.store = store;
        this.revision = revision;
        this.previousCompact = previousCompact;
        this.resumed = resumed;
        this.cursor = HistoryCursor.upTo(revision);
        this.acceptedNanos = store.environment.clock().nanoTime();
    }

    /** Returns the compacted revision. */
    public long revision() {
        return revision;
    }

    /** Returns the number of records that the steps so far have deleted. */
    public long removedRecords() {
        return removedRecords;
    }

    /** Returns the time that the steps so far have spent removing revisions from the key index, in nanoseconds. */
    public long indexNanos() {
        return indexNanos;
    }

    /** Scans up to {@code maxRecords} records and deletes the compacted ones. Returns false once the compaction is finished. */
    public boolean step(int maxRecords) {
        if (finished) return false;
        // Reads that start from now on cannot be below this revision.
        if (hash == null && !store.openReads.tryStartCompaction(revision, acceptedNanos)) return true;
        if (hash == null) hash = new KvHash(store.index, revision, previousCompact);
        var removed = new WriteBatch();
        var removedBytes = new long[1];
        try (var view = store.backend.flushedView()) {
            cursor.step(view::scan, maxRecords, Long.MAX_VALUE, (recordKey, record) -> {
                if (isRetained(recordKey, record, Objects.requireNonNull(hash))) return true;
                removed.delete(Bucket.KEY, recordKey);
                removedBytes[0] += (long) recordKey.length + record.length;
                return true;
            });
        }
        if (!removed.isEmpty()) {
            store.backend.writeThrough(removed);
            store.removedRecords.addAndGet(removed.mutations().size());
            store.removedBytes.addAndGet(removedBytes[0]);
            removedRecords += removed.mutations().size();
            store.environment.failpoints().hit("compaction-after-batch");
        }
        if (cursor.isFinished()) finish(hash.value());
        return !finished;
    }

    private boolean isRetained(byte[] recordKey, byte[] record, KvHash hash) {
        long main = RevisionKeys.main(recordKey);
        var key = KeyValueDecoder.key(record);
        var history = store.index.get(key);
        boolean newest = history != null && history.isNewestAt(revision, main, RevisionKeys.sub(recordKey));
        boolean tombstone = RevisionKeys.isTombstone(recordKey);
        hash.add(recordKey, record, newest && !tombstone);
        if (newest && !tombstone) return true;
        long startNanos = store.environment.clock().nanoTime();
        store.index.compact(key, revision);
        indexNanos += store.environment.clock().nanoTime() - startNanos;
        // A watch that starts at the compacted revision must see its deletions.
        return tombstone && main == revision && (history == null || !history.isLiveAt(revision));
    }

    private void finish(int hashValue) {
        store.environment.failpoints().hit("compaction-before-finish");
        var marker = new WriteBatch();
        marker.put(Bucket.META, CompactionQueue.FINISHED, RevisionKeys.start(revision));
        store.backend.writeThrough(marker);
        finished = true;
        store.compactions.onFinished(
                this, resumed ? null : new HashResult(null, hashValue, previousCompact, revision, revision));
    }
}
