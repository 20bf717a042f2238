package io.actd.persistence.mvcc.compaction;

import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.revision.RevisionQueue;

/**
 * The puts that a compaction at some revision makes unreachable, in revision order. They are collected from the
 * subtrees of the index that have any. Not thread-safe.
 */
final class ObsoleteRevisions {
    private final KeySlice.Cursor keys;
    private final long revision;
    private final long maxMain;
    final RevisionQueue revisions = new RevisionQueue();

    /** @param maxMain later changes are left out */
    ObsoleteRevisions(KeyIndex index, long revision, long maxMain) {
        this.keys = index.all().ascendingCompactableAt(revision);
        this.revision = revision;
        this.maxMain = maxMain;
    }

    /** Visits one more key. Returns false once all are visited, after which {@link #revisions} is complete. */
    boolean collectNext() {
        if (!keys.next()) {
            revisions.pack();
            return false;
        }
        var history = keys.history();
        for (int at = 0, end = history.firstKept(revision); at < end && history.main(at) <= maxMain; at++) {
            // Tombstones below the revision are recognized by their keys. One at the revision stays for watches that
            // start there,
            // unless the same transaction has put the key again.
            if (history.isTombstone(at) && !(history.main(at) == revision && history.isLiveAt(revision))) continue;
            revisions.add(history.main(at), history.sub(at));
        }
        return true;
    }
}
