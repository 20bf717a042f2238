package io.actd.testkit.check;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The whole store with its revisions, as a model for {@link LinearizabilityChecker}. With it the search checks exactly
 * the same as the {@link RevisionOrderChecker}, but without the order that the revisions claim. The log counts as the
 * response to one more call, made after all others.
 */
final class LogModel implements LinearizabilityChecker.Model<LogModel.State> {
    private static final int MAX_CONFIGURATIONS = 100_000;

    /** The events of each revision from 2 on. */
    record State(List<List<Event>> revisions) {}

    /** Searches for an order of the history's calls; ignores watches. */
    static LinearizabilityChecker.Verdict check(History history) {
        List<Operation> calls = new ArrayList<>(history.operations());
        calls.removeIf(operation -> failedForUnmodelledReason(operation) || operation.isSerializable());
        Message log = WatchResponse.newBuilder().addAllEvents(history.log()).build();
        calls.add(
                Operation.success(-1, WatchRequest.getDefaultInstance(), Long.MAX_VALUE - 2, Long.MAX_VALUE - 1, log));
        return new LinearizabilityChecker<>(new LogModel(), MAX_CONFIGURATIONS).check(calls);
    }

    private static boolean failedForUnmodelledReason(Operation operation) {
        return operation.outcome() instanceof Operation.Failure failure
                && !failure.reason().equals(EtcdError.FUTURE_REVISION.text());
    }

    @Override
    public State initial() {
        return new State(List.of());
    }

    @Override
    public Optional<State> step(State before, Operation operation) {
        if (operation.outcome() instanceof Operation.Success success
                && success.response() instanceof WatchResponse log) {
            List<Event> all = before.revisions().stream().flatMap(List::stream).toList();
            return all.equals(log.getEventsList()) ? Optional.of(before) : Optional.empty();
        }
        MvccModel model = new MvccModel();
        before.revisions().forEach(model::append);
        MvccModel.Applied applied = model.evaluate(operation.request());
        boolean matches =
                switch (operation.outcome()) {
                    case Operation.Success success ->
                        withoutIds(success.response()).equals(applied.response());
                    case Operation.Failure failure -> applied.equals(MvccModel.Applied.REJECTED);
                    case Operation.Unknown unknown -> true;
                };
        if (!matches) return Optional.empty();
        List<List<Event>> after = new ArrayList<>(before.revisions());
        if (!applied.events().isEmpty()) after.add(applied.events());
        return Optional.of(new State(after));
    }

    private static Message withoutIds(Message response) {
        var header = response.getDescriptorForType().findFieldByName("header");
        return response.toBuilder()
                .setField(
                        header,
                        ResponseHeader.newBuilder()
                                .setRevision(Operation.revision(response))
                                .build())
                .build();
    }
}
