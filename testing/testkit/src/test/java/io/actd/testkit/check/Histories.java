package io.actd.testkit.check;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/** Creates modified copies of histories, and queries them. */
final class Histories {
    private Histories() {}

    static History withOperation(History history, int index, Operation operation) {
        List<Operation> operations = new ArrayList<>(history.operations());
        operations.set(index, operation);
        return withOperations(history, operations);
    }

    static History withOperations(History history, List<Operation> operations) {
        return new History(operations, history.log(), history.watches());
    }

    /** The copy has no watches, because their responses would reveal that the log was changed. */
    static History withLog(History history, List<Event> log) {
        return new History(history.operations(), log, List.of());
    }

    /** The copy has only this watch, and its responses came after all calls had ended. */
    static History withWatch(History history, int index, List<WatchResponse> responses) {
        List<History.TimedResponse> late = responses.stream()
                .map(response -> new History.TimedResponse(Long.MAX_VALUE - 1, response))
                .toList();
        return withTimedResponses(history, index, late);
    }

    /** The copy has only this watch. */
    static History withTimedResponses(History history, int index, List<History.TimedResponse> responses) {
        History.Watch watch = history.watches().get(index);
        return new History(
                history.operations(),
                history.log(),
                List.of(new History.Watch(
                        watch.key(),
                        watch.rangeEnd(),
                        watch.from(),
                        watch.puts(),
                        watch.deletes(),
                        watch.prevKv(),
                        responses)));
    }

    static Operation with(Operation operation, Operation.Outcome outcome) {
        return new Operation(
                operation.client(),
                operation.server(),
                operation.request(),
                operation.callNanos(),
                operation.returnNanos(),
                outcome);
    }

    static Operation at(Operation operation, long callNanos, long returnNanos) {
        return new Operation(
                operation.client(),
                operation.server(),
                operation.request(),
                callNanos,
                returnNanos,
                operation.outcome());
    }

    static boolean isSuccess(Operation operation) {
        return operation.outcome() instanceof Operation.Success;
    }

    /** Whether this is a linearizable read of the newest state. */
    static boolean isRead(Operation operation) {
        return operation.request() instanceof RangeRequest range
                && range.getRevision() == 0
                && isSuccess(operation)
                && !operation.isSerializable();
    }

    static Operation rejected(Operation operation, EtcdError reason) {
        return with(operation, new Operation.Failure(reason.text()));
    }

    static boolean isSuccessfulPut(Operation operation) {
        return operation.request() instanceof PutRequest && isSuccess(operation);
    }

    static Message response(Operation operation) {
        return ((Operation.Success) operation.outcome()).response();
    }

    static long revision(Operation operation) {
        return Operation.revision(response(operation));
    }

    static long revision(Event event) {
        return event.getKv().getModRevision();
    }

    static boolean isPut(Event event) {
        return event.getType() == Event.EventType.PUT;
    }

    static long lastRevision(History history) {
        return history.log().isEmpty()
                ? 1
                : revision(history.log().get(history.log().size() - 1));
    }

    /** Returns the newest revision that was returned before that time, found by a linear scan. */
    static long completeAt(History history, long nanos) {
        return history.operations().stream()
                .filter(operation -> isSuccess(operation) && operation.returnNanos() < nanos)
                .mapToLong(Histories::revision)
                .max()
                .orElse(0);
    }

    /** Returns the index of a random matching element; empty if there is none. */
    static <T> Optional<Integer> randomIndex(List<T> list, SplittableRandom random, Predicate<T> predicate) {
        List<Integer> indices = new ArrayList<>();
        for (int i = 0; i < list.size(); i++) {
            if (predicate.test(list.get(i))) indices.add(i);
        }
        return indices.isEmpty() ? Optional.empty() : Optional.of(indices.get(random.nextInt(indices.size())));
    }
}
