package io.actd.statemachine.kv;

import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;

/** Discards the history before a revision (spec C-1). Its records are removed later, in the background. */
public record Compact(CompactionRequest request) implements Command, Operation.ForUser {

    @Override
    public Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.WRITE, Feature.ETCD, BlockedBy.CORRUPT, Idempotence.IDEMPOTENT);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireAnyOf(Right.COMPACT);
    }

    @Override
    public Cost cost(State state) {
        return state.store().scansOnCompaction() ? Cost.PAGE : Cost.LOOKUP;
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        long revision = request.getRevision();
        RequestException.throwIfError(state.store().checkCompaction(revision));
        return () -> {
            state.store().compact(revision);

            return Result.of(CompactionResponse.newBuilder().setHeader(state.header()));
        };
    }
}
