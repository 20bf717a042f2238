package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.MvccStore.CompactionRun;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the rows up to the compacted revision, removes from the index and the engine what readers may no longer ask for, and
 * hashes the rows on the way as they were before (spec FM-67, FM-76).
 *
 * <p>The index says which rows stay, and removing rows does not change that for the others. So an interrupted walk is simply done
 * again from the start.
 */
final class PhysicalCompaction implements CompactionRun {
    /** Flushes wait while a step runs, so a step over large values ends early. */
    private static final long MAX_STEP_BYTES = 16 << 20;

    private final long revision;
    private final long previousCompact;
    private final boolean resumed;
    private final KeyIndex index;
    private final BufferedBackend backend;
    private final CompactionQueue compactions;
    private final OpenReads openReads;
    private final long acceptedNanos;
    private final RecordStats storedRows;
    private final Failpoints failpoints;
    private byte[] position = RevisionKeys.start(0);
    private @Nullable KvHash hash;
    private boolean finished;

    /** @param resumed rows may be missing already, so the hash would be wrong and is not kept */
    PhysicalCompaction(
            long revision,
            long previousCompact,
            boolean resumed,
            KeyIndex index,
            BufferedBackend backend,
            CompactionQueue compactions,
            OpenReads openReads,
            RecordStats storedRows,
            Failpoints failpoints) {
        this.revision = revision;
        this.previousCompact = previousCompact;
        this.resumed = resumed;
        this.index = index;
        this.backend = backend;
        this.compactions = compactions;
        this.openReads = openReads;
        this.acceptedNanos = openReads.nanoTime();
        this.storedRows = storedRows;
        this.failpoints = failpoints;
    }

    @Override
    public long revision() {
        return revision;
    }

    @Override
    public boolean step(int maxRows) {
        if (finished) return false;
        // Reads that begin now can not be below it.
        if (hash == null && !openReads.letPass(revision, acceptedNanos)) return true;
        if (hash == null) hash = new KvHash(previousCompact, !index.anyLiveAt(revision));
        var removed = new WriteBatch();
        long removedBytes = 0;
        long readBytes = 0;
        boolean atEnd = true;
        try (var view = backend.flushed();
                var rows = view.scan(Bucket.KEY, position, RevisionKeys.start(revision + 1))) {
            for (int seen = 0; rows.next(); seen++) {
                if (seen == maxRows || readBytes >= MAX_STEP_BYTES) {
                    position = rows.key();
                    atEnd = false;
                    break;
                }
                var row = rows.value();
                readBytes += row.length;
                if (stays(rows.key(), row, hash)) continue;
                removed.delete(Bucket.KEY, rows.key());
                removedBytes += rows.key().length + row.length;
            }
        }
        if (!removed.isEmpty()) {
            backend.writeThrough(removed);
            storedRows.remove(removed.rows().size(), removedBytes);
            failpoints.hit("compaction-after-batch");
        }
        if (atEnd) finish(hash.value());
        return !atEnd;
    }

    private boolean stays(byte[] rowKey, byte[] row, KvHash hash) {
        long main = RevisionKeys.main(rowKey);
        var key = KeyValueDecoder.key(row);
        var history = index.get(key);
        boolean newest = history != null && history.isNewestAt(revision, main, RevisionKeys.sub(rowKey));
        boolean tombstone = RevisionKeys.isTombstone(rowKey);
        hash.add(rowKey, row, newest && !tombstone);
        if (newest && !tombstone) return true;
        index.compact(key, revision);
        // A watch that starts at the compacted revision must see its deletions.
        return tombstone && main == revision && (history == null || !history.isLiveAt(revision));
    }

    private void finish(int hashValue) {
        failpoints.hit("compaction-before-finish");
        var mark = new WriteBatch();
        mark.put(Bucket.META, CompactionQueue.FINISHED, RevisionKeys.start(revision));
        backend.writeThrough(mark);
        finished = true;
        compactions.finished(
                this, resumed ? null : new HashResult(null, hashValue, previousCompact, revision, revision));
    }
}
