package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import java.util.OptionalInt;
import java.util.function.LongSupplier;

/**
 * Computes HashKV (spec FM-75) in steps of any size, concurrently with reads and writes. Blocking I/O; not thread-safe.
 */
public final class IncrementalHash {
    private final BufferedBackend backend;
    private final long compactedRevision;
    private final LongSupplier currentCompactedRevision;
    private final HistoryHash hash;
    private final byte[] end;
    private byte[] position = RevisionKeys.start(0);
    private boolean finished;

    /**
     * Prepares a hash; reads nothing yet.
     *
     * @param currentCompactedRevision detects a compaction during the run, which may delete records that belong to the
     *     hash
     */
    IncrementalHash(
            BufferedBackend backend,
            KeyIndex index,
            long revision,
            long compactedRevision,
            LongSupplier currentCompactedRevision) {
        this.backend = backend;
        this.compactedRevision = compactedRevision;
        this.currentCompactedRevision = currentCompactedRevision;
        this.hash = new HistoryHash(index, revision, compactedRevision);
        this.end = RevisionKeys.start(Math.max(0, revision + 1));
    }

    /** Hashes about {@code bytes} of records. Returns false if there is nothing more to read. */
    public boolean step(long bytes) {
        if (finished || isInvalidated()) return false;
        try (var records = backend.scan(Bucket.KEY, position, end)) {
            for (long seen = 0; records.next(); ) {
                var key = records.key();
                if (seen >= bytes) {
                    position = key;
                    return true;
                }
                var record = records.value();
                hash.add(key, record);
                seen += key.length + record.length;
            }
        }
        finished = true;
        return false;
    }

    /** Returns the hash, or empty if it is not finished or a compaction has invalidated it. */
    public OptionalInt value() {
        return finished && !isInvalidated() ? OptionalInt.of(hash.value()) : OptionalInt.empty();
    }

    private boolean isInvalidated() {
        return currentCompactedRevision.getAsLong() != compactedRevision;
    }
}
