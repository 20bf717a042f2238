package io.actd.testkit.check;

import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Splits a long history into windows and checks each with {@link LinearizabilityChecker} on {@link KeyValueModel}. This
 * is an independent second check: it shares neither the revision order nor the response model with
 * {@link RevisionOrderChecker}.
 *
 * <p>{@link #check} splits where no call is in flight. {@link #sample} is for histories in which some call is always in
 * flight: it splits after a revision, so that calls which returned a later revision are in a later window. Within a
 * window, revisions only decide which call the search tries first.
 *
 * <p>A window starts with the key-values as of the newest revision returned before it. A later revision in the log
 * counts as a write that may happen at any time or not at all, unless a successful call that the model supports made
 * it. The log must have no gaps; {@link RevisionOrderChecker} checks that.
 */
public final class WindowedLinearizabilityChecker {
    private static final int MAX_CONFIGURATIONS = 200_000;

    private final int minOperations;
    private final MvccModel model = new MvccModel();
    private final List<Operation> byCall;
    private final List<String> failures = new ArrayList<>();
    private int windows;
    private int operations;

    /**
     * The result of the search.
     *
     * @param windows number of windows searched
     * @param operations number of calls in them
     * @param failures the windows for which the search found no order or gave up
     */
    public record Result(int windows, int operations, List<String> failures) {
        public Result {
            failures = List.copyOf(failures);
        }
    }

    /** A call and its position in revision order, which the search uses as its first guess. */
    private record OrderedCall(long revision, boolean changes, Operation operation) {
        static final Comparator<OrderedCall> GUESS = Comparator.comparingLong(OrderedCall::revision)
                .thenComparing(OrderedCall::changes, Comparator.reverseOrder());
    }

    private WindowedLinearizabilityChecker(History history, int minOperations) {
        this.minOperations = minOperations;
        byCall = history.operations().stream()
                .filter(operation -> operation.outcome() instanceof Operation.Success)
                .sorted(Comparator.comparingLong(Operation::callNanos))
                .toList();
        List<Event> revision = new ArrayList<>();
        for (Event event : history.log()) {
            if (event.getKv().getModRevision() > model.revision() + 1) {
                model.append(revision);
                revision.clear();
            }
            revision.add(event);
        }
        if (!revision.isEmpty()) model.append(revision);
    }

    /**
     * Checks all windows of a history.
     *
     * @param minOperations the minimum number of calls in a window; the last window may have fewer
     */
    public static Result check(History history, int minOperations) {
        WindowedLinearizabilityChecker search = new WindowedLinearizabilityChecker(history, minOperations);
        search.run();
        return new Result(search.windows, search.operations, search.failures);
    }

    /**
     * Checks a sample of windows, evenly spread over a part of the history.
     *
     * @param fromRevision the windows that end before it are not searched
     * @param windows the maximum number of windows to check
     */
    public static Result sample(History history, long fromRevision, int minOperations, int windows) {
        WindowedLinearizabilityChecker search = new WindowedLinearizabilityChecker(history, minOperations);
        search.runSample(fromRevision, windows);
        return new Result(search.windows, search.operations, search.failures);
    }

    private void runSample(long fromRevision, int maxWindows) {
        List<List<Operation>> all = splitByRevision();
        checkWindowOrder(all);
        int first = (int) all.stream()
                .takeWhile(window -> revision(window.getLast()) < fromRevision)
                .count();
        int every = Math.max(1, (all.size() - first + maxWindows - 1) / maxWindows);
        for (int i = first; i < all.size(); i += every) {
            search(all.get(i), i == 0 ? 1 : revision(all.get(i - 1).getLast()));
        }
    }

    /** Checks that windows follow each other in time: no call returned before a call of an earlier window began. */
    private void checkWindowOrder(List<List<Operation>> all) {
        long latestCall = Long.MIN_VALUE;
        for (List<Operation> window : all) {
            for (Operation operation : window) {
                if (operation.returnNanos() < latestCall) {
                    failures.add("returned before a call of an earlier window began: " + operation);
                }
            }
            for (Operation operation : window) latestCall = Math.max(latestCall, operation.callNanos());
        }
    }

    private List<List<Operation>> splitByRevision() {
        List<List<Operation>> all = new ArrayList<>();
        List<Operation> window = new ArrayList<>();
        for (Operation operation : byRevision()) {
            if (window.size() >= minOperations && revision(operation) > revision(window.getLast())) {
                all.add(window);
                window = new ArrayList<>();
            }
            window.add(operation);
        }
        if (!window.isEmpty()) all.add(window);
        return all;
    }

    private List<Operation> byRevision() {
        return byCall.stream()
                .filter(operation -> KeyValueModel.supports(operation.request()))
                .sorted(Comparator.comparingLong(WindowedLinearizabilityChecker::revision))
                .toList();
    }

    private void run() {
        List<Operation> window = new ArrayList<>();
        long begin = 1; // revision
        long lastReturn = Long.MIN_VALUE;
        for (Operation operation : byCall) {
            if (operation.callNanos() > lastReturn && window.size() >= minOperations) {
                begin = search(window, begin);
                window.clear();
            }
            window.add(operation);
            lastReturn = Math.max(lastReturn, operation.returnNanos());
        }
        if (!window.isEmpty()) search(window, begin);
    }

    /** Checks one window, and returns the newest revision returned up to its end. */
    private long search(List<Operation> window, long begin) {
        long end = window.stream()
                .mapToLong(WindowedLinearizabilityChecker::revision)
                .reduce(begin, Math::max);
        List<OrderedCall> calls = new ArrayList<>();
        Set<Long> owned = new HashSet<>();
        for (Operation operation : window) {
            if (!KeyValueModel.supports(operation.request())) continue;
            boolean changed = operation.outcome() instanceof Operation.Success success
                    && Operation.modifiedStore(success.response());
            calls.add(new OrderedCall(revision(operation), changed, operation));
            if (changed) owned.add(revision(operation));
        }
        operations += calls.size();
        windows++;
        for (long revision = begin + 1; revision <= Math.min(end, model.revision()); revision++) {
            if (!owned.contains(revision)) {
                calls.add(new OrderedCall(revision, true, anonymousWrite(model.events(revision))));
            }
        }
        List<Operation> known = calls.stream()
                .sorted(OrderedCall.GUESS)
                .map(OrderedCall::operation)
                .toList();
        var start = new KeyValueModel(model.keyValues(KeyRange.ZERO, KeyRange.ZERO, begin));
        var verdict = new LinearizabilityChecker<>(start, MAX_CONFIGURATIONS).check(known);
        if (verdict != LinearizabilityChecker.Verdict.LINEARIZABLE) {
            failures.add(verdict + " after revision " + begin + ": " + known);
        }
        return end;
    }

    private static long revision(Operation operation) {
        return operation.outcome() instanceof Operation.Success success ? Operation.revision(success.response()) : 0;
    }

    /** A write of an unknown client, of which only the changes are known. */
    private static Operation anonymousWrite(List<Event> events) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (Event event : events) {
            KeyValue keyValue = event.getKv();
            var op = RequestOp.newBuilder();
            if (event.getType() == Event.EventType.DELETE) {
                op.setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(keyValue.getKey()));
            } else {
                op.setRequestPut(PutRequest.newBuilder()
                        .setKey(keyValue.getKey())
                        .setValue(keyValue.getValue())
                        .setLease(keyValue.getLease()));
            }
            txn.addSuccess(op);
        }
        return Operation.unknown(-1, txn.build(), Long.MIN_VALUE);
    }
}
