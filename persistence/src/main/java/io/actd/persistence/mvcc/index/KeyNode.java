package io.actd.persistence.mvcc.index;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node of the key index, a copy-on-write B+ tree. Each node counts the live keys below it, so counting needs no
 * traversal.
 *
 * <p>A node is immutable, except that the history of a key may be replaced in place. Adding, creating or deleting a key
 * copies the path to the root, so any root that a reader holds is a complete index.
 */
abstract sealed class KeyNode {
    /** The maximum number of keys in a leaf, or children in a branch. A node has one more just before it is split. */
    static final int MAX_FANOUT = 64;

    /** The shallow size of a node. */
    private static final int OBJECT_BYTES = 72;

    /** The estimated heap of this subtree, in bytes. Writer only. */
    long heapBytes;
    // The next four fields do not change once the volatile root of the index has published the node.
    /** The number of live keys in this subtree. */
    int live;
    /** The set of live keys in this subtree has not changed since this revision. */
    long livenessRevision;
    /** The smallest create revision of the live keys, or {@link Long#MAX_VALUE} if there are none. */
    long minCreateRevision = Long.MAX_VALUE;
    /** The greatest create revision of the live keys, or 0 if there are none. */
    long maxCreateRevision;

    // The next two fields change in place, like the histories. A reader sees them as of the published revision, or
    // later.
    /** No key in this subtree has a change after this revision. */
    long lastChange;
    /** A compaction below this revision removes nothing from this subtree. */
    long compactableAt = Long.MAX_VALUE;

    /** Adds a key to the aggregates of a node that is not published yet. */
    final void aggregate(KeyHistory history) {
        include(history.lastChange(), history.compactableAt());
        livenessRevision = Math.max(livenessRevision, history.isLive() ? history.createRevision : history.lastChange());
        if (!history.isLive()) return;
        live++;
        minCreateRevision = Math.min(minCreateRevision, history.createRevision);
        maxCreateRevision = Math.max(maxCreateRevision, history.createRevision);
    }

    /** Adds a subtree to the aggregates of a node that is not published yet. */
    final void aggregate(KeyNode other) {
        include(other.lastChange, other.compactableAt);
        livenessRevision = Math.max(livenessRevision, other.livenessRevision);
        live += other.live;
        minCreateRevision = Math.min(minCreateRevision, other.minCreateRevision);
        maxCreateRevision = Math.max(maxCreateRevision, other.maxCreateRevision);
    }

    /** Widens {@link #lastChange} and {@link #compactableAt} so that they hold for another history or subtree too. */
    final void include(long otherLastChange, long otherCompactableAt) {
        lastChange = Math.max(lastChange, otherLastChange);
        compactableAt = Math.min(compactableAt, otherCompactableAt);
    }

    /** The heap for a reference to an array, and for the array unless it is null. */
    static long heapBytes(byte @Nullable [] key) {
        return Integer.BYTES + (key == null ? 0 : 20L + key.length);
    }

    /** Keys with their histories, in order. */
    static final class Leaf extends KeyNode {
        static final Leaf EMPTY = withAggregates(LeafEntries.EMPTY);

        private final LeafEntries entries;

        private Leaf(LeafEntries entries) {
            this.entries = entries;
            this.heapBytes = OBJECT_BYTES + entries.heapBytes();
        }

        private static Leaf withAggregates(LeafEntries entries) {
            var leaf = new Leaf(entries);
            for (int at = 0; at < entries.size(); at++) leaf.aggregate(entries.history(at));
            return leaf;
        }

        @Override
        int size() {
            return entries.size();
        }

        @Override
        byte[] key(int at) {
            return entries.key(at);
        }

        @Override
        int search(byte[] key) {
            return entries.search(key);
        }

        KeyHistory history(int at) {
            return entries.history(at);
        }

        @Override
        long setHistory(byte[] key, KeyHistory history) {
            include(history.lastChange(), history.compactableAt());
            long grown = entries.setHistory(search(key), history);
            heapBytes += grown;
            return grown;
        }

