package io.actd.persistence.mvcc.index;

import io.actd.persistence.mvcc.revision.RevisionKeys;

/**
 * The point in the history at which a read takes place. It may lie between two changes of one transaction.
 *
 * @param main the read sees all changes of lower revisions
 * @param subLimit of revision {@code main}, it sees the changes whose sub revision is below this
 */
public record ReadRevision(long main, int subLimit) {
    /** Returns the point after all changes of a revision. */
    public static ReadRevision of(long main) {
        return new ReadRevision(main, Integer.MAX_VALUE);
    }

    /** Returns the point before all changes of a revision. */
    public static ReadRevision before(long main) {
        return new ReadRevision(main, 0);
    }

    /** Returns the point just before the change that a record holds. */
    public static ReadRevision before(byte[] recordKey) {
        return new ReadRevision(RevisionKeys.main(recordKey), RevisionKeys.sub(recordKey));
    }

    /** Orders points by main revision, then by sub revision. */
    public boolean isBefore(ReadRevision other) {
        return main == other.main ? subLimit < other.subLimit : main < other.main;
    }

    /** Returns the smallest key of a record that follows this point. */
    public byte[] recordKey() {
        return RevisionKeys.put(main, subLimit);
    }

    /** Returns the newest revision whose changes the read sees completely. */
    public long complete() {
        return subLimit == Integer.MAX_VALUE ? main : main - 1;
    }

    /**
     * Returns the position in the history of the key-value that the read sees, or -1 if the key does not exist at this
     * point.
     */
    public int liveIn(KeyHistory history) {
        int at = history.find(main);
        while (at >= 0 && history.main(at) == main && history.sub(at) >= subLimit) at--;
        return at < 0 || history.isTombstone(at) ? -1 : at;
    }
}
