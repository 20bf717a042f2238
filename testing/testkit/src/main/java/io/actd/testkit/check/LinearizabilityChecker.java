package io.actd.testkit.check;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Searches for an order in which one copy of the data would have given the same answers (Wing and Gong; Lowe; Horn and
 * Kroening, "Faster linearizability checking via P-compositionality").
 *
 * <p>The search does not use revisions, so it also checks the {@link RevisionOrderChecker}. It is for short histories,
 * because its cost grows fast with concurrent calls of unknown outcome.
 *
 * <p>Calls and returns are in a list, ordered by time. The search takes a call that stands before the first return and
 * whose answer fits the state, and removes it from the list together with its return. If no call fits, the search puts the
 * last removed call back. It does not try the same state with the same removed calls twice.
 */
public final class LinearizabilityChecker<S> {
    /** The answers of one copy of the data. States are values: equal states behave alike. */
    public interface Model<S> {
        S initial();

        /** The state after this call, empty if its answer does not fit; a call without an answer always fits. */
        Optional<S> step(S state, Operation operation);
    }

    /** The result of the search. */
    public enum Verdict {
        LINEARIZABLE,
        NOT_LINEARIZABLE,
        /** The search gave up after too many cases. A test must treat this as a failure. */
        UNKNOWN
    }

    private static final class Node {
        final int call; // number of the operation
        final @Nullable Operation operation; // null in a return

        @Nullable
        Node match; // the return of a call, null if it has none

        Node before = this;

        @Nullable
        Node next;

        Node(int call, @Nullable Operation operation) {
            this.call = call;
            this.operation = operation;
        }
    }

    private record Lifted<S>(Node node, S stateBefore) {}

    private record Configuration<S>(BitSet lifted, S state) {}

    private record TimelineEvent(long nanos, boolean isReturn, int call) {}

    private final Model<S> model;
    private final int maxConfigurations;

    /** @param maxConfigurations the search gives up after this many cases */
    public LinearizabilityChecker(Model<S> model, int maxConfigurations) {
        this.model = model;
        this.maxConfigurations = maxConfigurations;
    }

    /**
     * Searches for an order. The caller must leave out reads that failed and calls that were refused.
     *
     * @param operations the calls, in the order in which the search tries them: a good guess saves time, a bad guess does
     *     not change the verdict
     */
    public Verdict check(List<Operation> operations) {
        Node head = list(operations);
        long returnsLeft =
                operations.stream().filter(LinearizabilityChecker::hasReturned).count();
        Deque<Lifted<S>> stack = new ArrayDeque<>();
        Set<Configuration<S>> seen = new HashSet<>();
        BitSet lifted = new BitSet();
        S state = model.initial();
        int tried = -1; // calls up to this number were tried in this state
        while (returnsLeft > 0) {
            Node at = next(head, tried);
            if (at == null) {
                if (stack.isEmpty()) return Verdict.NOT_LINEARIZABLE;
                Lifted<S> last = stack.pop();
                state = last.stateBefore();
                tried = last.node().call;
                lifted.clear(tried);
                if (last.node().match != null) returnsLeft++;
                unlift(last.node());
                continue;
            }
            Optional<S> after = model.step(state, operationOf(at));
            if (after.isPresent() && isNew(seen, lifted, at.call, after.get())) {
                if (seen.size() > maxConfigurations) return Verdict.UNKNOWN;
                stack.push(new Lifted<>(at, state));
                state = after.get();
                lifted.set(at.call);
                if (at.match != null) returnsLeft--;
                lift(at);
                tried = -1;
            } else {
                tried = at.call;
            }
        }
        return Verdict.LINEARIZABLE;
    }

    /** The next call to try among those before the first return; null if there is none. */
    private static @Nullable Node next(Node head, int tried) {
        Node best = null;
        for (Node node = head.next; node != null && node.operation != null; node = node.next) {
            if (node.call > tried && (best == null || node.call < best.call)) best = node;
        }
        return best;
    }

    private static Operation operationOf(Node call) {
        return Objects.requireNonNull(call.operation);
    }

    private boolean isNew(Set<Configuration<S>> seen, BitSet lifted, int call, S state) {
        BitSet with = (BitSet) lifted.clone();
        with.set(call);
        return seen.add(new Configuration<>(with, state));
    }

    private static boolean hasReturned(Operation operation) {
        return !(operation.outcome() instanceof Operation.Unknown);
    }

    /** Calls and returns by time, after a head node. At the same moment calls come first, so that they overlap. */
    private static Node list(List<Operation> operations) {
        Stream.Builder<TimelineEvent> events = Stream.builder();
        for (int i = 0; i < operations.size(); i++) {
            events.add(new TimelineEvent(operations.get(i).callNanos(), false, i));
            if (hasReturned(operations.get(i)))
                events.add(new TimelineEvent(operations.get(i).returnNanos(), true, i));
        }
        Node head = new Node(-1, null);
        Node last = head;
        Node[] calls = new Node[operations.size()];
        var sorted = events.build()
                .sorted(Comparator.comparingLong(TimelineEvent::nanos).thenComparing(TimelineEvent::isReturn))
                .toList();
        for (TimelineEvent event : sorted) {
            Node node = new Node(event.call(), event.isReturn() ? null : operations.get(event.call()));
            if (event.isReturn()) calls[event.call()].match = node;
            else calls[event.call()] = node;
            node.before = last;
            last.next = node;
            last = node;
        }
        return head;
    }

    private static void lift(Node call) {
        unlink(call);
        if (call.match != null) unlink(call.match);
    }

    private static void unlift(Node call) {
        if (call.match != null) link(call.match);
        link(call);
    }

    private static void unlink(Node node) {
        node.before.next = node.next;
        if (node.next != null) node.next.before = node.before;
    }

    private static void link(Node node) {
        node.before.next = node;
        if (node.next != null) node.next.before = node;
    }
}
