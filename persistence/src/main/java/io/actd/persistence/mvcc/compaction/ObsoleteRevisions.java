package io.actd.persistence.mvcc.compaction;

import static io.actd.persistence.backend.Varints.putVarint;
import static io.actd.persistence.backend.Varints.readVarint;

import io.actd.persistence.backend.Varints;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;

/**
 * The puts that a compaction at some revision makes unreachable, in revision order. They are collected from the
 * subtrees of the index that have any, and sorted in packed runs of about three bytes each. Not thread-safe.
 */
final class ObsoleteRevisions {
    private static final int RUN_LENGTH = 16 << 10;

    private final KeySlice.Cursor keys;
    private final long revision;
    private final long maxMain;
    private final List<Run> unsorted = new ArrayList<>();
    private final PriorityQueue<Run> runs = new PriorityQueue<>();

    /** @param maxMain later changes are left out */
    ObsoleteRevisions(KeyIndex index, long revision, long maxMain) {
        this.keys = index.all().ascendingCompactableAt(revision);
        this.revision = revision;
        this.maxMain = maxMain;
    }

    /** Visits one more key. Returns false once all are visited, after which the other methods may be called. */
    boolean collectNext() {
        if (!keys.next()) {
            packRun();
            return false;
        }
        var history = keys.history();
        for (int at = 0, end = history.firstKept(revision); at < end && history.main(at) <= maxMain; at++) {
            // Tombstones below the revision are recognized by their keys. One at the revision stays for watches that
            // start there,
            // unless the same transaction has put the key again.
            if (history.isTombstone(at) && !(history.main(at) == revision && history.isLiveAt(revision))) continue;
            unsorted.add(new Run(history.main(at), history.sub(at)));
            if (unsorted.size() == RUN_LENGTH) packRun();
        }
        return true;
    }

    private void packRun() {
        if (unsorted.isEmpty()) return;
        unsorted.sort(null);
        var out = ByteBuffer.allocate(2 * Varints.MAX_BYTES * unsorted.size());
        for (int i = 1; i < unsorted.size(); i++) {
            putVarint(out, unsorted.get(i).main - unsorted.get(i - 1).main);
            putVarint(out, unsorted.get(i).sub);
        }
        var first = unsorted.getFirst();
        first.rest = ByteBuffer.wrap(Arrays.copyOf(out.array(), out.position()));
        runs.add(first);
        unsorted.clear();
    }

    /** Returns whether a revision that has not been removed is at or below this record. */
    boolean hasAnyUpTo(byte[] recordKey) {
        var first = runs.peek();
        return first != null && first.compareTo(RevisionKeys.main(recordKey), RevisionKeys.sub(recordKey)) <= 0;
    }

    /** Removes all revisions up to and including that of a record, and returns whether it was one of them. */
    boolean removeUpTo(byte[] recordKey) {
        boolean found = false;
        while (hasAnyUpTo(recordKey)) {
            var first = runs.remove();
            found = first.compareTo(RevisionKeys.main(recordKey), RevisionKeys.sub(recordKey)) == 0;
            if (first.advance()) runs.add(first);
        }
        return found;
    }

    /** A revision, and the packed revisions that follow it. */
    private static final class Run implements Comparable<Run> {
        private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

        long main;
        int sub;
        ByteBuffer rest = NOTHING;

        Run(long main, int sub) {
            this.main = main;
            this.sub = sub;
        }

        boolean advance() {
            if (!rest.hasRemaining()) return false;
            main += readVarint(rest);
            sub = (int) readVarint(rest);
            return true;
        }

        int compareTo(long otherMain, int otherSub) {
            return main != otherMain ? Long.compare(main, otherMain) : Integer.compare(sub, otherSub);
        }

        @Override
        public int compareTo(Run other) {
            return compareTo(other.main, other.sub);
        }
    }
}
