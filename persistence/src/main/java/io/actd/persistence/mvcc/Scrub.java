package io.actd.persistence.mvcc;

/**
 * One pass that reads every record of a store, so that damage is found while the peers still have a copy. The backend verifies the
 * checksums, and the store {@linkplain MvccStore#setDamageListener reports} a wrong one. Blocking I/O; not thread-safe.
 */
public final class Scrub {
    private final MvccStore store;
    private final HistoryCursor cursor;

    /** Prepares a pass over the records that the store has now. */
    public Scrub(MvccStore store) {
        this.store = store;
        this.cursor = HistoryCursor.upTo(store.revision());
    }

    /**
     * Reads the next records, up to the one that reaches {@code maxBytes}.
     *
     * @throws java.io.UncheckedIOException if one of them is damaged or cannot be read
     */
    public void step(int maxRecords, long maxBytes) {
        cursor.step(store, maxRecords, maxBytes, (recordKey, record) -> true);
    }

    /** Returns whether all records are read. */
    public boolean isFinished() {
        return cursor.isFinished();
    }
}
