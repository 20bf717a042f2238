package io.actd.persistence.mvcc.compaction;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.space.RecordCount;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the records that a compaction has made unreachable, and hashes the records as they were before (spec FM-67,
 * FM-76). It reads no value, because the index knows which records are unreachable and the backend knows their
 * checksums.
 *
 * <p>It takes these steps in order:
 *
 * <ol>
 *   <li>It brings the {@link IndexCheckpoint} up to the compacted revision, because a start cannot replay records that
 *       are deleted.
 *   <li>It waits for the open reads of older revisions.
 *   <li>It deletes the records in ascending order, so a tombstone outlives the puts that it hides. Each batch is
 *       durable. After a crash, the compaction simply begins again.
 *   <li>It records that it is finished (spec C-4, D11).
 *   <li>It removes the deleted revisions from the index. Until then, a concurrent {@link IncrementalHash} needs them
 *       there.
 * </ol>
 */
public final class PhysicalCompaction {
    private final Compactor compactor;
    private final long revision;
    private final long previousCompact;
    private final boolean keepsHash;
    private final long acceptedNanos;
    /** What the loader has counted up to the revision, if an earlier process began this compaction. */
    private final @Nullable RecordCount loaded;

    private @Nullable ChecksumScan scan;
    private boolean noKeyExists;
    private WriteBatch deletions = new WriteBatch();
    private RecordCount batch = RecordCount.NONE;
    private boolean finished;
    private long removedRecords;
    private long indexNanos;

    /**
     * @param keepsHash false if the records are not those that the previous compaction has left, so that the hash would
     *     be wrong
     */
    PhysicalCompaction(
            Compactor compactor, long revision, long previousCompact, boolean keepsHash, @Nullable RecordCount loaded) {
        this.compactor = compactor;
        this.revision = revision;
        this.previousCompact = previousCompact;
        this.keepsHash = keepsHash;
        this.loaded = loaded;
        this.acceptedNanos = compactor.environment.clock().nanoTime();
    }

    /** Returns the compacted revision. */
    public long revision() {
        return revision;
    }

    /** Returns whether {@link #step} has returned false. */
    public boolean isFinished() {
        return finished;
    }

    /** Returns the number of records that the steps so far have deleted. */
    public long removedRecords() {
        return removedRecords;
    }

    /** Returns the number of records that the steps so far have deleted or kept. */
    public long passedRecords() {
        return scan == null ? 0 : scan.seen().records();
    }

    /** Returns the time that the steps so far have spent removing revisions from the key index, in nanoseconds. */
    public long indexNanos() {
        return indexNanos;
    }

    /**
     * Works for up to about 50 ms, and deletes at most {@code maxRecords} records. Returns false once the compaction is
     * finished.
     *
     * @throws io.actd.persistence.backend.CorruptStoreException if a record that it needs is damaged. The step may be
     *     repeated
     */
    public boolean step(int maxRecords) {
        if (finished) return false;
        if (scan == null) {
            if (compactor.checkpoint.stepUpTo(revision)) return true;
            // Reads that start from now on cannot be below this revision.
            if (!compactor.openReads.tryStartCompaction(revision, acceptedNanos)) return true;
            noKeyExists = compactor.hasNoKeyAt(revision);
            scan = new ChecksumScan(compactor, revision, revision, revision);
        }
        if (!scan.isFinished()) {
            boolean more = scan.step(this::visit, () -> batch.records() >= maxRecords);
            writeDeletions();
            if (more) return true;
            // A checkpoint also counts the records that the earlier process had already deleted.
            if (loaded != null) compactor.space.countRemoved(loaded.minus(scan.seen()));
            markFinished();
        }
        if (compactIndex()) return true;
        finished = true;
        compactor.onFinished(
                this, keepsHash ? new HashResult(null, scan.hash(), previousCompact, revision, revision) : null);
        return false;
    }

    private boolean visit(byte[] recordKey, int valueBytes, boolean obsolete) {
        long main = RevisionKeys.main(recordKey);
        boolean tombstone = RevisionKeys.isTombstone(recordKey);
        // A watch that starts at the compacted revision must see its deletions.
        boolean deleted = obsolete
                || (tombstone && main < revision)
                || compactor.isObsoletePlaceholder(recordKey, valueBytes, revision);
        if (deleted) {
            deletions.delete(Bucket.KEY, recordKey.clone());
            batch = batch.plusRecord((long) recordKey.length + valueBytes);
        }
        return main > previousCompact || (!tombstone && (!deleted || noKeyExists));
    }

    private void writeDeletions() {
        if (deletions.isEmpty()) return;
        compactor.backend.writeThrough(deletions);
        compactor.space.countRemoved(batch);
        removedRecords += batch.records();
        deletions = new WriteBatch();
        batch = RecordCount.NONE;
        compactor.environment.failpoints().hit("compaction-after-batch");
    }

    private void markFinished() {
        compactor.environment.failpoints().hit("compaction-before-finish");
        compactor.backend.stored().setVerifiedCompaction(RevisionKeys.start(revision));
        var marker = new WriteBatch();
        marker.put(Bucket.META, RevisionRecords.FINISHED, RevisionKeys.start(revision));
        compactor.backend.writeThrough(marker);
        compactor.finishedRevision = revision;
        compactor.checkpoint.onCompactionFinished(revision);
    }

    /** Returns false once the index has nothing left to remove. */
    private boolean compactIndex() {
        var clock = compactor.environment.clock();
        long start = clock.nanoTime();
        boolean more = true;
        while (more && clock.nanoTime() - start < ChecksumScan.STEP_NANOS) {
            more = compactor.index.compactNextLeaf(revision);
        }
        indexNanos += clock.nanoTime() - start;
        return more;
    }
}
