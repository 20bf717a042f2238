package io.actd.actors.queue;

import com.google.common.collect.Collections2;
import io.actd.statemachine.operation.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Hierarchical weighted fair queuing (Bennett and Zhang, 1996). The classes that have items share the service by their
 * weights, the clients of a class share it equally, and so do the connections of a client. Shares are measured in cost,
 * whose unit the owner chooses.
 *
 * <p>An operation takes logarithmic time in the number of flows. An empty queue remembers nothing. Not thread-safe.
 */
public final class FairQueue<T> {
    /*
     * The virtual start time of a node advances by its cost divided by its weight. Its parent serves the child whose
     * next item would finish first, so a cheap request overtakes expensive ones. The parent's virtual time is the
     * weighted mean of its children's start times, and a new child starts there. A child without items stays until that
     * time has reached its own: pausing between requests clears no debt.
     */

    /** Bounds the memory for connections that have come and gone while their parent always had items. */
    private static final int MAX_IDLE_CHILDREN = 1024;

    /**
     * Names the items that are served in the order of their arrival. Clients and connections are compared with
     * {@code equals}.
     */
    public interface Flow {
        Operation.Priority priority();

        Object client();

        Object connection();
    }

    private record Item<T>(T value, long cost) {}

    private Node root = new Node(null, "", 1);
    private long sequence;
    private int size;

    private static int weight(Operation.Priority priority) {
        return switch (priority) {
            case STATUS, LEASE, ADMIN, NORMAL -> 4;
            case BULK -> 1;
        };
    }

    /** Appends an item with a positive cost to its flow. */
    public void add(Flow flow, long cost, T value) {
        var leaf = leaf(flow);
        leaf.items.add(new Item<>(value, cost));
        size++;
        if (leaf.items.size() == 1) leaf.update(0);
    }

    /** Removes the next item and charges its cost. Returns null if there is none. */
    public @Nullable T poll() {
        if (size == 0) return null;
        var leaf = next();
        var item = leaf.items.remove();
        if (--size == 0) root = new Node(null, "", 1);
        else leaf.update(item.cost);
        return item.value;
    }

    /** Charges a flow for cost that became known only after its item was served. */
    public void charge(Flow flow, long cost) {
        if (size > 0) leaf(flow).update(cost);
    }

    /** Returns the items of a flow, oldest first. The view is valid until the queue changes. */
    public Collection<T> itemsOf(Flow flow) {
        var node = root.children.get(flow.priority());
        if (node != null) node = node.children.get(flow.client());
        if (node != null) node = node.children.get(flow.connection());
        return node == null ? List.of() : Collections2.transform(node.items, Item::value);
    }

    /** Removes and returns the matching items, without charging for them. Takes linear time. */
    public List<T> removeIf(Predicate<T> filter) {
        var removed = new ArrayList<T>();
        root.removeIf(item -> filter.test(item.value) && removed.add(item.value));
        size -= removed.size();
        if (size == 0) root = new Node(null, "", 1);
        return removed;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    private Node leaf(Flow flow) {
        return root.child(flow.priority(), weight(flow.priority()))
                .child(flow.client(), 1)
                .child(flow.connection(), 1);
    }

    private Node next() {
        var node = root;
        while (node.items.isEmpty()) node = node.backlogged.first();
        return node;
    }

    private final class Node implements Comparable<Node> {
        final @Nullable Node parent;
        final Object key;
        final int weight;
        /** Only a connection has items. */
        final ArrayDeque<Item<T>> items = new ArrayDeque<>(0);

        final Map<Object, Node> children = new HashMap<>();
        final NavigableSet<Node> backlogged = new TreeSet<>();
        final NavigableSet<Node> idle = new TreeSet<>();
        long childWeights;
        double virtualTime;

        // These three define the order among its siblings.
        double start;
        /** The cost of its next item; 0 if it is idle. */
        long nextCost;

        long order = ++sequence;

        Node(@Nullable Node parent, Object key, int weight) {
            this.parent = parent;
            this.key = key;
            this.weight = weight;
        }

        /**
         * Returns the child with this key, and creates it if there is none. A new child must be {@link #update updated}
         * next.
         */
        Node child(Object childKey, int childWeight) {
            var child = children.get(childKey);
            if (child != null) return child;
            child = new Node(this, childKey, childWeight);
            child.start = virtualTime;
            children.put(childKey, child);
            childWeights += childWeight;
            return child;
        }

        /** Charges this node and its ancestors, and restores their order. */
        void update(long servedCost) {
            if (parent == null) return;
            (nextCost > 0 ? parent.backlogged : parent.idle).remove(this);
            start += (double) servedCost / weight;
            if (!items.isEmpty()) nextCost = Math.max(1, items.element().cost);
            else nextCost = backlogged.isEmpty() ? 0 : backlogged.first().nextCost;
            if (servedCost > 0) order = ++sequence;
            (nextCost > 0 ? parent.backlogged : parent.idle).add(this);
            parent.virtualTime += (double) servedCost / parent.childWeights;
            parent.removeIdleChildren();
            parent.update(servedCost);
        }

        void removeIdleChildren() {
            while (!idle.isEmpty()
                    && (idle.first().start <= virtualTime || backlogged.isEmpty() || idle.size() > MAX_IDLE_CHILDREN)) {
                var child = idle.removeFirst();
                children.remove(child.key);
                childWeights -= child.weight;
                if (childWeights > 0) virtualTime += (virtualTime - child.start) * child.weight / childWeights;
            }
        }

        void removeIf(Predicate<Item<T>> filter) {
            if (items.removeIf(filter)) update(0);
            for (var child : List.copyOf(backlogged)) child.removeIf(filter);
        }

        double finish() {
            return start + (double) nextCost / weight;
        }

        @Override
        public int compareTo(Node other) {
            int byFinish = Double.compare(finish(), other.finish());
            return byFinish != 0 ? byFinish : Long.compare(order, other.order);
        }
    }
}
