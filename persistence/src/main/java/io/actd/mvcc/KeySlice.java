package io.actd.mvcc;

import io.actd.mvcc.KeyNode.Branch;
import io.actd.mvcc.KeyNode.Leaf;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The keys from one on and below another, as they were when it was made; later changes of their histories may show. */
final class KeySlice {
    private final KeyNode root;
    private final byte[] from;
    private final byte @Nullable [] to;

    /** @param to null: to the last key */
    KeySlice(KeyNode root, byte[] from, byte @Nullable [] to) {
        this.root = root;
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
        return count(root, from, to, revision);
    }

    private static long count(KeyNode node, byte @Nullable [] from, byte @Nullable [] to, ReadRevision revision) {
        if (from == null && to == null && node.changed <= revision.complete()) return node.live;
        long count = 0;
        switch (node) {
            case Leaf leaf -> {
                int end = to == null ? leaf.size() : leaf.from(to);
                for (int i = from == null ? 0 : leaf.from(from); i < end; i++) {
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
    byte @Nullable [] createdLast(long before) {
        var search = new Search(before, false);
        search.look(root, from, to);
        return search.found;
    }

    /** The key whose pair was created first; null if there is none. */
    byte @Nullable [] createdFirst() {
        var search = new Search(Long.MAX_VALUE, true);
        search.look(root, from, to);
        return search.found;
    }

    /** Leaves out all nodes that can have nothing better than what was found. */
    private static final class Search {
        private final long before;
        private final boolean first;
        private long revision;
        private byte @Nullable [] found;

        Search(long before, boolean first) {
            this.before = before;
            this.first = first;
            this.revision = first ? before : 0;
        }

        void look(KeyNode node, byte @Nullable [] from, byte @Nullable [] to) {
            if (first ? node.firstCreated >= revision : node.lastCreated <= revision || node.firstCreated >= before) {
                return;
            }
            switch (node) {
                case Leaf leaf -> {
                    int end = to == null ? leaf.size() : leaf.from(to);
                    for (int i = from == null ? 0 : leaf.from(from); i < end; i++) {
                        long created = leaf.history(i).createRevision();
                        if (created == 0 || (first ? created >= revision : created <= revision || created >= before)) {
                            continue;
                        }
                        revision = created;
                        found = leaf.key(i);
                    }
                }
                case Branch branch -> {
                    int begin = from == null ? 0 : branch.childOf(from);
                    int end = to == null ? branch.children.length - 1 : branch.childOf(to);
                    var order = IntStream.rangeClosed(begin, end).boxed();
                    // The youngest first: else each child would improve on the one before, if keys were created in
                    // their order.
                    if (!first) order = order.sorted(Comparator.comparingLong(i -> -branch.children[i].lastCreated));
                    for (int i : order.toList()) {
                        look(branch.children[i], i == begin ? from : null, i == end ? to : null);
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

    /** Goes from key to key; stands before the first until it is moved. */
    final class Cursor {
        private final boolean descending;
        // The nodes still to be visited, from the root down; the last is a leaf, unless all keys were visited.
        private final KeyNode[] path = new KeyNode[16];
        private final int[] places = new int[16];
        private int depth;
        // Where the slice ends in the leaf, exclusive.
        private int end;

        private Cursor(boolean descending) {
            this.descending = descending;
            enter(root);
        }

        /** False at the end. */
        boolean next() {
            while (depth > 0) {
                int top = depth - 1;
                places[top] += descending ? -1 : 1;
                if (path[top] instanceof Branch branch) {
                    int at = places[top];
                    if (at >= 0 && at < branch.children.length) {
                        enter(branch.children[at]);
                        continue;
                    }
                } else if (places[top] != end) {
                    return true;
                } else if (descending ? end >= 0 : end < path[top].size()) {
                    depth = 0; // the slice ends in this leaf
                    return false;
                }
                depth--;
            }
            return false;
        }

        private void enter(KeyNode node) {
            var begin = descending ? to : from;
            var stop = descending ? from : to;
            path[depth] = node;
            int place = begin == null ? node.size() : node.from(begin);
            if (node instanceof Branch branch) {
                // The child that has the first key, and from there on all.
                place = begin == null ? place - 1 : branch.childOf(begin);
                places[depth] = descending ? place + 1 : place - 1;
            } else {
                places[depth] = descending ? place : place - 1;
                int last = stop == null ? node.size() : node.from(stop);
                end = descending ? last - 1 : last;
            }
            depth++;
        }

        byte[] key() {
            return path[depth - 1].key(places[depth - 1]);
        }

        KeyHistory history() {
            return ((Leaf) path[depth - 1]).history(places[depth - 1]);
        }
    }
}
