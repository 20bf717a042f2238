package io.actd.persistence.mvcc.checkpoint;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionQueue;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.space.RecordCount;
import java.util.Arrays;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the records that a finished compaction has deleted, and that have come back. LevelDB can lose a deletion
 * under releases up to 0.6.0, and a snapshot carries the record to other members. A backup with such a record would
 * bring a deleted key back.
 *
 * <p>The key index says which records a compaction has kept, so no value is read, and its blob file may be gone. An
 * index from the checkpoint reveals every stray record. One that was rebuilt from the records reveals only those that a
 * later record supersedes: a put whose tombstone is compacted looks like a live key.
 *
 * <p>The search reads the key of each compacted record. It runs only if the last compaction is not the backend's
 * {@linkplain io.actd.persistence.backend.Backend#verifiedCompaction verified} one, which means that another release or
 * another member has run it. Blocking I/O.
 */
public final class StrayRecords {
    private static final Logger LOG = LoggerFactory.getLogger(StrayRecords.class);
    private static final int DELETIONS_PER_WRITE = 10_000;

    private final BufferedBackend backend;
    private final Environment environment;
    private final long finishedCompaction;
    private RecordCount deleted = RecordCount.NONE;

    private StrayRecords(BufferedBackend backend, Environment environment) {
        this.backend = backend;
        this.environment = environment;
        this.finishedCompaction = RevisionRecords.decodeRevision(backend.get(Bucket.META, RevisionRecords.FINISHED));
    }

    /**
     * Deletes the stray records of a store that is read without being loaded. It loads the key index if there may be
     * any.
     *
     * @throws CorruptStoreException if a record that the index needs is damaged
     * @throws IllegalStateException if the index does not fit into the heap
     */
    public static void delete(BufferedBackend backend, Environment environment) {
        if (new StrayRecords(backend, environment).mayExist()) {
            new StoreLoader(backend, environment, 0, List.of()).load((key, lease) -> {});
        }
    }

    /** Deletes the stray records of a store that is being loaded, also from its index, and returns their count. */
    static RecordCount delete(BufferedBackend backend, Environment environment, KeyIndex index) {
        var strays = new StrayRecords(backend, environment);
        try {
            if (strays.mayExist()) strays.deleteAllExcept(strays.keptPuts(index));
        } catch (CorruptStoreException e) {
            // The backend has recorded the damage, and the other records can still be served.
            LOG.warn("cannot search the store for compacted records: {}", e.getMessage());
        }
        if (strays.deleted.records() > 0) {
            LOG.atWarn()
                    .addKeyValue("records", strays.deleted.records())
                    .log("deleted compacted records that had come back; earlier backups may have deleted keys");
        }
        return strays.deleted;
    }

    private boolean mayExist() {
        return finishedCompaction >= 0
                && !Arrays.equals(backend.stored().verifiedCompaction(), RevisionKeys.start(finishedCompaction));
    }

    private RevisionQueue keptPuts(KeyIndex index) {
        while (index.compactNextLeaf(finishedCompaction)) {}
        var kept = new RevisionQueue();
        for (var keys = index.all().ascending(); keys.next(); ) {
            var history = keys.history();
            if (history.main(0) <= finishedCompaction) kept.add(history.main(0), history.sub(0));
        }
        kept.pack();
        return kept;
    }

    /** Deletes in ascending order, so that a tombstone outlives the puts that it hides. */
    private void deleteAllExcept(RevisionQueue kept) {
        var progress =
                environment.startProgress("checking the compacted revisions", Unit.REVISIONS, finishedCompaction);
        var deletions = new WriteBatch();
        var count = RecordCount.NONE;
        long passed = 0;
        try (var records = backend.scan(Bucket.KEY, new byte[0], RevisionKeys.start(finishedCompaction + 1))) {
            while (records.next()) {
                var key = records.key();
                long main = RevisionKeys.main(key);
                progress.add(main - passed);
                passed = main;
                // A compaction keeps the tombstones at its own revision for watches, but the index does not.
                if (RevisionKeys.isTombstone(key) ? main == finishedCompaction : kept.removeUpTo(key)) continue;
                long valueBytes = records.digest() >>> Integer.SIZE;
                if (valueBytes == 0) continue; // a placeholder, which has no key
                deletions.delete(Bucket.KEY, key);
                count = count.plusRecord(key.length + valueBytes);
                if (deletions.mutations().size() < DELETIONS_PER_WRITE) continue;
                write(deletions, count);
                deletions = new WriteBatch();
            }
        }
        if (!deletions.isEmpty()) write(deletions, count);
        backend.stored().setVerifiedCompaction(RevisionKeys.start(finishedCompaction));
    }

    private void write(WriteBatch deletions, RecordCount total) {
        backend.writeThrough(deletions);
        deleted = total;
    }
}
