package io.actd.persistence.mvcc.index;

import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.index.KeyNode.Branch;
import io.actd.persistence.mvcc.index.KeyNode.Leaf;
import io.actd.protocol.ExtensionApi;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A live view of the index keys in [from, to). It retains no old version of the index, so later changes and compactions
 * may be visible.
 */
@ExtensionApi
public final class KeySlice {
    private final KeyIndex index;
    private final byte[] from;
    private final byte @Nullable [] to;

    /** Creates the view; a null {@code to} means no upper bound. */
    KeySlice(KeyIndex index, byte[] from, byte @Nullable [] to) {
        this.index = index;
        this.from = from;
        // An inverted range is empty (spec K-3).
        this.to = to != null && Arrays.compareUnsigned(from, to) > 0 ? from : to;
    }

    /** Returns whether a key lies within the bounds of this slice, whether or not the index has it. */
    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }

    /** Returns the part of this slice from one of its keys on. */
    public KeySlice from(byte[] key) {
        return new KeySlice(index, key, to);
    }

    /**
     * Counts the keys that existed at a revision, which must not be compacted. Visits only subtrees in which keys were
     * created or deleted since then. Each page of a list counts at the same revision, and visits only those that have
     * changed since the previous page.
     */
    public long count(long revision) {
        return count(ReadRevision.of(revision));
    }

    /** Counts the keys that existed at a point, which may lie inside a transaction. */
    public long count(ReadRevision revision) {
        return count(index.root(), from, to, revision);
    }

    private static long count(KeyNode node, byte @Nullable [] from, byte @Nullable [] to, ReadRevision revision) {
        boolean whole = from == null && to == null;
        if (whole && node.livenessRevision <= revision.complete()) return node.live;
        long count = 0;
        switch (node) {
            case Leaf leaf -> {
                int end = to == null ? leaf.size() : leaf.lowerBound(to);
                for (int i = from == null ? 0 : leaf.lowerBound(from); i < end; i++) {
                    if (revision.liveIn(leaf.history(i)) >= 0) count++;
                }
            }
            case Branch branch -> {
                var known = branch.lastCount;
                if (whole && known != null && known.revision().equals(revision)) return known.keys();
                int first = from == null ? 0 : branch.childOf(from);
                int last = to == null ? branch.children.length - 1 : branch.childOf(to);
                for (int i = first; i <= last; i++) {
                    count += count(branch.children[i], i == first ? from : null, i == last ? to : null, revision);
                }
                if (whole) branch.lastCount = new Branch.Count(revision, count);
            }
        }
        return count;
    }

    /** Returns the smallest live key, or null if there is none. Skips subtrees that have only deleted keys. */
    public byte @Nullable [] firstLiveKey() {
        for (var keys = ascendingLive(); keys.next(); ) {
            if (keys.history().isLive()) return keys.key();
        }
        return null;
    }

    /** Returns the live key with the greatest create revision below {@code before}, or null if there is none. */
    byte @Nullable [] lastCreatedKey(long before) {
        var search = new Search(before, false);
        search.visit(index.root(), from, to);
        return search.bestKey;
    }

    /** Returns the live key with the smallest create revision, or null if there is none. */
    byte @Nullable [] firstCreatedKey() {
        var search = new Search(Long.MAX_VALUE, true);
        search.visit(index.root(), from, to);
        return search.bestKey;
    }

    /** A branch-and-bound search that skips every subtree that cannot improve on the best key so far. */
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
                        long created = leaf.history(i).createRevision;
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
                    // Newest first. Otherwise, if keys were created in ascending order, every child would improve on
                    // the previous one.
                    if (!first) {
                        order = order.sorted(Comparator.comparingLong(i -> -branch.children[i].maxCreateRevision));
                    }
                    for (int i : order.toList()) {
                        visit(branch.children[i], i == begin ? from : null, i == end ? to : null);
                    }
                }
            }
        }
    }

    /** Returns a cursor from the first key on. It also visits the keys that are deleted but not compacted yet. */
    public Cursor ascending() {
        return ascending(node -> true);
    }

    /**
     * Like {@link #ascending()}, but may skip the keys that have only one change, or none after a revision. Its cost
     * depends on the number of the other keys, and not on the size of the slice.
     */
    public Cursor ascendingWithHistoryAfter(long revision) {
        return ascending(node -> node.compactableAt != Long.MAX_VALUE && node.lastChange > revision);
    }

    /** Like {@link #ascending()}, but may skip the keys that are deleted. */
    public Cursor ascendingLive() {
        return ascending(node -> node.live > 0);
    }

    /** Like {@link #ascending()}, but may skip the keys that have no change after a revision. */
    public Cursor ascendingChangedAfter(long revision) {
        return ascending(node -> node.lastChange > revision);
    }

    /** Like {@link #ascending()}, but may skip the keys from which a compaction at this revision removes nothing. */
    public Cursor ascendingCompactableAt(long revision) {
        return ascending(node -> node.compactableAt <= revision);
    }

    /** Like {@link #ascending()}, but skips the subtrees that the filter rejects. */
    Cursor ascending(Predicate<KeyNode> filter) {
        return new Cursor(false, filter);
    }

    /** Like {@link #ascending}, from the last key on. */
    public Cursor descending() {
        return new Cursor(true, node -> true);
    }

    /**
     * Iterates over the keys, starting before the first. It holds one leaf, and looks up the next one in the current
     * tree.
     */
    public final class Cursor {
        private final boolean descending;
        private final Predicate<KeyNode> filter;
        private Leaf leaf = Leaf.EMPTY;
        private int at;
        /** The number of keys of the slice that follow the current one in this leaf. */
        private int left;
        /** The bounds of the unvisited keys outside this leaf. */
        private byte[] restFrom = from;

        private byte @Nullable [] restTo = to;

        private Cursor(boolean descending, Predicate<KeyNode> filter) {
            this.filter = filter;
            this.descending = descending;
        }

        /** Advances to the next key; returns false if there is none. */
        public boolean next() {
            if (left == 0) return enter(index.root());
            left--;
            at += descending ? -1 : 1;
            return true;
        }

        /** Moves to the next key in this subtree; returns false if there is none. */
        private boolean enter(KeyNode node) {
            if (!filter.test(node)) return false;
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
            else restFrom = RecordCodec.successor(last);
            return true;
        }

        /** Returns the current key. The caller must not change the array. */
        public byte[] key() {
            return leaf.key(at);
        }

        /** Returns the changes of the current key. */
        public KeyHistory history() {
            return leaf.history(at);
        }
    }
}
