package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.MvccStore.CompactionRun;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import org.jspecify.annotations.Nullable;

/**
 * Scans the records up to the compacted revision, and deletes the unreachable ones from the index and the backend. It
 * also hashes the records as they were before the compaction (spec FM-67, FM-76).
 *
 * <p>The index determines which records are retained, and deleting one does not affect the others. An interrupted
 * compaction can therefore simply restart from the beginning.
 */
final class PhysicalCompaction implements CompactionRun {
    /** Flushes wait while a step runs, so a step over large values ends early. */
    private static final long MAX_STEP_BYTES = 16 << 20;

    /** The parts of a store that its compactions work on. */
    record Context(
            KeyIndex index,
            BufferedBackend backend,
            CompactionQueue compactions,
            OpenReads openReads,
            RecordStats recordStats,
            Failpoints failpoints) {}

    private final Context context;
    private final long revision;
    private final long previousCompact;
    private final boolean resumed;
    private final long acceptedNanos;
    private byte[] position = RevisionKeys.start(0);
    private @Nullable KvHash hash;
    private boolean finished;
    private long removedRecords;
    private long indexNanos;

    /**
     * Creates a compaction.
     *
     * @param resumed true if records may already be missing, in which case the hash would be wrong and is discarded
     */
    PhysicalCompaction(Context context, long revision, long previousCompact, boolean resumed) {
        this.context = context;
        this.revision = revision;
        this.previousCompact = previousCompact;
        this.resumed = resumed;
        this.acceptedNanos = context.openReads.nanoTime();
    }

    @Override
    public long revision() {
        return revision;
    }

    @Override
    public long removedRecords() {
        return removedRecords;
    }

    @Override
    public long indexNanos() {
        return indexNanos;
    }

    @Override
    public boolean step(int maxRecords) {
        if (finished) return false;
        // Reads that start from now on cannot be below this revision.
        if (hash == null && !context.openReads.tryStartCompaction(revision, acceptedNanos)) return true;
        if (hash == null) hash = new KvHash(previousCompact, !context.index.anyLiveAt(revision));
        var removed = new WriteBatch();
        long removedBytes = 0;
        long readBytes = 0;
        boolean atEnd = true;
        try (var view = context.backend.flushedView();
                var records = view.scan(Bucket.KEY, position, RevisionKeys.start(revision + 1))) {
            for (int seen = 0; records.next(); seen++) {
                if (seen == maxRecords || readBytes >= MAX_STEP_BYTES) {
                    position = records.key();
                    atEnd = false;
                    break;
                }
                var record = records.value();
                readBytes += record.length;
                if (isRetained(records.key(), record, hash)) continue;
                removed.delete(Bucket.KEY, records.key());
                removedBytes += records.key().length + record.length;
            }
        }
        if (!removed.isEmpty()) {
            context.backend.writeThrough(removed);
            context.recordStats.remove(removed.mutations().size(), removedBytes);
            removedRecords += removed.mutations().size();
            context.failpoints.hit("compaction-after-batch");
        }
        if (atEnd) finish(hash.value());
        return !atEnd;
    }

    private boolean isRetained(byte[] recordKey, byte[] record, KvHash hash) {
        long main = RevisionKeys.main(recordKey);
        var key = KeyValueDecoder.key(record);
        var history = context.index.get(key);
        boolean newest = history != null && history.isNewestAt(revision, main, RevisionKeys.sub(recordKey));
        boolean tombstone = RevisionKeys.isTombstone(recordKey);
        hash.add(recordKey, record, newest && !tombstone);
        if (newest && !tombstone) return true;
        long startNanos = context.openReads.nanoTime();
        context.index.compact(key, revision);
        indexNanos += context.openReads.nanoTime() - startNanos;
        // A watch that starts at the compacted revision must see its deletions.
        return tombstone && main == revision && (history == null || !history.isLiveAt(revision));
    }

    private void finish(int hashValue) {
        context.failpoints.hit("compaction-before-finish");
        var marker = new WriteBatch();
        marker.put(Bucket.META, CompactionQueue.FINISHED, RevisionKeys.start(revision));
        context.backend.writeThrough(marker);
        finished = true;
        context.compactions.onFinished(
                this, resumed ? null : new HashResult(null, hashValue, previousCompact, revision, revision));
    }
}
