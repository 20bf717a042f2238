package io.actd.persistence.mvcc;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of the key index: a B+ tree whose nodes know how many pairs lie below them, so that counting takes no walk.
 *
 * <p>A node never changes, except that the history of a key may grow. A new key, or a key whose pair comes or goes, makes new
 * nodes up to the root. So a reader that has a root has a whole index.
 */
abstract sealed class KeyNode {
    /** Keys of a leaf, children of a branch. One more is there until the node is split. */
    static final int MAX_FANOUT = 64;

    /** The node itself. */
    private static final int OBJECT_BYTES = 56;

    /** An estimate of the heap that this node and those below it take, in bytes. Writer only. */
    long heapBytes;
    /** Keys that have a pair now. */
    final int live;
    /** From this revision on, the same keys have had a pair. */
    final long livenessRevision;
    /** Smallest create revision of these pairs; {@link Long#MAX_VALUE} if there are none. */
    final long minCreateRevision;
    /** Greatest create revision of these pairs; 0 if there are none. */
    final long maxCreateRevision;

    private KeyNode(int live, long livenessRevision, long minCreateRevision, long maxCreateRevision) {
        this.live = live;
        this.livenessRevision = livenessRevision;
        this.minCreateRevision = minCreateRevision;
        this.maxCreateRevision = maxCreateRevision;
    }

    /** The heap for a reference to an array, and for the array unless it is null. */
    static long heapBytes(byte @Nullable [] key) {
        return Integer.BYTES + (key == null ? 0 : 20L + key.length);
    }

    /** Keys with their histories, in order. */
    static final class Leaf extends KeyNode {
        static final Leaf EMPTY = withAggregates(LeafEntries.EMPTY);

        /** Replaced only by the same entries, packed anew. */
        private volatile LeafEntries entries;

        private Leaf(
                LeafEntries entries, int live, long livenessRevision, long minCreateRevision, long maxCreateRevision) {
            super(live, livenessRevision, minCreateRevision, maxCreateRevision);
            this.entries = entries;
            this.heapBytes = OBJECT_BYTES + entries.heapBytes();
        }

        private static Leaf withAggregates(LeafEntries entries) {
            int live = 0;
            long livenessRevision = 0;
            long first = Long.MAX_VALUE;
            long last = 0;
            for (int at = 0; at < entries.size(); at++) {
                var history = entries.history(at);
                livenessRevision = Math.max(livenessRevision, lastLivenessChange(history));
                if (!history.isLive()) continue;
                live++;
                first = Math.min(first, history.createRevision());
                last = Math.max(last, history.createRevision());
            }
            return new Leaf(entries, live, livenessRevision, first, last);
        }

        private static long lastLivenessChange(KeyHistory history) {
            return history.isLive() ? history.createRevision() : history.main(history.size() - 1);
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
            long before = heapBytes;
            var present = entries;
            heapBytes += present.setHistory(search(key), history);
            if (history.isPackable()) {
                entries = present.repackIfWorthwhile();
                heapBytes = OBJECT_BYTES + entries.heapBytes();
            }
            return heapBytes - before;
        }

        @Override
        KeyNode with(byte[] key, KeyHistory history) {
            int at = search(key);
            var newEntries = at >= 0 ? entries.replaced(at, key, history) : entries.inserted(~at, key, history);
            long oldCreateRevision = at >= 0 ? history(at).createRevision() : 0;
            boolean wasBound = oldCreateRevision == minCreateRevision
                    || (oldCreateRevision != 0 && oldCreateRevision == maxCreateRevision);
            // Keys of one transaction share their create revision, so the next key often keeps the bound in place.
            if (wasBound && (at + 1 == size() || history(at + 1).createRevision() != oldCreateRevision))
                return withAggregates(newEntries);
            boolean isLive = history.isLive();
            return new Leaf(
                    newEntries,
                    live + (isLive ? 1 : 0) - (oldCreateRevision != 0 ? 1 : 0),
                    Math.max(livenessRevision, lastLivenessChange(history)),
                    isLive ? Math.min(minCreateRevision, history.createRevision()) : minCreateRevision,
                    Math.max(maxCreateRevision, history.createRevision()));
        }

        @Override
        @Nullable
        KeyNode without(byte[] key) {
            return size() == 1
                    ? null
                    : new Leaf(
                            entries.removed(search(key)), live, livenessRevision, minCreateRevision, maxCreateRevision);
        }

        @Override
        Leaf subNode(int from, int to) {
            return withAggregates(entries.pack(from, to));
        }
    }

