package io.actd.statemachine.kv;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutOptions;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;

/** Deletes the keys of a range at one revision (spec D-1 to D-4). */
public record DeleteRange(DeleteRangeRequest request) implements Command {

    @Override
    public Policy policy() {
        return KvWriter.policy(PutOptions.getDefaultInstance(), BlockedBy.CORRUPT);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.KEY_NOT_PROVIDED.throwIf(request.getKey().isEmpty());
    }

    @Override
    public void authorize(Permissions caller, State state) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        caller.requireWrite(range);
        if (request.getPrevKv()) caller.requireRead(range);
    }

    /** Each live key has reserved the memory for its tombstone. */
    @Override
    public Cost cost(State state) {
        return visitedKeys(request, state, MANY_KEYS) < MANY_KEYS ? Cost.LOOKUP : Cost.PAGE;
    }

    /** Counts up to {@code limit}. A single key does not count, because the size of the request covers it. */
    static int visitedKeys(DeleteRangeRequest delete, State state, int limit) {
        return delete.getRangeEnd().isEmpty()
                ? 0
                : state.store().index().indexedKeys(KeyRange.of(delete.getKey(), delete.getRangeEnd()), limit);
    }

    @Override
    public DeleteRangeResponse emptyResponse() {
        return DeleteRangeResponse.getDefaultInstance();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        return () -> {
            var writer = new KvWriter(state, PutOptions.getDefaultInstance());
            return writer.commit(writer.delete(request)::setHeader);
        };
    }
}
