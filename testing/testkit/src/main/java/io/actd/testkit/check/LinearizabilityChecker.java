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
 * Searches for a sequential order of calls in which a model gives the same responses (Wing and Gong; Lowe; Horn and
 * Kroening, "Faster linearizability checking via P-compositionality").
 *
 * <p>The search does not use revisions, so it also cross-checks the {@link RevisionOrderChecker}. It suits only short
 * histories, because its cost grows quickly with concurrent calls of unknown outcome.
 *
 * <p>Calls and returns form a list ordered by time. The search picks a call that precedes the first return and whose
 * response matches the state, and lifts it from the list together with its return. If no call matches, it backtracks.
 * It never visits the same configuration (state and set of lifted calls) twice.
 */
public final class LinearizabilityChecker<S> {
    /** A sequential specification. States are values: equal states behave alike. */
    public interface Model<S> {
        /** Returns the state before the first call. */
        S initial();

        /**
         * Returns the state after this call; empty if its response does not match. A call without a response always
         * matches.
         */
        Optional<S> step(S state, Operation operation);
    }

    /** The result of the search. */
    public enum Verdict {
        LINEARIZABLE,
        NOT_LINEARIZABLE,
        /** The search exceeded its limit. A test must treat this as a failure. */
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

    /**
     * Creates a checker.
     *
     * @param maxConfigurations the search gives up after visiting this many configurations
     */
    public LinearizabilityChecker(Model<S> model, int maxConfigurations) {
        this.model = model;
        this.maxConfigurations = maxConfigurations;
    }

    /**
     * Searches for a linearization. The caller must leave out failed reads and rejected calls.
     *
     * @param operations the calls, in the order in which the search tries them: a good guess saves time, a bad guess
     *     does not change the verdict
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

    /** Links calls and returns by time, after a head node. At equal times calls come first, so that they overlap. */
    private static Node list(List<Operation> operations) {
        Stream.Builder<TimelineEvent> events = Stream.builder();
        for (int i = 0; i < operations.size(); i++) {
            events.add(new TimelineEvent(operations.get(i).callNanos(), false, i));
            if (hasReturned(operations.get(i))) {
                events.add(new TimelineEvent(operations.get(i).returnNanos(), true, i));
            }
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