        @Override
        KeyNode with(byte[] key, KeyHistory history) {
            int at = search(key);
            var newEntries = at >= 0 ? entries.replaced(at, key, history) : entries.inserted(~at, key, history);
            long oldCreateRevision = at >= 0 ? history(at).createRevision : 0;
            boolean wasBound = oldCreateRevision == minCreateRevision
                    || (oldCreateRevision != 0 && oldCreateRevision == maxCreateRevision);
            // Keys of one transaction share their create revision, so the next key often keeps the bound in place.
            if (wasBound && (at + 1 == size() || history(at + 1).createRevision != oldCreateRevision)) {
                return withAggregates(newEntries);
            }
            var leaf = new Leaf(newEntries);
            leaf.aggregate(this);
            leaf.aggregate(history);
            if (oldCreateRevision != 0) leaf.live--;
            return leaf;
        }

        @Override
        @Nullable
        KeyNode withLeafUpdated(byte[] key, KeyHistory.Update update) {
            var keys = new byte[size()][];
            var histories = new KeyHistory[size()];
            int kept = 0;
            for (int at = 0; at < keys.length; at++) {
                keys[kept] = key(at);
                var history = update.apply(keys[kept], history(at));
                if (history != null) histories[kept++] = history;
            }
            return kept == 0 ? null : withAggregates(LeafEntries.of(keys, histories, kept));
        }

        @Override
        Leaf subNode(int from, int to) {
            return withAggregates(entries.pack(from, to));
        }
    }

    /** Nodes of equal height, in order. */
    static final class Branch extends KeyNode {
        /** The number of keys in a subtree that existed at a revision. */
        record Count(ReadRevision revision, long keys) {}

        /** The last count at an older revision. It stays valid, because creating or deleting a key copies this node. */
        volatile @Nullable Count lastCount;

        final KeyNode[] children;
        /** A lower bound for the keys of each child; the first child may also have smaller keys. */
        private final byte[][] keys;

        private Branch(byte[][] keys, KeyNode[] children) {
            this.keys = keys;
            this.children = children;
        }

        private static Branch withAggregates(byte[][] keys, KeyNode[] children) {
            var branch = new Branch(keys, children);
            branch.heapBytes = OBJECT_BYTES;
            for (var child : children) {
                branch.heapBytes += Integer.BYTES + child.heapBytes;
                branch.aggregate(child);
            }
            for (var key : keys) branch.heapBytes += heapBytes(key);
            return branch;
        }

        @Override
        long setHistory(byte[] key, KeyHistory history) {
            long grown = children[childOf(key)].setHistory(key, history);
            heapBytes += grown;
            include(history.lastChange(), history.compactableAt());
            return grown;
        }

        /** Returns the index of the only child that can contain the key. */
        int childOf(byte[] key) {
            int at = search(key);
            return at >= 0 ? at : Math.max(0, ~at - 1);
        }

        @Override
        int size() {
            return keys.length;
        }

        @Override
        byte[] key(int at) {
            return keys[at];
        }

        @Override
        int search(byte[] key) {
            return Arrays.binarySearch(keys, key, Arrays::compareUnsigned);
        }

        @Override
        KeyNode with(byte[] key, KeyHistory history) {
            int at = childOf(key);
            var child = children[at].with(key, history);
            if (child.size() <= MAX_FANOUT) return replaced(at, child);
            // Ascending inserts leave the left node full.
            int splitAt = Arrays.equals(child.key(MAX_FANOUT), key) ? MAX_FANOUT : MAX_FANOUT / 2;
            var newKeys = Arrays.copyOf(keys, keys.length + 1);
            var newChildren = Arrays.copyOf(children, keys.length + 1);
            System.arraycopy(keys, at + 1, newKeys, at + 2, keys.length - at - 1);
            System.arraycopy(children, at + 1, newChildren, at + 2, keys.length - at - 1);
            if (at == 0) newKeys[0] = child.key(0); // smaller keys may have been inserted
            newKeys[at + 1] = child.key(splitAt);
            newChildren[at] = child.subNode(0, splitAt);
            newChildren[at + 1] = child.subNode(splitAt, MAX_FANOUT + 1);
            return withAggregates(newKeys, newChildren);
        }

