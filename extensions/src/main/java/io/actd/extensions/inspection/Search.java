package io.actd.extensions.inspection;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.SearchRequest;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;

/** Returns one page of the keys under a prefix that contain a text. */
record Search(SearchRequest request) implements Query.WithWorkingMemory {
    private static final int MAX_TEXT_BYTES = 1024;

    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, Kind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public void validate(RequestLimits limits) {
        var invalid = EtcdError.INVALID_REQUEST;
        var token = request.getPageToken();
        invalid.throwIf(request.getLimit() < 0, "limit is negative");
        invalid.throwIf(request.getText().size() > MAX_TEXT_BYTES, "text is longer than " + MAX_TEXT_BYTES + " bytes");
        invalid.throwIf(
                !token.isEmpty() && !token.startsWith(request.getPrefix()), "page_token belongs to another prefix");
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRead(KeyRange.ofPrefix(request.getPrefix()));
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller, MemoryBudgets.Reservation memory) {
        var header = state.header();
        return Result.of(new KeySearch(state.store(), header.getRevision(), request, memory)
                .run()
                .setHeader(header));
    }
}
