package io.actd.persistence.mvcc;

import io.actd.persistence.mvcc.KeyNode.Branch;
import io.actd.persistence.mvcc.KeyNode.Leaf;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The keys from one on and below another. A live view: it keeps no old version of the index in memory, so later changes may show,
 * and so may a compaction.
 */
final class KeySlice {
    private final KeyIndex index;
    private final byte[] from;
    private final byte @Nullable [] to;

    /** @param to null: to the last key */
    KeySlice(KeyIndex index, byte[] from, byte @Nullable [] to) {
        this.index = index;
        this.from = from;
        // An inverted range is empty (spec K-3).
        this.to = to != null && Arrays.compareUnsigned(from, to) > 0 ? from : to;
    }

    /**
     * How many keys had a pair at that revision, which must not be compacted. Visits only the parts of the tree where keys came
     * or went since then.
     */
    long count(long revision) {
        return count(ReadRevision.of(revision));
    }

    long count(ReadRevision revision) {
        return count(index.root(), from, to, revision);
    }

    private static long count(KeyNode node, byte @Nullable [] from, byte @Nullable [] to, ReadRevision revision) {
        if (from == null && to == null && node.livenessRevision <= revision.complete()) return node.live;
        long count = 0;
        switch (node) {
            case Leaf leaf -> {
                int end = to == null ? leaf.size() : leaf.lowerBound(to);
                for (int i = from == null ? 0 : leaf.lowerBound(from); i < end; i++) {
                    if (revision.liveIn(leaf.history(i)) >= 0) count++;
                }
            }
            case Branch branch -> {
                int first = from == null ? 0 : branch.childOf(from);
                int last = to == null ? branch.children.length - 1 : branch.childOf(to);
                for (int i = first; i <= last; i++) {
                    count += count(branch.children[i], i == first ? from : null, i == last ? to : null, revision);
                }
            }
        }
        return count;
    }

    /** The key whose pair was created last, of those created before that revision; null if there is none. */
    byte @Nullable [] lastCreatedKey(long before) {
        var search = new Search(before, false);
        search.visit(index.root(), from, to);
        return search.bestKey;
    }

    /** The key whose pair was created first; null if there is none. */
    byte @Nullable [] firstCreatedKey() {
        var search = new Search(Long.MAX_VALUE, true);
        search.visit(index.root(), from, to);
        return search.bestKey;
    }

    /** Leaves out all nodes that can have nothing better than what was found. */
    private static final class Search {
        private final long before;
        private final boolean first;
        private long revision;
        private byte @Nullable [] bestKey;

        Search(long before, boolean first) {
            this.before = before;
            this.first = first;
            this.revision = first ? before : 0;
        }

        void visit(KeyNode node, byte @Nullable [] from, byte @Nullable [] to) {
            if (first
                    ? node.minCreateRevision >= revision
                    : node.maxCreateRevision <= revision || node.minCreateRevision >= before) {
                return;
            }
            switch (node) {
                case Leaf leaf -> {
                    int end = to == null ? leaf.size() : leaf.lowerBound(to);
                    for (int i = from == null ? 0 : leaf.lowerBound(from); i < end; i++) {
                        long created = leaf.history(i).createRevision();
                        if (created == 0 || (first ? created >= revision : created <= revision || created >= before)) {
                            continue;
                        }
                        revision = created;
                        bestKey = leaf.key(i);
                    }
                }
                case Branch branch -> {
                    int begin = from == null ? 0 : branch.childOf(from);
                    int end = to == null ? branch.children.length - 1 : branch.childOf(to);
                    var order = IntStream.rangeClosed(begin, end).boxed();
                    // The youngest first: else each child would improve on the one before, if keys were created in
                    // their order.
                    if (!first)
                        order = order.sorted(Comparator.comparingLong(i -> -branch.children[i].maxCreateRevision));
                    for (int i : order.toList()) {
                        visit(branch.children[i], i == begin ? from : null, i == end ? to : null);
                    }
                }
            }
        }
    }

    Cursor ascending() {
        return new Cursor(false);
    }

    Cursor descending() {
        return new Cursor(true);
    }

    /** Goes from key to key; stands before the first until it is moved. Holds one leaf, and finds the next in the present tree. */
    final class Cursor {
        private final boolean descending;
        private Leaf leaf = Leaf.EMPTY;
        private int at;
        /** Keys of the slice in this leaf that follow the current one. */
        private int left;
        /** The keys that are not visited yet, apart from those of this leaf. */
        private byte[] restFrom = from;

        private byte @Nullable [] restTo = to;

        private Cursor(boolean descending) {
            this.descending = descending;
        }

        /** False at the end. */
        boolean next() {
            if (left == 0) return enter(index.root());
            left--;
            at += descending ? -1 : 1;
            return true;
        }

        /** Moves to the next key below this node; false if there is none. */
        private boolean enter(KeyNode node) {
            if (node instanceof Branch branch) {
                int first = branch.childOf(restFrom);
                int last = restTo == null ? branch.children.length - 1 : branch.childOf(restTo);
                for (int i = 0; i <= last - first; i++) {
                    if (enter(branch.children[descending ? last - i : first + i])) return true;
                }
                return false;
            }
            int first = node.lowerBound(restFrom);
            int end = restTo == null ? node.size() : node.lowerBound(restTo);
            if (first >= end) return false;
            leaf = (Leaf) node;
            at = descending ? end - 1 : first;
            left = end - first - 1;
            var last = leaf.key(descending ? first : end - 1);
            if (descending) restTo = last;
            else restFrom = Arrays.copyOf(last, last.length + 1);
            return true;
        }

        byte[] key() {
            return leaf.key(at);
        }

        KeyHistory history() {
            return leaf.history(at);
        }
    }
}
