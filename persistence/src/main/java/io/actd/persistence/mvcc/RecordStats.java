package io.actd.persistence.mvcc;

/**
 * Counts the records of bucket {@code key} and the bytes of their keys and values. One thread adds, one removes, and
 * any thread may read.
 */
final class RecordStats {
    private volatile long added;
    private volatile long addedBytes;
    private volatile long removed;
    private volatile long removedBytes;

    RecordStats(long records, long bytes) {
        this.added = records;
        this.addedBytes = bytes;
    }

    void add(long records, long bytes) {
        long before = added;
        long bytesBefore = addedBytes;
        added = before + records;
        addedBytes = bytesBefore + bytes;
    }

    void remove(long records, long bytes) {
        long before = removed;
        long bytesBefore = removedBytes;
        removed = before + records;
        removedBytes = bytesBefore + bytes;
    }

    long added() {
        return added;
    }

    long addedBytes() {
        return addedBytes;
    }

    long removed() {
        return removed;
    }

    long removedBytes() {
        return removedBytes;
    }

    /** Returns the current size, which may be slightly stale. */
    long bytes() {
        long gone = removedBytes;
        return addedBytes - gone;
    }
}
