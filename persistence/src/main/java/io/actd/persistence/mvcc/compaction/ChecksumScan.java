package io.actd.persistence.mvcc.compaction;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.RecordBlock;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.space.RecordCount;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Computes the hash of the records up to a revision (spec FM-75) from the checksums that the backend keeps, without
 * reading a value. HashKV and compactions use it. A block of records is added in constant time, unless it may have an
 * obsolete record or a tombstone that is due for removal. Its records are then shown to a visitor one by one. Not
 * thread-safe.
 */
final class ChecksumScan {
    /** Flushes or other reads may wait for the thread of a step. */
    static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int KEYS_PER_CLOCK_READ = 64;

    interface Visitor {
        /**
         * Returns whether the record belongs to the hash. The key's array is reused.
         *
         * @param obsolete whether the record is one of the {@link ObsoleteRevisions}
         */
        boolean visit(byte[] recordKey, int valueBytes, boolean obsolete);
    }

    private final Compactor compactor;
    private final ObsoleteRevisions obsolete;
    /** No tombstone below this revision is left. */
    private final long finishedCompaction;

    private final long compactedRevision;
    private final byte[] end;
    private final Checksum hash = new Checksum();
    private byte[] position = {};
    private boolean collected;
    private boolean finished;
    private long seenRecords;
    private long seenBytes;

    /**
     * @param revision the last revision to scan
     * @param obsoleteAt the revision at which a put must be unreachable to count as obsolete
     * @param compactedRevision later records are neither obsolete nor due for removal
     */
    ChecksumScan(Compactor compactor, long revision, long obsoleteAt, long compactedRevision) {
        this.compactor = compactor;
        this.finishedCompaction = compactor.finishedRevision;
        this.obsolete = new ObsoleteRevisions(compactor.index, obsoleteAt, compactedRevision);
        this.compactedRevision = compactedRevision;
        this.end = RevisionKeys.start(Math.max(0, revision + 1));
        hash.append(Bucket.KEY.etcdName());
    }

    /** Continues for up to about 50 ms, or until {@code isFull} holds. Returns false once the scan is finished. */
    boolean step(Visitor visitor, BooleanSupplier isFull) {
        var clock = compactor.environment.clock();
        for (long start = clock.nanoTime(); !finished && clock.nanoTime() - start < STEP_NANOS; ) {
            if (!collected) {
                for (int i = 0; i < KEYS_PER_CLOCK_READ && !collected; i++) collected = !obsolete.collectNext();
                continue;
            }
            var block = compactor.backend.describe(position, end);
            if (block == null) finished = true;
            else if (!add(block, visitor, isFull)) break;
        }
        return !finished;
    }

    private boolean add(RecordBlock block, Visitor visitor, BooleanSupplier isFull) {
        boolean mayHaveTombstones = RevisionKeys.main(block.lastKey()) >= finishedCompaction
                && RevisionKeys.main(block.firstKey()) <= compactedRevision;
        // The index does not know where the placeholder of an earlier restore is.
        boolean mayHavePlaceholder = finishedCompaction < compactor.placeholderRevision;
        if (mayHaveTombstones || mayHavePlaceholder || obsolete.revisions.hasAnyUpTo(block.lastKey())) {
            for (var records = block.cursor(); records.next(); ) {
                var key = records.key();
                if (isFull.getAsBoolean()) {
                    position = key;
                    return false;
                }
                if (visitor.visit(key, records.valueBytes(), obsolete.revisions.removeUpTo(key))) {
                    records.appendTo(hash);
                }
                seenRecords++;
                seenBytes += (long) key.length + records.valueBytes();
            }
        } else {
            seenRecords += block.size();
            seenBytes += block.appendTo(hash);
        }
        position = RecordCodec.successor(block.lastKey());
        return true;
    }

    boolean isFinished() {
        return finished;
    }

    int hash() {
        return hash.value();
    }

    /** Returns the number and the size of the records that the scan has passed. */
    RecordCount seen() {
        return new RecordCount(seenRecords, seenBytes);
    }
}
