package io.actd.actors.watch;

import com.google.common.collect.Ordering;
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
     * Single keys are in a hash map. Real ranges are in an AVL tree ordered by (start, end); each node knows the
     * highest end below it, so a search leaves out every subtree that ends before the key.
     */

    private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();
    private static final Ordering<@Nullable ByteString> END_ORDER =
            Ordering.from(ORDER).nullsLast();

    private final Map<SingleKey, V> singles = new HashMap<>();
    private @Nullable Node<V> root;

    /** Comparable, so that the hash map stays fast if a client chooses keys with equal hash codes. */
    private record SingleKey(ByteString bytes) implements Comparable<SingleKey> {
        @Override
        public int compareTo(SingleKey other) {
            return ORDER.compare(bytes, other.bytes);
        }
    }

    /** A range; a null {@code end} means unbounded. */
    private static final class Node<V> {
        final ByteString start;
        final @Nullable ByteString end;
        final V value;
        int height = 1;

        @Nullable
        Node<V> left;

        @Nullable
        Node<V> right;
        /** Highest end in this subtree; null if a range in it is unbounded. */
        @Nullable
        ByteString highestEnd;

        Node(ByteString start, @Nullable ByteString end, V value) {
            this.start = start;
            this.end = end;
            this.value = value;
            this.highestEnd = end;
        }
    }

    boolean isEmpty() {
        return singles.isEmpty() && root == null;
    }

    /** Returns the value of exactly this range, creating it if absent. */
    V computeIfAbsent(KeyRange range, Supplier<V> make) {
        if (range.isSingle()) return singles.computeIfAbsent(new SingleKey(range.key()), key -> make.get());
        var match = find(range.key(), endOf(range));
        if (match != null) return match.value;
        var value = make.get();
        root = insert(root, new Node<>(range.key(), endOf(range), value));
        return value;
    }

    /** Removes exactly this range; nothing happens if it is not there. */
    void remove(KeyRange range) {
        if (range.isSingle()) singles.remove(new SingleKey(range.key()));
        else root = remove(root, range.key(), endOf(range));
    }

    /** Visits the value of every range that contains the key. */
    void forEachContaining(ByteString key, Consumer<V> visitor) {
        var single = singles.get(new SingleKey(key));
        if (single != null) visitor.accept(single);
        anyContaining(root, key, value -> {
            visitor.accept(value);
            return false;
        });
    }

    /** Returns whether some range contains the key. */
    boolean covers(ByteString key) {
        return singles.containsKey(new SingleKey(key)) || anyContaining(root, key, value -> true);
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

    private static <V> Node<V> insert(@Nullable Node<V> tree, Node<V> added) {
        if (tree == null) return added;
        if (compare(added.start, added.end, tree) < 0) tree.left = insert(tree.left, added);
        else tree.right = insert(tree.right, added);
        return balance(tree);
    }

    private static <V> @Nullable Node<V> remove(@Nullable Node<V> tree, ByteString start, @Nullable ByteString end) {
        if (tree == null) return null;
        int order = compare(start, end, tree);
        if (order == 0) return withoutRoot(tree);
        if (order < 0) tree.left = remove(tree.left, start, end);
        else tree.right = remove(tree.right, start, end);
        return balance(tree);
    }

    private static <V> @Nullable Node<V> withoutRoot(Node<V> tree) {
        var successor = tree.right;
        if (successor == null) return tree.left;
        while (successor.left != null) successor = successor.left;
        successor.right = remove(tree.right, successor.start, successor.end);
        successor.left = tree.left;
        return balance(successor);
    }

    /** Restores the balance of a tree whose subtrees are balanced, and differ in height by at most two. */
    private static <V> Node<V> balance(Node<V> tree) {
        var left = tree.left;
        var right = tree.right;
        if (left != null && left.height > height(right) + 1) {
            if (left.right != null && left.right.height > height(left.left)) left = rotateLeft(left, left.right);
            return rotateRight(tree, left);
        }
        if (right != null && right.height > height(left) + 1) {
            if (right.left != null && right.left.height > height(right.right)) right = rotateRight(right, right.left);
            return rotateLeft(tree, right);
        }
        return update(tree);
    }

    private static <V> Node<V> rotateLeft(Node<V> tree, Node<V> right) {
        tree.right = right.left;
        right.left = update(tree);
        return update(right);
    }

    private static <V> Node<V> rotateRight(Node<V> tree, Node<V> left) {
        tree.left = left.right;
        left.right = update(tree);
        return update(left);
    }

    private static int height(@Nullable Node<?> tree) {
        return tree == null ? 0 : tree.height;
    }

    /** Returns the most ranges that a search for one range compares. */
    int height() {
        return height(root);
    }

    private static <V> Node<V> update(Node<V> node) {
        node.height = 1 + Math.max(height(node.left), height(node.right));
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
