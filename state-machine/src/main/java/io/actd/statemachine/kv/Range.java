package io.actd.statemachine.kv;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.RangeRequest;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;

/** Reads the key-values of a range at one revision (spec RG-1 to RG-14). */
public record Range(RangeRequest request) implements Query {
    private static final ByteString PROBED_KEY = ByteString.copyFrom(new byte[1]);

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
        if (isHeaderProbe() && caller.has(Right.BACKUP)) return;
        caller.requireRead(KeyRange.of(request.getKey(), request.getRangeEnd()));
    }

    /** Returns whether this is the read with which a continuous backup learns the current revision. */
    private boolean isHeaderProbe() {
        return request.getCountOnly()
                && request.getRangeEnd().isEmpty()
                && request.getKey().equals(PROBED_KEY);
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
