package io.actd.persistence.mvcc;

import java.util.OptionalInt;

/**
 * Computes HashKV (spec FM-75) in steps, concurrently with reads and writes. Blocking I/O; not thread-safe.
 */
public final class IncrementalHash {
    private final MvccStore store;
    private final long compactedRevision;
    private final KvHash hash;
    private final HistoryCursor cursor;

    IncrementalHash(MvccStore store, long revision, long compactedRevision) {
        this.store = store;
        this.compactedRevision = compactedRevision;
        this.hash = new KvHash(store.index, revision, compactedRevision);
        this.cursor = HistoryCursor.upTo(revision);
    }

    /** Hashes up to about {@code bytes} of records. Returns false if there is nothing more to read. */
    public boolean step(long bytes) {
        if (isInvalidated()) return false;
        cursor.step(store.backend::scan, Integer.MAX_VALUE, bytes, (recordKey, record) -> {
            hash.addIfRetained(recordKey, record);
            return true;
        });
        return !cursor.isFinished();
    }

    /** Returns the hash, or empty if it is not finished or a compaction has invalidated it. */
    public OptionalInt value() {
        return cursor.isFinished() && !isInvalidated() ? OptionalInt.of(hash.value()) : OptionalInt.empty();
    }

    private boolean isInvalidated() {
        return store.compactedRevision() != compactedRevision;
    }
}
