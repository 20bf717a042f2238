package io.actd.persistence.mvcc;

import io.actd.persistence.mvcc.OpenReads.OpenRead;

/**
 * A transaction for long-running reads. While it is open and in use, compactions retain the revisions that it needs for
 * up to a minute. After that its reads throw {@link ReadCompactedException}.
 *
 * <p>Not thread-safe, except for {@link #close}.
 */
public final class ReadTxn implements AutoCloseable {
    private final KeyIndex index;
    private final KeyValueReader keyValueReader;
    private final OpenReads reads;
    private final OpenRead read;
    private final long oldestRevision;

    ReadTxn(KeyIndex index, KeyValueReader keyValueReader, OpenReads reads, long oldestRevision) {
        this.index = index;
        this.keyValueReader = keyValueReader;
        this.reads = reads;
        this.read = reads.register(oldestRevision);
        this.oldestRevision = oldestRevision;
    }

    /**
     * Returns the key-values of a range. Reads nothing yet.
     *
     * @param revision not older than the revision for which this transaction was opened
     * @param descending from the last key to the first
     */
    public PagedRange range(KeyRange range, ReadRevision revision, boolean descending) {
        return new PagedRange(this, range, revision, descending);
    }

    KeyIndex index() {
        return index;
    }

    KeyValueReader keyValueReader() {
        return keyValueReader;
    }

    /** Called after each read: throws {@link ReadCompactedException} if a compaction may have removed a part of its result. */
    void validate() {
        reads.touch(read);
        if (read.isInvalidated()) throw new ReadCompactedException(oldestRevision);
    }

    @Override
    public void close() {
        reads.unregister(read);
    }
}