        private Branch replaced(int at, KeyNode child) {
            var old = children[at];
            var newChildren = children.clone();
            newChildren[at] = child;
            boolean recount = (old.minCreateRevision == minCreateRevision
                            && child.minCreateRevision > minCreateRevision)
                    || (old.maxCreateRevision == maxCreateRevision && child.maxCreateRevision < maxCreateRevision);
            if (recount) return withAggregates(keys, newChildren);
            var branch = new Branch(keys, newChildren);
            branch.aggregate(this);
            branch.aggregate(child);
            branch.live -= old.live;
            branch.heapBytes = heapBytes - old.heapBytes + child.heapBytes;
            return branch;
        }

        @Override
        @Nullable
        KeyNode withLeafUpdated(byte[] key, KeyHistory.Update update) {
            int at = childOf(key);
            var child = children[at].withLeafUpdated(key, update);
            if (child == null) {
                return keys.length == 1 ? null : withAggregates(removeAt(keys, at), removeAt(children, at));
            }
            var newChildren = children.clone();
            newChildren[at] = child;
            return withAggregates(keys, newChildren);
        }

        @Override
        Branch subNode(int from, int to) {
            return withAggregates(Arrays.copyOfRange(keys, from, to), Arrays.copyOfRange(children, from, to));
        }
    }

    /** Turns a node into a valid root: adds a level if it is overfull, and removes levels that have a single child. */
    static KeyNode root(@Nullable KeyNode node) {
        if (node == null) return Leaf.EMPTY;
        if (node.size() > MAX_FANOUT) {
            int half = MAX_FANOUT / 2;
            KeyNode[] halves = {node.subNode(0, half), node.subNode(half, node.size())};
            return Branch.withAggregates(new byte[][] {node.key(0), node.key(half)}, halves);
        }
        return node instanceof Branch branch && branch.children.length == 1 ? root(branch.children[0]) : node;
    }

    /** Builds a tree from sorted, non-empty leaves. */
    static KeyNode build(List<LeafEntries> leaves) {
        var nodes = leaves.stream().map(Leaf::withAggregates).toArray(KeyNode[]::new);
        while (nodes.length > 1) {
            var parents = new KeyNode[Math.ceilDiv(nodes.length, MAX_FANOUT)];
            for (int i = 0; i < parents.length; i++) {
                var children = Arrays.copyOfRange(nodes, i * MAX_FANOUT, Math.min(nodes.length, (i + 1) * MAX_FANOUT));
                parents[i] = Branch.withAggregates(
                        Arrays.stream(children).map(child -> child.key(0)).toArray(byte[][]::new), children);
            }
            nodes = parents;
        }
        return nodes[0];
    }

    private static <T> T[] removeAt(T[] items, int at) {
        var left = Arrays.copyOf(items, items.length - 1);
        System.arraycopy(items, at + 1, left, at, left.length - at);
        return left;
    }

    /** Returns the position of the first key at or above the given one, or the size if there is none. */
    final int lowerBound(byte[] key) {
        int at = search(key);
        return at >= 0 ? at : ~at;
    }

    abstract int size();

    /** Returns the key at a position. Keys are in ascending order. */
    abstract byte[] key(int at);

    /** Returns the position of the key, or the complement of its insertion point. */
    abstract int search(byte[] key);

    /** Returns the only leaf that can contain the key. */
    final Leaf leafOf(byte[] key) {
        var node = this;
        while (node instanceof Branch branch) node = branch.children[branch.childOf(key)];
        return (Leaf) node;
    }

    /** Replaces the history of a key with one of the same create revision. Returns the growth of {@link #heapBytes}. */
    abstract long setHistory(byte[] key, KeyHistory history);

    /** Returns a copy with a new history for a key that was added, created or deleted. */
    abstract KeyNode with(byte[] key, KeyHistory history);

    /**
     * Returns a copy in which every key of one leaf is updated, or null if no key is left. It is the leaf that
     * {@link #leafOf} finds.
     */
    abstract @Nullable KeyNode withLeafUpdated(byte[] key, KeyHistory.Update update);

    abstract KeyNode subNode(int lowerBound, int to);
}