    /** Nodes of equal height, in order. */
    static final class Branch extends KeyNode {
        final KeyNode[] children;
        /** A lower bound for the keys of each child; the first child may also have smaller keys. */
        private final byte[][] keys;

        private Branch(
                byte[][] keys,
                KeyNode[] children,
                int live,
                long livenessRevision,
                long minCreateRevision,
                long maxCreateRevision) {
            super(live, livenessRevision, minCreateRevision, maxCreateRevision);
            this.keys = keys;
            this.children = children;
        }

        private static Branch withAggregates(byte[][] keys, KeyNode[] children) {
            int live = 0;
            long livenessRevision = 0;
            long first = Long.MAX_VALUE;
            long last = 0;
            for (var child : children) {
                live += child.live;
                livenessRevision = Math.max(livenessRevision, child.livenessRevision);
                first = Math.min(first, child.minCreateRevision);
                last = Math.max(last, child.maxCreateRevision);
            }
            var branch = new Branch(keys, children, live, livenessRevision, first, last);
            branch.heapBytes = OBJECT_BYTES;
            for (var child : children) branch.heapBytes += Integer.BYTES + child.heapBytes;
            for (var key : keys) branch.heapBytes += heapBytes(key);
            return branch;
        }

        @Override
        long setHistory(byte[] key, KeyHistory history) {
            long grown = children[childOf(key)].setHistory(key, history);
            heapBytes += grown;
            return grown;
        }

        /** The child that has the key, if it is anywhere. */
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
            // Keys that come in ascending order leave full nodes behind.
            int splitAt = Arrays.equals(child.key(MAX_FANOUT), key) ? MAX_FANOUT : MAX_FANOUT / 2;
            var newKeys = Arrays.copyOf(keys, keys.length + 1);
            var newChildren = Arrays.copyOf(children, keys.length + 1);
            System.arraycopy(keys, at + 1, newKeys, at + 2, keys.length - at - 1);
            System.arraycopy(children, at + 1, newChildren, at + 2, keys.length - at - 1);
            if (at == 0) newKeys[0] = child.key(0); // smaller ones may have come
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
            var branch = new Branch(
                    keys,
                    newChildren,
                    live - old.live + child.live,
                    Math.max(livenessRevision, child.livenessRevision),
                    Math.min(minCreateRevision, child.minCreateRevision),
                    Math.max(maxCreateRevision, child.maxCreateRevision));
            branch.heapBytes = heapBytes - old.heapBytes + child.heapBytes;
            return branch;
        }

        @Override
        @Nullable
        KeyNode without(byte[] key) {
            int at = childOf(key);
            var child = children[at].without(key);
            if (child != null) return replaced(at, child);
            return keys.length == 1 ? null : withAggregates(removeAt(keys, at), removeAt(children, at));
        }

        @Override
        Branch subNode(int from, int to) {
            return withAggregates(Arrays.copyOfRange(keys, from, to), Arrays.copyOfRange(children, from, to));
        }
    }

    /** A root for so many keys: one more level if there are too many, fewer if one child is left. */
    static KeyNode root(@Nullable KeyNode node) {
        if (node == null) return Leaf.EMPTY;
        if (node.size() > MAX_FANOUT) {
            int half = MAX_FANOUT / 2;
            KeyNode[] halves = {node.subNode(0, half), node.subNode(half, node.size())};
            return Branch.withAggregates(new byte[][] {node.key(0), node.key(half)}, halves);
        }
        return node instanceof Branch branch && branch.children.length == 1 ? root(branch.children[0]) : node;
    }

    /** The root over these leaves, which are in order and not empty. */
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

    /** The place of the first key at or above the given one; the length if there is none. */
    final int lowerBound(byte[] key) {
        int at = search(key);
        return at >= 0 ? at : ~at;
    }

    abstract int size();

    /** In ascending order. */
    abstract byte[] key(int at);

    /** The place of the key, or the complement of the place where it belongs. */
    abstract int search(byte[] key);

    /** The leaf that has the key, if it is anywhere. */
    final Leaf leafOf(byte[] key) {
        var node = this;
        while (node instanceof Branch branch) node = branch.children[branch.childOf(key)];
        return (Leaf) node;
    }

    /** Replaces the history of a key by one with the same create revision; returns by how much {@link #heapBytes} has grown. */
    abstract long setHistory(byte[] key, KeyHistory history);

    /** This index with another history of a key, which is new, or has a pair now and had none, or the other way round. */
    abstract KeyNode with(byte[] key, KeyHistory history);

    /** This index without a key that it has, which has no pair now; null if that was the last. */
    abstract @Nullable KeyNode without(byte[] key);

    abstract KeyNode subNode(int lowerBound, int to);
}
