package io.actd.actors.watch;

import com.google.common.collect.Ordering;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Maps key ranges to values. Finds the values of all ranges that contain a key in O(log n + hits), those of single keys
 * in O(1). Not thread-safe while it changes; once it no longer changes, any number of threads may search it.
 */
final class KeyRangeMap<V> {
    /*
     * Single keys are in a hash map. Real ranges are in a treap ordered by (start, end); each node knows the highest
     * end below it, so a search leaves out every subtree that ends before the key. Priorities are a hash of a counter:
     * the shape depends only on the sequence of calls, so it is deterministic.
     */
    private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();
    private static final Ordering<@Nullable ByteString> END_ORDER =
            Ordering.from(ORDER).nullsLast();

    private final Map<ByteString, V> singles = new HashMap<>();
    private @Nullable Node<V> root;
    private long inserted;

    /** A range; a null {@code end} means unbounded. */
    private static final class Node<V> {
        final ByteString start;
        final @Nullable ByteString end;
        final long priority;
        final V value;

        @Nullable
        Node<V> left;

        @Nullable
        Node<V> right;
        /** Highest end in this subtree; null if a range in it is unbounded. */
        @Nullable
        ByteString highestEnd;

        Node(ByteString start, @Nullable ByteString end, long priority, V value) {
            this.start = start;
            this.end = end;
            this.priority = priority;
            this.value = value;
            this.highestEnd = end;
        }
    }

    boolean isEmpty() {
        return singles.isEmpty() && root == null;
    }

    /** Returns the value of exactly this range, creating it if absent. */
    V computeIfAbsent(KeyRange range, Supplier<V> make) {
        if (range.isSingle()) return singles.computeIfAbsent(range.key(), key -> make.get());
        var match = find(range.key(), endOf(range));
        if (match != null) return match.value;
        var value = make.get();
        long priority = Hashing.murmur3_128().hashLong(inserted++).asLong();
        root = insert(root, new Node<>(range.key(), endOf(range), priority, value));
        return value;
    }

    /** Removes exactly this range; nothing happens if it is not there. */
    void remove(KeyRange range) {
        if (range.isSingle()) singles.remove(range.key());
        else root = remove(root, range.key(), endOf(range));
    }

    /** Visits the value of every range that contains the key. */
    void forEachContaining(ByteString key, Consumer<V> visitor) {
        var single = singles.get(key);
        if (single != null) visitor.accept(single);
        anyContaining(root, key, value -> {
            visitor.accept(value);
            return false;
        });
    }

    /** Returns whether some range contains the key. */
    boolean covers(ByteString key) {
        return singles.containsKey(key) || anyContaining(root, key, value -> true);
    }

    /** Tests the values of the ranges that contain the key in ascending order, until one passes. */
    private static <V> boolean anyContaining(@Nullable Node<V> node, ByteString key, Predicate<V> test) {
        if (node == null || !isBelow(key, node.highestEnd)) return false;
        if (anyContaining(node.left, key, test)) return true;
        if (ORDER.compare(node.start, key) > 0) return false;
        return (isBelow(key, node.end) && test.test(node.value)) || anyContaining(node.right, key, test);
    }

    private @Nullable Node<V> find(ByteString start, @Nullable ByteString end) {
        var node = root;
        while (node != null) {
            int order = compare(start, end, node);
            if (order == 0) return node;
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    private static <V> @Nullable Node<V> insert(@Nullable Node<V> tree, Node<V> added) {
        if (tree == null) return added;
        if (compare(added.start, added.end, tree) < 0) {
            var low = insert(tree.left, added);
            tree.left = null;
            return merge(low, updateHighestEnd(tree));
        }
        var high = insert(tree.right, added);
        tree.right = null;
        return merge(updateHighestEnd(tree), high);
    }

    private static <V> @Nullable Node<V> remove(@Nullable Node<V> tree, ByteString start, @Nullable ByteString end) {
        if (tree == null) return null;
        int order = compare(start, end, tree);
        if (order == 0) return merge(tree.left, tree.right);
        if (order < 0) tree.left = remove(tree.left, start, end);
        else tree.right = remove(tree.right, start, end);
        return updateHighestEnd(tree);
    }

    /** Joins two trees. Everything in {@code low} must be below everything in {@code high}. */
    private static <V> @Nullable Node<V> merge(@Nullable Node<V> low, @Nullable Node<V> high) {
        if (low == null) return high;
        if (high == null) return low;
        if (low.priority > high.priority) {
            low.right = merge(low.right, high);
            return updateHighestEnd(low);
        }
        high.left = merge(low, high.left);
        return updateHighestEnd(high);
    }

    private static <V> Node<V> updateHighestEnd(Node<V> node) {
        var highest = node.end;
        if (node.left != null) highest = END_ORDER.max(highest, node.left.highestEnd);
        if (node.right != null) highest = END_ORDER.max(highest, node.right.highestEnd);
        node.highestEnd = highest;
        return node;
    }

    private static boolean isBelow(ByteString key, @Nullable ByteString end) {
        return end == null || ORDER.compare(key, end) < 0;
    }

    private static <V> int compare(ByteString start, @Nullable ByteString end, Node<V> node) {
        int order = ORDER.compare(start, node.start);
        return order != 0 ? order : END_ORDER.compare(end, node.end);
    }

    private static @Nullable ByteString endOf(KeyRange range) {
        return range.isOpen() ? null : range.end();
    }
}
