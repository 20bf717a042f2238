package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import java.util.OptionalInt;
import java.util.function.LongSupplier;

/**
 * The hash of HashKV (spec FM-75), taken in steps of any size. Others read and write in between. Blocking I/O, one thread at
 * a time.
 */
public final class IncrementalHash {
    private final BufferedBackend backend;
    private final long compactedRevision;
    private final LongSupplier currentCompactedRevision;
    private final HistoryHash hash;
    private final byte[] end;
    private byte[] position = RevisionKeys.start(0);
    private boolean finished;

    /** @param currentCompactedRevision a compaction that is accepted during the run may remove rows that belong to the hash */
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

    /** Reads rows of about so many bytes; false if there is nothing more to read. */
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

    /** The hash once everything is read; empty if a compaction came in between. */
    public OptionalInt value() {
        return finished && !isInvalidated() ? OptionalInt.of(hash.value()) : OptionalInt.empty();
    }

    private boolean isInvalidated() {
        return currentCompactedRevision.getAsLong() != compactedRevision;
    }
}
