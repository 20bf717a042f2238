package io.actd.persistence.mvcc;

/** How many rows bucket {@code key} has, and the bytes of their keys and values. One thread adds, one removes, any may ask. */
final class RecordStats {
    private volatile long added;
    private volatile long addedBytes;
    private volatile long removed;
    private volatile long removedBytes;

    RecordStats(long rows, long bytes) {
        this.added = rows;
        this.addedBytes = bytes;
    }

    void add(long rows, long bytes) {
        long before = added;
        long bytesBefore = addedBytes;
        added = before + rows;
        addedBytes = bytesBefore + bytes;
    }

    void remove(long rows, long bytes) {
        long before = removed;
        long bytesBefore = removedBytes;
        removed = before + rows;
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

    /** Bytes now, or a moment ago. */
    long bytes() {
        long gone = removedBytes;
        return addedBytes - gone;
    }
}
