package io.actd.persistence.mvcc.revision;

import static io.actd.persistence.backend.Varints.putVarint;
import static io.actd.persistence.backend.Varints.readVarint;

import io.actd.persistence.backend.Varints;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Revisions that are added in any order, and removed in the order of their records. They are sorted in packed runs of
 * about three bytes each. Not thread-safe.
 */
public final class RevisionQueue {
    private static final int RUN_LENGTH = 16 << 10;

    private final List<Run> unsorted = new ArrayList<>();
    private final PriorityQueue<Run> runs = new PriorityQueue<>();

    /** Adds a revision. The other methods see it after the next {@link #pack}. */
    public void add(long main, int sub) {
        unsorted.add(new Run(main, sub));
        if (unsorted.size() == RUN_LENGTH) pack();
    }

    /** Sorts the revisions that were added since the last call. */
    public void pack() {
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
    public boolean hasAnyUpTo(byte[] recordKey) {
        var first = runs.peek();
        return first != null && first.compareTo(RevisionKeys.main(recordKey), RevisionKeys.sub(recordKey)) <= 0;
    }

    /** Removes all revisions up to and including that of a record, and returns whether it was one of them. */
    public boolean removeUpTo(byte[] recordKey) {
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
