package io.actd.statemachine.kv;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Feature;
import io.actd.protocol.api.RangeRequest;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.RequestLimits;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;

/** Reads the key-values of a range at one revision (spec RG-1 to RG-14). */
@ExtensionApi
public record Range(RangeRequest request) implements Query {

    @Override
    public Policy policy() {
        boolean local = request.getSerializable();
        var servedBy = local ? ServedBy.ALL : ServedBy.READERS;
        return Policy.read(Priority.NORMAL, Kind.READ, Feature.ETCD, Consistency.of(local), servedBy);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.KEY_NOT_PROVIDED.throwIf(request.getKey().isEmpty()); // spec K-4
        EtcdError.INVALID_SORT_OPTION.throwIf(request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED); // spec RG-14
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRead(KeyRange.of(request.getKey(), request.getRangeEnd()));
    }

    /** It only locates the key-values. A large response is read while it is sent. */
    @Override
    public Cost cost(State state) {
        return Cost.LOOKUP;
    }

    @Override
    public Result read(State state, Permissions caller) {
        return Result.of(DeferredResponse.ofRange(state.store(), request, state::header));
    }
}
