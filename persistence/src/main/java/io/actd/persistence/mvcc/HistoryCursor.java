package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;

/**
 * Scans the records between two points of the history, oldest first, in bounded steps. Watches
 * read the history this way. It holds no resources between steps. Not thread-safe.
 */
final class HistoryCursor {
    /** Other reads, or flushes, may wait for the thread of a step, so one over large values ends early. */
    private static final long MAX_STEP_BYTES = 16 << 20;

    interface Visitor {
        /** Returns false to end the step, and leave this record to the next one. */
        boolean visit(byte[] recordKey, byte[] record);
    }

    private final MvccStore store;
    private final ReadRevision end;
    private ReadRevision position;

    HistoryCursor(MvccStore store, ReadRevision from, ReadRevision to) {
        this.store = store;
        this.position = from;
        this.end = to;
    }

    /** Returns the point up to which all records are visited. */
    ReadRevision position() {
        return position;
    }

    /** Returns whether all records are visited. */
    boolean isFinished() {
        return !position.isBefore(end);
    }

    /** Visits at most {@code maxRecords} records, up to the one that reaches {@code maxBytes}. Blocking I/O. */
    void step(int maxRecords, long maxBytes, Visitor visitor) {
        if (isFinished()) return;
        long leftBytes = Math.min(maxBytes, MAX_STEP_BYTES);
        try (var records = store.backend.scan(Bucket.KEY, position.recordKey(), end.recordKey())) {
            for (int seen = 0; records.next(); seen++) {
                var key = records.key();
                var record = seen < maxRecords && leftBytes > 0 ? records.value() : null;
                if (record == null || !visitor.visit(key, record)) {
                    position = new ReadRevision(RevisionKeys.main(key), RevisionKeys.sub(key));
                    return;
                }
                leftBytes -= (long) key.length + record.length;
            }
        }
        position = end;
    }
}
